using System.Collections.Concurrent;
using K8sConsul.Gossip;
using K8sConsul.Logging;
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
    private static readonly TimeSpan _retryInterval = TimeSpan.FromSeconds(2);

    /// <summary>A move to another cluster is not undone, so the restart of a server or a short outage must not cause one.</summary>
    private static readonly TimeSpan _silenceMax = TimeSpan.FromSeconds(30);

    /// <summary>For each datacenter, when only the servers of its other cluster began to respond.</summary>
    private readonly ConcurrentDictionary<string, long> _silentSince = new(StringComparer.Ordinal);

    private Dictionary<string, RemoteDatacenter> _logged = new(StringComparer.Ordinal);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            Task changed = gossip.NextWanMembersAsync();
            try
            {
                TimeSpan wait = await ReviewAsync(cancellationToken).ConfigureAwait(false) ? _retryInterval : Timeout.InfiniteTimeSpan;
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
        List<RemoteDatacenter> undecided = [.. area.Review().Where(static datacenter => datacenter.AwaitsLeader)];
        foreach (string decided in _silentSince.Keys.Except(undecided.Select(static datacenter => datacenter.Name), StringComparer.Ordinal))
        {
            _silentSince.TryRemove(decided, out _);
        }

        await Task.WhenAll(undecided.Select(datacenter => AskAsync(datacenter, cancellationToken))).ConfigureAwait(false);

        IReadOnlyList<RemoteDatacenter> datacenters = area.Review();
        _logged = datacenters.Select(LogChanges).ToDictionary(static datacenter => datacenter.Name, StringComparer.Ordinal);
        return datacenters.Any(static datacenter => datacenter.AwaitsLeader);
    }

    private async Task AskAsync(RemoteDatacenter datacenter, CancellationToken cancellationToken)
    {
        bool?[] own = await AskAllAsync(datacenter.Servers).ConfigureAwait(false);
        if (Array.Exists(own, static leads => leads == true))
        {
            area.NoteResponse(datacenter, hasLeader: true);
        }

        // If the other cluster is silent too, the fault may be on this side.
        bool isSilent = Array.TrueForAll(own, static leads => leads is null)
            && Array.Exists(await AskAllAsync(datacenter.Ignored).ConfigureAwait(false), static leads => leads == true);
        if (!isSilent)
        {
            _silentSince.TryRemove(datacenter.Name, out _);
        }
        else if (time.GetElapsedTime(_silentSince.GetOrAdd(datacenter.Name, time.GetTimestamp())) >= _silenceMax)
        {
            _silentSince.TryRemove(datacenter.Name, out _);
            area.NoteResponse(datacenter, hasLeader: false);
        }

        Task<bool?[]> AskAllAsync(IEnumerable<ServerParts> servers) =>
            Task.WhenAll(servers.Select(server => hasLeader(server, cancellationToken)));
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
