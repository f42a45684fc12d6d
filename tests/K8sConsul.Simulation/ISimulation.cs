using K8sConsul.Simulation.Checking;

namespace K8sConsul.Simulation;

/// <summary>One run from one seed. A broken promise is an exception.</summary>
internal interface ISimulation
{
    Coverage Coverage { get; }

    int EventCount { get; }

    List<HappenedFault> Faults { get; }

    void Run();
}

/// <param name="Number">Its place in the schedule, by which a smaller run can keep it.</param>
/// <param name="At">With its unit.</param>
internal sealed record HappenedFault(int Number, string At, string What);
