using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>The condition of a cluster whose servers have <c>spec.migration</c>. Pure.</summary>
/// <param name="IsRelaying">Null: the servers do not say.</param>
internal sealed record MigrationReport(bool? IsRelaying, string Reason, string Message)
{
    public const string Condition = "Relaying";

    /// <summary>The cluster is not part of the datacenter, although all its pods may be ready.</summary>
    public bool IsFailure { get; private init; }

    public static MigrationReport Of(Observed observed, bool hasAcls) => observed.Migration switch
    {
        null => new(null, "CannotQuery", "no server knows a leader"),
        { Phase: MigrationPhase.Unknown } unknown => new(null, "CannotQuery", unknown.SourceError ?? ""),
        { Phase: MigrationPhase.NeverRelayed } => Failure(
            "HasOwnData", "the servers' volumes have data, so they do not relay: remove migration, or use a cluster with new volumes"),
        { Phase: MigrationPhase.Switched, RemainingClients: > 0 } => Failure(
            "ClientsLeft", "these servers do not relay, so clients that run HashiCorp's Consul see other data: see consul status"),
        { Phase: MigrationPhase.Switched } => new(
            false, "Switched", "these servers have the data: run consul migrate finish, stop HashiCorp's servers, and remove migration"),
        { SourceError: { } error } when observed.Consensus is null => new(false, "SourceFailing", error),
        _ when observed.Consensus is { HasForeignServers: false } => Failure(
            "NotJoined",
            "the servers have not joined the gossip pool of HashiCorp's servers: see their logs, and check migration.join and the "
            + "network" + StartOver(observed, "To correct the datacenter's name or the gossip key")),
        _ when observed.Consensus is { HasForeignAcls: true } && !hasAcls => Failure(
            "AclsMissing", "the datacenter has ACLs, but these agents let anyone use its gossip pool" + StartOver(observed, "To set acl")),
        { SourceError: { } error } => new(true, "SourceFailing", error),
        var migration => new(
            true, "Relaying", $"HashiCorp's servers have the data; clients that have yet to move: {migration.RemainingClients}"),
    };

    private static string StartOver(Observed observed, string purpose) => observed.Migration is { MayHaveData: false }
        ? $". {purpose}, delete the ConsulCluster and its claims, which have no data yet, and apply it again"
        : $". {purpose}, wait until no switch is in progress, and check that HashiCorp's servers have all data, because the claims may "
            + "have the only other copy. Then remove the ConsulCluster and its claims, and apply it again";

    private static MigrationReport Failure(string reason, string message) => new(false, reason, message) { IsFailure = true };
}
