using K8sConsul.Clustering.Choice;
using K8sConsul.Gossip;
using K8sConsul.Loops;
using K8sConsul.Raft;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Cluster;

/// <summary>Does what the choice of a client agent needs, away from the threads of requests: it asks servers, stores, and logs.</summary>
/// <param name="nextMembersAsync">Completes when the LAN pool changes next.</param>
/// <param name="hasLeaderAsync">Whether the server at an address knows a leader; null if it does not respond.</param>
/// <param name="movedAsync">Called with the former and the present ID when the agent has begun to use another cluster.</param>
internal sealed partial class ClientClusterWatch(
    ClientCluster cluster,
    ClusterMemoryFiles files,
    Func<Task> nextMembersAsync,
    Func<string, CancellationToken, Task<bool?>> hasLeaderAsync,
    Func<ClusterId, ClusterId, Task> movedAsync,
    TimeProvider time,
    ILogger logger)
{
    private static readonly TimeSpan _storeRetryInterval = TimeSpan.FromSeconds(30);

    /// <summary>The last choice that was acted on. A restarted loop must neither miss a move nor repeat one.</summary>
    private ClientChoice _handled = new([], [], cluster.Stored, cluster.Stored.Cluster, [], WhyNoServers: null);

    public Loop[] Loops() => [new("cluster choice", FollowAsync), new("cluster questions", AskAsync), new("cluster memory", StoreAsync)];

    private async Task FollowAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            Task[] changes = [nextMembersAsync(), cluster.NextChoice];
            ClientChoice now = cluster.Current;
            LogChanges(_handled, now);
            if (_handled.InUse is { } from && now.InUse is { } to && from != to)
            {
                await movedAsync(from, to).ConfigureAwait(false);
            }

            _handled = now;
            await FirstTask.WaitAsync(changes, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task AskAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            Task changed = cluster.NextChoice;
            IReadOnlyList<ServerParts> questions = cluster.Current.Questions;
            if (questions.Count == 0)
            {
                await changed.WaitAsync(cancellationToken).ConfigureAwait(false);
                continue;
            }

            cluster.Answer(await Task.WhenAll(questions.Select(AnswerAsync)).ConfigureAwait(false));
            if (cluster.Current.Questions.Count > 0)
            {
                await Task.Delay(ClusterChoice.AskInterval, time, cancellationToken).ConfigureAwait(false);
            }
        }

        async Task<LeaderAnswer> AnswerAsync(ServerParts server) =>
            new(server, await hasLeaderAsync(server.RpcAddress.ToString(), cancellationToken).ConfigureAwait(false));
    }

    private async Task StoreAsync(CancellationToken cancellationToken)
    {
        ClusterMemory stored = cluster.Stored;
        while (true)
        {
            Task changed = cluster.NextChoice;
            ClusterMemory memory = cluster.Current.Memory;
            if (ReferenceEquals(memory, stored)
                || await LongWork.RunAsync(() => files.TryStore(memory), CancellationToken.None).ConfigureAwait(false))
            {
                stored = memory;
                await changed.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
            else
            {
                await Task.Delay(_storeRetryInterval, time, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private static IEnumerable<ClusterId> Ignored(ClientChoice choice) =>
        choice.Others.Where(other => choice.Addresses.Count > 0 && other != choice.InUse);

    private void LogChanges(ClientChoice before, ClientChoice now)
    {
        foreach (ClusterId stranger in Ignored(now).Except(Ignored(before)))
        {
            LogIgnoring(stranger, now.InUse?.ToString() ?? ConsulTags.NoCluster);
        }

        if (before.Memory.Cluster is not { } former || now.Memory.Cluster is not { } own)
        {
            return;
        }

        if (former != own)
        {
            LogMoved(former, own);
        }
        else if (before.InUse != now.InUse && now.InUse == own)
        {
            LogReturned(before.InUse!, own);
        }
        else if (before.InUse != now.InUse && now.UsesStranger)
        {
            LogProvisional(now.InUse!, own);
        }
        else if (before.InUse != now.InUse)
        {
            LogUnknown(now.InUse!, own);
        }
    }

    [LoggerMessage(3401, LogLevel.Warning, "ignoring the servers of another cluster: its_cluster={Theirs} our_cluster={Ours}")]
    private partial void LogIgnoring(ClusterId theirs, string ours);

    [LoggerMessage(3402, LogLevel.Warning, "moved to a recovered or rebuilt cluster: from={From} to={To}")]
    private partial void LogMoved(ClusterId from, ClusterId to);

    [LoggerMessage(
        3407, LogLevel.Warning, "using another cluster provisionally, and writes stay there: its_cluster={Theirs} our_cluster={Ours}")]
    private partial void LogProvisional(ClusterId theirs, ClusterId ours);

    [LoggerMessage(3408, LogLevel.Warning, "returned from a provisional cluster: from={From} to={To}")]
    private partial void LogReturned(ClusterId from, ClusterId to);

    [LoggerMessage(3409, LogLevel.Information, "using a cluster that may be the rebuilt one: its_cluster={Theirs} our_cluster={Ours}")]
    private partial void LogUnknown(ClusterId theirs, ClusterId ours);
}
