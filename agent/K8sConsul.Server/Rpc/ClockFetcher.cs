using Grpc.Core;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Rpc.Wire;

namespace K8sConsul.Server.Rpc;

/// <summary>Asks the other voters what time it is.</summary>
/// <param name="addressOf">The RPC address of a server; null if it is not known.</param>
public sealed class ClockFetcher(RaftHost raft, ServerId self, RpcPool pool, Func<ServerId, ConsensusView, string?> addressOf)
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(1);
    private static readonly long _unixMsMax = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <returns>The times that were reported; servers before 2.2 report none. Null if no quorum has responded.</returns>
    public async Task<IReadOnlyList<DateTimeOffset>?> FetchAsync(CancellationToken cancellationToken)
    {
        ConsensusView view = raft.View;
        StatsReply?[] replies = await Task.WhenAll(view.Configuration.Servers
            .Where(server => server.IsVoter && server.Id != self)
            .Select(server => AskAsync(addressOf(server.Id, view), cancellationToken))).ConfigureAwait(false);
        return TimesOf(replies, view.Configuration.QuorumSize);
    }

    /// <param name="replies">One for each other voter; null if it has not responded.</param>
    internal static IReadOnlyList<DateTimeOffset>? TimesOf(IEnumerable<StatsReply?> replies, int quorumSize)
    {
        List<StatsReply> received = [.. replies.OfType<StatsReply>()];
        if (1 + received.Count < quorumSize)
        {
            return null;
        }

        return
        [
            .. received
                .Where(static reply => reply.HasUnixMs)
                .Select(static reply => DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(reply.UnixMs, 0, _unixMsMax))),
        ];
    }

    private async Task<StatsReply?> AskAsync(string? address, CancellationToken cancellationToken)
    {
        if (address is null)
        {
            return null;
        }

        try
        {
            return await pool.StatsAsync(address, new StatsRequest(), _timeout, cancellationToken).ConfigureAwait(false);
        }
        catch (RpcException)
        {
            // Autopilot makes the same call, and logs its failures.
            return null;
        }
    }
}
