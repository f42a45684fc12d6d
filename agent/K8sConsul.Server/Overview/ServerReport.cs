using K8sConsul.Raft;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;

namespace K8sConsul.Server.Overview;

/// <summary>What a server says about itself for the overview of the cluster.</summary>
/// <param name="Changes">The oldest first.</param>
public sealed record ServerReport(ServerRole Role, ulong Term, ServerStats Stats, IReadOnlyList<RoleChange> Changes)
{
    /// <summary>Null from a server before 2.1.</summary>
    public ServerVitals? Vitals { get; init; }

    internal ReportReply ToWire()
    {
        var reply = new ReportReply { Role = (uint)Role, Term = Term, Stats = StatsFetcher.ToWire(Stats), Vitals = Vitals?.ToWire() };
        reply.Changes.AddRange(Changes.Select(static change => new ReportedChange
        {
            UnixMs = change.Time.ToUnixTimeMilliseconds(),
            Term = change.Term,
            From = (uint)change.From,
            To = (uint)change.To,
            Reason = change.Reason,
        }));
        return reply;
    }

    internal static ServerReport FromWire(ReportReply reply) => new(
        RoleFrom(reply.Role),
        reply.Term,
        StatsFetcher.FromWire(reply.Stats ?? new StatsReply()),
        [
            .. reply.Changes.TakeLast(RoleHistory.ChangesMax).Select(static change => new RoleChange(
                DateTimeOffset.FromUnixTimeMilliseconds(change.UnixMs), change.Term, RoleFrom(change.From), RoleFrom(change.To), change.Reason)),
        ])
    {
        Vitals = ServerVitals.FromWire(reply.Vitals),
    };

    /// <summary>A later release may know more roles.</summary>
    private static ServerRole RoleFrom(uint role) => role <= (uint)ServerRole.Leader ? (ServerRole)role : ServerRole.Unknown;
}
