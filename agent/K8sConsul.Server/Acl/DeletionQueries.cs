using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;

namespace K8sConsul.Server.Acl;

/// <summary>Asks the other Raft peers whether they have seen the deletion of the initial management token.</summary>
internal sealed class DeletionQueries(RaftHost raft, StatsQueries stats)
{
    /// <param name="digest">That of this server's token. A server with another token, or before release 2.4, reports no deletion.</param>
    /// <returns>The <c>CreateIndex</c> of the last token that one of them has seen deleted; 0 if there is none.</returns>
    public async Task<ulong> AskAsync(string digest, CancellationToken cancellationToken)
    {
        var request = new StatsRequest { ManagementTokenDigest = digest };
        IEnumerable<RaftServer> others = raft.View.Configuration.Servers.Where(server => server.Id != raft.History.Self);
        StatsReply?[] replies = await Task.WhenAll(others.Select(AskOneAsync)).ConfigureAwait(false);
        return replies.Max(static reply => reply?.DeletedManagementToken) ?? 0;

        Task<StatsReply?> AskOneAsync(RaftServer server) => stats.AskAsync(server.Id, server.Address, request, cancellationToken);
    }
}
