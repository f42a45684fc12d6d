using K8sConsul.Raft;
using K8sConsul.Simulation.Checking;

namespace K8sConsul.Simulation.World;

/// <summary>The surroundings of a <see cref="SimulatedHost"/>. All times are in the unit of <see cref="HostOptions.TickLength"/>.</summary>
internal interface IHostWorld
{
    /// <summary>By a true clock.</summary>
    long Now { get; }

    Coverage Coverage { get; }

    void Send(RaftMessage message, SenderHistory history);

    /// <summary>Calls <paramref name="action"/> as an event of its own. It does nothing if its host has stopped by then.</summary>
    void Schedule(long delay, Action action);

    /// <summary>How long this work takes on a healthy machine.</summary>
    long DurationOf(HostWork work);

    /// <summary>The host's disk has failed, and the host has powered off.</summary>
    void Died(SimulatedHost host, string reason, bool isDiskLost);
}

internal enum HostWork
{
    Flush,
    Apply,
    SnapshotIo,
}
