using K8sConsul.Contracts.Model;
using K8sConsul.Server.Overview;

namespace K8sConsul.Cli.Commands.Operator;

/// <summary>A Raft peer as <c>list-peers</c> shows it.</summary>
/// <param name="State">leader, follower, candidate, unreachable or unknown.</param>
/// <param name="LastIndex">Null if it is not known.</param>
internal sealed record PeerRow(RaftServer Server, string State, ulong? LastIndex)
{
    public bool IsLeader => State == "leader";

    /// <summary>
    /// The configuration lists dead servers like live ones, and only a leader fills in the indexes of those that respond.
    /// </summary>
    /// <param name="report">What the server says about itself; null if the servers were not asked.</param>
    public static PeerRow Of(RaftServer server, OverviewServer? report) => report switch
    {
        { Responds: true } => new(server, report.Role, report.LastIndex),
        not null => new(server, "unreachable", LastIndex: null),
        _ when server.LastIndex == 0 => new(server, server.Leader ? "leader" : "unknown", LastIndex: null),
        _ => new(server, server.Leader ? "leader" : "follower", server.LastIndex),
    };
}
