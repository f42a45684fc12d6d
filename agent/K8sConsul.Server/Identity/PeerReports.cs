using Google.Protobuf;
using Grpc.Core;
using K8sConsul.Clustering.Identity;
using K8sConsul.Gossip;
using K8sConsul.Grpc;
using K8sConsul.Raft;
using K8sConsul.Server.Rpc.Wire;

namespace K8sConsul.Server.Identity;

/// <summary>Converts between a <see cref="PeerReport"/> and its message, and collects the reports that a rule needs.</summary>
internal static class PeerReports
{
    /// <summary>Asks all servers at once.</summary>
    /// <param name="onFailure">Gets the name of a server that does not respond, and the error.</param>
    /// <returns>The reports of the other servers, by name.</returns>
    public static async Task<Dictionary<string, PeerReport>> CollectAsync(
        PeerQuery ask, IEnumerable<ServerParts> servers, Action<string, string> onFailure, CancellationToken cancellationToken)
    {
        var reports = new Dictionary<string, PeerReport>(StringComparer.Ordinal);
        foreach ((string name, PeerReport? report) in await Task.WhenAll(servers.Select(AskAsync)).ConfigureAwait(false))
        {
            if (report is not null)
            {
                reports[name] = report;
            }
        }

        return reports;

        async Task<(string Name, PeerReport? Report)> AskAsync(ServerParts server)
        {
            try
            {
                return (server.Name, FromReply(await ask(server, cancellationToken).ConfigureAwait(false)));
            }
            catch (RpcException failure)
            {
                onFailure(server.Name, PeerFailure.Describe(failure, server.RpcAddress.ToString()));
                return (server.Name, null);
            }
        }
    }

    public static PeersReply ToReply(PeerReport report) => new()
    {
        Addresses = { report.Addresses },
        Ids = { report.Ids },
        Forming = report.Forming is { } forming ? UnsafeByteOperations.UnsafeWrap(forming.Encode()) : ByteString.Empty,
        Looking = report.IsLooking,
        Founding = report.IsFounding,
        KnownServers = { report.KnownServers },
    };

    private static PeerReport FromReply(PeersReply reply) => new()
    {
        Addresses = reply.Addresses,
        Ids = reply.Ids,
        Forming = RaftConfiguration.TryDecode(reply.Forming.Memory, out RaftConfiguration? forming, out _) && !forming.IsEmpty
            ? forming
            : null,
        IsLooking = reply.Looking,
        IsFounding = reply.Founding,
        KnownServers = reply.KnownServers,
    };
}
