using K8sConsul.Clustering.Choice;
using K8sConsul.Clustering.Identity;
using K8sConsul.Gossip;
using K8sConsul.Logging;
using K8sConsul.Loops;
using K8sConsul.Raft;
using K8sConsul.Server.Datacenters;
using K8sConsul.Server.Membership;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Identity;

/// <summary>
/// Runs on every server. When another datacenter has servers of two clusters, it logs them, and asks them for their leaders. That tells a
/// stranger from a rebuilt cluster even if no request goes there, and before gossip has declared the lost servers failed.
/// </summary>
/// <param name="hasLeader">Whether a server knows a leader; null if it does not respond.</param>
public sealed partial class DatacenterWatch(
    WideArea area,
    ServerGossip gossip,
    Func<ServerParts, CancellationToken, Task<bool?>> hasLeader,
    TimeProvider time,
    ILogger<DatacenterWatch> logger)
{
    private readonly long _started = time.GetTimestamp();
    private readonly ItemGuard _datacenters = new(logger, "datacenter");
    private Dictionary<string, RemoteDatacenter> _logged = new(StringComparer.Ordinal);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            Task changed = gossip.NextWanMembersAsync();
            try
            {
                bool hasQuestions = await ReviewAsync(cancellationToken).ConfigureAwait(false);
                TimeSpan wait = hasQuestions ? ClusterChoice.AskInterval : Timeout.InfiniteTimeSpan;
                await changed.WaitAsync(wait, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                // The server is stopping.
            }
        }
    }

    /// <returns>Whether a datacenter must be asked again.</returns>
    public async Task<bool> ReviewAsync(CancellationToken cancellationToken)
    {
        IEnumerable<RemoteDatacenter> undecided = area.Review().Where(static datacenter => datacenter.Questions.Count > 0);
        await Task.WhenAll(undecided.Select(
            datacenter => _datacenters.TryAsync(datacenter.Name, () => AskAsync(datacenter, cancellationToken), cancellationToken)))
            .ConfigureAwait(false);

        IReadOnlyList<RemoteDatacenter> datacenters = area.Review();
        _logged = datacenters.Select(LogChanges).ToDictionary(static datacenter => datacenter.Name, StringComparer.Ordinal);
        return datacenters.Any(static datacenter => datacenter.Questions.Count > 0);
    }

    private async Task AskAsync(RemoteDatacenter datacenter, CancellationToken cancellationToken)
    {
        LeaderAnswer[] answers = await Task.WhenAll(datacenter.Questions.Select(AnswerAsync)).ConfigureAwait(false);
        area.Answer(datacenter.Name, answers, time.GetElapsedTime(_started));

        async Task<LeaderAnswer> AnswerAsync(ServerParts server) =>
            new(server, await hasLeader(server, cancellationToken).ConfigureAwait(false));
    }

    /// <returns>What to compare the next state with.</returns>
    private RemoteDatacenter LogChanges(RemoteDatacenter now)
    {
        RemoteDatacenter? before = _logged.GetValueOrDefault(now.Name);
        if (before?.Cluster is { } from && now.Cluster is { } to && from != to)
        {
            LogMoved(now.Name, from, to);
        }

        if (now.Ignored.Count > 0 && !string.Equals(before?.Describe(), now.Describe(), StringComparison.Ordinal))
        {
            LogTwoClusters(now.Name, now.Describe());
        }

        return now with { Cluster = now.Cluster ?? before?.Cluster };
    }

    [LoggerMessage(
        LogEvents.DatacenterOfTwoClusters,
        LogLevel.Error,
        "a datacenter has servers of two clusters. " + StrangerAdvice.TwoRemoteClusters + ": datacenter={Datacenter} choice=\"{Choice}\"")]
    private partial void LogTwoClusters(string datacenter, string choice);

    [LoggerMessage(1409, LogLevel.Warning, "requests for a datacenter go to another cluster now: datacenter={Name} from={From} to={To}")]
    private partial void LogMoved(string name, ClusterId from, ClusterId to);
}
