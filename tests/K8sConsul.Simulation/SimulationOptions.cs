using K8sConsul.Simulation.Bugs;

namespace K8sConsul.Simulation;

/// <summary>One run. Equal options give equal runs, event by event.</summary>
/// <param name="Seed">Everything random comes from it.</param>
/// <param name="Events">Events before everything is healed. Default 10,000.</param>
/// <param name="Servers">Voters at the beginning; 0: 3 or 5, by the seed.</param>
/// <param name="Bug">A deliberate fault of the program, to see that it is found.</param>
/// <param name="Keep">Of the scheduled faults only these take place, by their numbers; null: all. The shrinker's knob.</param>
/// <param name="IsNetworkCalm">No message is lost, doubled or late beyond the usual.</param>
/// <param name="IsFoundedByOne">Only the first server has written the first configuration; the others come later, one after the other, with empty disks.</param>
/// <param name="MeetsAnother">A second cluster runs beside it, and each gets many of the other's messages.</param>
internal sealed record SimulationOptions(
    ulong Seed, int Events = SimulationOptions.EventsDefault, int Servers = 0, Bug Bug = Bug.None, IReadOnlySet<int>? Keep = null, bool IsNetworkCalm = false,
    bool IsFoundedByOne = false, bool MeetsAnother = false)
{
    public const int EventsDefault = 10_000;

    /// <summary>Runs servers and client agents with gossip, in place of Raft alone. Such a run ends by itself.</summary>
    public bool IsDatacenter { get; init; }

    /// <summary>Gets a datacenter's events, line by line.</summary>
    public TextWriter? Trace { get; init; }

    /// <summary>Some bugs exist only there.</summary>
    public bool RunsDatacenter =>
        IsDatacenter || Bug is Bug.SyncInitialStatus or Bug.EraseUnknownNodes or Bug.FollowOnlyEvents or Bug.ForgetOtherClusters
            or Bug.TrustOwnLeadership or Bug.ProposeEveryLockAttempt or Bug.OverlapLockAttempts;

    /// <summary>What to type to see the run again.</summary>
    public string Command
    {
        get
        {
            string keep = Keep is null ? "" : " --keep " + (Keep.Count == 0 ? "none" : string.Join(',', Keep.Order()));
            return $"dotnet run --project tests/K8sConsul.Simulation -c Release -- --seed {Seed}"
                + (RunsDatacenter ? " --datacenter" : $" --events {Events}")
                + (Servers == 0 ? "" : $" --servers {Servers}") + (Bug == Bug.None ? "" : $" --bug {Bug}") + keep + (IsNetworkCalm ? " --calm" : "") + (IsFoundedByOne ? " --founder" : "")
                + (MeetsAnother ? " --meet" : "");
        }
    }
}
