using K8sConsul.Raft;
using K8sConsul.Simulation.Bugs;

namespace K8sConsul.Simulation.World;

/// <summary>How a <see cref="SimulatedHost"/> runs.</summary>
/// <param name="Raft">The host draws a new seed at each start.</param>
/// <param name="TickLength">In the unit of the world's clock.</param>
/// <param name="Bug">A deliberate mistake.</param>
/// <param name="ClockRatePercent">The speed of the machine's clock.</param>
internal sealed record HostOptions(RaftOptions Raft, long TickLength, Bug Bug = Bug.None, int ClockRatePercent = 100);
