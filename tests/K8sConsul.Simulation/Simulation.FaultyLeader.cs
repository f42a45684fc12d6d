using K8sConsul.Simulation.Checking;
using K8sConsul.Simulation.World;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Simulation;

/// <summary>
/// A check of progress, after some runs have converged: the leader alone gets a fault that lasts, and writes must become normal again.
/// </summary>
internal sealed partial class Simulation
{
    private const int FaultyLeaderOneIn = 4;
    private const int PacketBytes = 1400;

    /// <summary>A hand-over takes three election timeouts. The rest is for a failed one, an election, and a second hand-over.</summary>
    private const int RecoveryTimeoutsMax = 16;

    private long ElectionTimeout => (long)_raft.ElectionTimeoutTicks * SimulatedTime.Tick;

    private void MaybeBreakLeader()
    {
        if (_neighbour is not null || !_profile.IsDriftWithinBound(_raft) || _timing.Next(FaultyLeaderOneIn) > 0)
        {
            return;
        }

        // A leader that gave way during the run is patient until it has led well for a while.
        RunFor(3 * ElectionTimeout);
        bool areAllWell = _damaged.IsNone && _servers.TrueForAll(static server => server is { IsUp: true, IsPaused: false });
        if (!areAllWell || Leader() is not { Node.Configuration.VoterCount: >= 3 } leader)
        {
            return;
        }

        bool isDiskSlow = _timing.Next(2) == 0;
        if (isDiskSlow)
        {
            leader.SlowDisk = (3 * ElectionTimeout, long.MaxValue);
        }
        else
        {
            _network.LargeMessages.Begin(leader.Id, PacketBytes);
        }

        string fault = isDiskSlow ? "has a slow disk" : "loses large messages";
        SimulationViolationException.Require(
            WritesRecover(), $"no timely write for {RecoveryTimeoutsMax} election timeouts while only {leader.Id} {fault}: {Describe()}");
        Coverage.Hit("writes recovered from a leader that " + fault);
    }

    private bool WritesRecover()
    {
        var write = new KvCommand(KvVerb.Set, new KvRecord { Key = "large", Value = new byte[PacketBytes] });
        for (int i = 0; i < RecoveryTimeoutsMax; i++)
        {
            bool isApplied = false;
            Leader()?.Propose(write, result => isApplied = result.IsApplied);
            RunFor(ElectionTimeout);
            if (isApplied)
            {
                return true;
            }
        }

        return false;
    }

    private void RunFor(long duration)
    {
        long end = Now + duration;
        while (Now < end)
        {
            Step();
        }
    }
}
