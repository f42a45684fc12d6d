using K8sConsul.Clustering.Identity;
using K8sConsul.Gossip;
using K8sConsul.Logging;
using K8sConsul.Loops;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Membership;
using K8sConsul.Storage;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Identity;

/// <summary>Runs on every server. It stores the cluster ID when the server gets one, and logs the servers of other clusters.</summary>
public sealed partial class IdentityWatch(
    LogHistory history, Strangers strangers, ServerGossip gossip, TimeProvider time, ILogger<IdentityWatch> logger)
{
    private static readonly TimeSpan _storeRetryInterval = TimeSpan.FromSeconds(30);

    /// <summary>A large pool changes all the time.</summary>
    private static readonly TimeSpan _coalesceInterval = TimeSpan.FromMilliseconds(200);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            ClusterId id = await history.Identified.WaitAsync(cancellationToken).ConfigureAwait(false);
            await LinkedTasks.RunAsync([stop => StoreAsync(id, stop), stop => ReportStrangersAsync(id, stop)], cancellationToken)
                .ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The server is stopping.
        }
    }

    private async Task StoreAsync(ClusterId id, CancellationToken cancellationToken)
    {
        while (!history.WasStored)
        {
            try
            {
                await LongWork.RunAsync(() => history.Store(id), CancellationToken.None).ConfigureAwait(false);
                LogStored(id);
                return;
            }
            catch (StorageException failure)
            {
                LogNotStored(failure.Message);
            }

            await Task.Delay(_storeRetryInterval, time, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task ReportStrangersAsync(ClusterId id, CancellationToken cancellationToken)
    {
        HashSet<string> reported = [];
        while (true)
        {
            Task[] changes = [gossip.NextMembersAsync(), gossip.NextWanMembersAsync()];
            IReadOnlyList<ServerParts> alive = strangers.Alive;
            foreach (ServerParts server in alive.Where(server => !reported.Contains(server.Name)))
            {
                LogStranger(server.Name, server.RpcAddress, server.Cluster, id);
            }

            reported = [.. alive.Select(static server => server.Name)];
            await FirstTask.WaitAsync(changes, cancellationToken).ConfigureAwait(false);
            await Task.Delay(_coalesceInterval, time, cancellationToken).ConfigureAwait(false);
        }
    }

    [LoggerMessage(1405, LogLevel.Information, "stored the cluster ID: cluster={Cluster}")]
    private partial void LogStored(ClusterId cluster);

    [LoggerMessage(LogEvents.ClusterIdNotStored, LogLevel.Warning, "failed to store the cluster ID, will retry: error=\"{Error}\"")]
    private partial void LogNotStored(string error);

    [LoggerMessage(
        LogEvents.ServerOfAnotherCluster,
        LogLevel.Error,
        "a server of another cluster is in the gossip pool, and is ignored. " + StrangerAdvice.TwoClusters
        + ": server={Server} address={Address} its_cluster={Theirs} our_cluster={Ours}")]
    private partial void LogStranger(string server, MemberAddress address, string theirs, ClusterId ours);
}
