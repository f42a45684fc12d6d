using System.Collections.Concurrent;
using K8sConsul.Contracts.Client;
using K8sConsul.Loops;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Reports;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Peering;

/// <summary>The leader duty that queries each peer at intervals, so that a report about the peerings waits for no peer.</summary>
internal sealed partial class PeerMonitor(ServerContext server, PeerReads reads, PeerLinks links, PeerExchange exchange)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The cluster that has used our token stores its side of the peering after we do, and refuses queries until then.</summary>
    private static readonly TimeSpan SettleDelay = TimeSpan.FromSeconds(1);

    private readonly ILogger _logger = server.Loggers.CreateLogger<PeerMonitor>();
    private readonly ItemGuard _peers = new(server.Loggers.CreateLogger<PeerMonitor>(), "peering");

    /// <summary>The error of the last query of each peer; null after a success.</summary>
    private readonly ConcurrentDictionary<(string Id, string PeerId), string?> _errors = new();

    public static bool CanBeQueried(PeeringRecord peering) => peering is { State: PeeringState.Active, PeerAddresses.Count: > 0 };

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        _errors.Clear();
        while (true)
        {
            using var watches = new WatchSet();
            PeeringRecord[] peers = Read(watches);
            foreach ((string, string) gone in _errors.Keys.Except(peers.Select(KeyOf)))
            {
                _errors.TryRemove(gone, out _);
            }

            if (peers.Length > 0)
            {
                await Task.Delay(SettleDelay, server.Time, cancellationToken).ConfigureAwait(false);
                await Task.WhenAll(Read(watches: null).Select(peer => QueryAsync(peer, cancellationToken))).ConfigureAwait(false);
            }

            TimeSpan pause = peers.Length == 0 ? Timeout.InfiniteTimeSpan : Interval - SettleDelay;
            await watches.Signalled.WaitAsync(pause, server.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <returns>The services that the peer exports to this cluster; null if it cannot be queried.</returns>
    public async Task<List<string>?> QueryAsync(PeeringRecord peer, CancellationToken cancellationToken)
    {
        string error;
        try
        {
            using var deadline = new Deadline(QueryTimeout, server.Time, cancellationToken);
            List<string> services = await reads.ServicesOfAsync(peer, deadline.Token).ConfigureAwait(false);
            _errors[KeyOf(peer)] = null;
            return services;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            error = "it did not respond in time";
        }
        catch (ConsulException failure)
        {
            error = failure.Message;
        }
        catch (Exception failure) when (_peers.Confines(failure, cancellationToken))
        {
            _peers.Report(peer.Name, failure);
            error = "the query failed; the leader's log has the details";
        }

        if (error != _errors.GetValueOrDefault(KeyOf(peer)))
        {
            LogFailing(peer.Name, error);
        }

        _errors[KeyOf(peer)] = error;
        return null;
    }

    /// <returns>Null if the peer has responded to the last query, or has given no address.</returns>
    public Finding? FindingOf(PeeringRecord peering)
    {
        if (!CanBeQueried(peering))
        {
            return null;
        }

        if (!_errors.TryGetValue(KeyOf(peering), out string? error))
        {
            return new Finding(Finding.PeerUnchecked, peering.Name);
        }

        return error is null ? null : new Finding(IsOneWay(peering) ? Finding.PeerOneWay : Finding.PeerFailing, peering.Name, error);
    }

    /// <summary>The peer's leader queries this cluster at the same interval, and may miss a round or two.</summary>
    private bool IsOneWay(PeeringRecord peering) =>
        links.LastAnswerOf(peering.Name) is null && server.Time.GetUtcNow() - exchange.LastAnswerTo(peering.Name) < 4 * Interval;

    /// <summary>One of the two changes whenever a peering is established again.</summary>
    private static (string Id, string PeerId) KeyOf(PeeringRecord peering) => (peering.Id, peering.PeerId);

    private PeeringRecord[] Read(WatchSet? watches) => [.. server.Store.Current.Peerings(watches).Peerings.Where(CanBeQueried)];

    [LoggerMessage(1162, LogLevel.Warning, "a peer cannot be asked: peer={Peer} error={Error}")]
    private partial void LogFailing(string peer, string error);
}
