using Grpc.Core;
using K8sConsul.Clustering.Replicas;
using K8sConsul.Grpc;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Replicas;

/// <summary>The <see cref="IQuarantineCalls"/> over the network.</summary>
/// <param name="addressOf">The RPC address of a server; null if it is not known.</param>
internal sealed partial class QuarantineCalls(
    RaftHost raft, ServerId self, QuarantineKeeper own, RpcPool pool, Func<ServerId, string?> addressOf, ILogger<QuarantineCalls> logger)
    : IQuarantineCalls
{
    /// <summary>The server flushes a file before it responds.</summary>
    private static readonly TimeSpan _tellTimeout = TimeSpan.FromSeconds(5);

    private readonly StatsQueries _stats = new(pool);

    public async Task<IReadOnlyList<PeerStanding>> AskAsync(CancellationToken cancellationToken)
    {
        IEnumerable<RaftServer> others = raft.View.Configuration.Servers.Where(server => server.Id != self);
        PeerStanding?[] peers = await Task.WhenAll(others.Select(server => AskOneAsync(server, cancellationToken))).ConfigureAwait(false);
        return [.. peers.OfType<PeerStanding>()];
    }

    public async Task<bool> TellAsync(ReplicaJudgement judgement)
    {
        try
        {
            if (judgement.Server == self)
            {
                await own.ReceiveAsync(judgement, CancellationToken.None).ConfigureAwait(false);
                return true;
            }

            string address = addressOf(judgement.Server)
                ?? throw new RpcException(new Status(StatusCode.Unavailable, "its address is not known"));
            await pool.CallAsync(
                address,
                (client, token) => client.DeliverVerdictAsync(judgement.ToWire(), cancellationToken: token),
                _tellTimeout,
                CancellationToken.None).ConfigureAwait(false);
            return true;
        }
        catch (RpcException failure)
        {
            string reason = addressOf(judgement.Server) is { } address ? PeerFailure.Describe(failure, address) : failure.Status.Detail;
            LogNotTold(judgement.Server.ToString(), reason);
            return false;
        }
    }

    private async Task<PeerStanding?> AskOneAsync(RaftServer server, CancellationToken cancellationToken)
    {
        if (addressOf(server.Id) is not { } address
            || await _stats.AskAsync(server.Id, address, cancellationToken).ConfigureAwait(false) is not { } reply)
        {
            return null;
        }

        QuarantineMark? mark = reply.Quarantine is ReportedQuarantine stated ? new QuarantineMark(stated.Index, stated.Tables) : null;
        return new PeerStanding(server, StatsFetcher.FromWire(reply).LastEntry, mark);
    }

    [LoggerMessage(1375, LogLevel.Warning, "a server did not get the result of the comparison of states: id={Id} error={Error}")]
    private partial void LogNotTold(string id, string error);
}
