using K8sConsul.Simulation.Checking;

namespace K8sConsul.Simulation.World;

/// <summary>What a <see cref="SimulatedServer"/> sees of its surroundings. Time is in thousandths of a tick.</summary>
internal interface IWorld : IHostWorld
{
    SafetyChecker Checker { get; }

    void Answer(Call call, CallOutcome outcome);

    /// <summary>The host's readers see a new state.</summary>
    void OnPublished(SimulatedHost host);
}
