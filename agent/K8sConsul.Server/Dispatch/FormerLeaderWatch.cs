using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Rpc;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Dispatch;

/// <summary>Once another leader is known, ends the requests that this server has forwarded to a former leader that is silent.</summary>
/// <param name="addressOf">The RPC address of a server; null if it is not known.</param>
public sealed partial class FormerLeaderWatch(
    RaftHost raft, WatchedForwarder forwarder, Func<ServerId, ConsensusView, string?> addressOf, ILogger<FormerLeaderWatch> logger)
{
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // The last view in which this server followed a leader; null while it leads, and at the start.
        ConsensusView? followed = null;
        try
        {
            while (true)
            {
                Task changed = raft.NextViewAsync();
                ConsensusView view = raft.View;
                if (!view.Leader.IsNone)
                {
                    if (followed is not null && followed.Leader != view.Leader)
                    {
                        await CheckAsync(followed, cancellationToken).ConfigureAwait(false);
                    }

                    followed = view.IsLeader ? null : view;
                }

                await changed.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The server is stopping.
        }
    }

    private async Task CheckAsync(ConsensusView former, CancellationToken cancellationToken)
    {
        if (addressOf(former.Leader, former) is { } address
            && await forwarder.AbandonIfSilentAsync(address, cancellationToken).ConfigureAwait(false))
        {
            LogSilent(address);
        }
    }

    [LoggerMessage(1293, LogLevel.Warning, "the former leader does not respond, ending the requests that wait for it: server={Server}")]
    private partial void LogSilent(string server);
}
