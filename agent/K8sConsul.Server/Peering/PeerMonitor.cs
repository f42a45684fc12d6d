using System.Collections.Concurrent;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Loops;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Reports;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Peering;

/// <summary>The leader duty that queries each peer at intervals, so that a report about the peerings waits for no peer.</summary>
internal sealed partial class PeerMonitor(ServerContext server, PeerReads reads, PeerLinks links, PeerExchange exchange)
{
    public static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    /// <summary>The cluster that has used our token stores its side of the peering after we do, and refuses queries until then.</summary>
    private static readonly TimeSpan SettleDelay = TimeSpan.FromSeconds(1);

    private readonly ILogger _logger = server.Loggers.CreateLogger<PeerMonitor>();
    private readonly ItemGuard _peers = new(server.Loggers.CreateLogger<PeerMonitor>(), "peering");

    private readonly ConcurrentDictionary<(string Id, string PeerId), PeerOutcome> _outcomes = new();

    public static bool CanBeQueried(PeeringRecord peering) => peering is { State: PeeringState.Active, PeerAddresses.Count: > 0 };

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        _outcomes.Clear();
        while (true)
        {
            using var watches = new WatchSet();
            PeeringRecord[] peers = Read(watches);
            foreach ((string, string) gone in _outcomes.Keys.Except(peers.Select(KeyOf)))
            {
                _outcomes.TryRemove(gone, out _);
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
        try
        {
            List<string> services = await links
                .WithSecondServerAsync(peer, QueryTimeout, stop => reads.ServicesOfAsync(peer, stop), cancellationToken)
                .ConfigureAwait(false);
            _outcomes[KeyOf(peer)] = PeerOutcome.Success;
            return services;
        }
        catch (OperationCanceledException timeout) when (!cancellationToken.IsCancellationRequested)
        {
            RecordError(peer, timeout, PeerOutcome.TimeoutError);
        }
        catch (Exception failure) when (failure is ConsulException or ApiRefusedException)
        {
            RecordError(peer, failure, failure.Message);
        }
        catch (Exception failure) when (_peers.Confines(failure, cancellationToken))
        {
            _peers.Report(peer.Name, failure);
            RecordError(peer, failure, "the query failed; the leader's log has the details");
        }

        return null;
    }

    /// <returns>Null if the peer responds to the queries, or has given no address.</returns>
    public Finding? FindingOf(PeeringRecord peering)
    {
        if (!CanBeQueried(peering))
        {
            return null;
        }

        if (!_outcomes.TryGetValue(KeyOf(peering), out PeerOutcome? outcome))
        {
            return new Finding(Finding.PeerUnchecked, peering.Name);
        }

        return outcome.Failure is { } failure && IsOneWay(peering) ? failure with { Kind = Finding.PeerOneWay } : outcome.Failure;
    }

    /// <remarks>A peer that has never responded to this leader is not taken for a working one, so its first error counts.</remarks>
    private void RecordError(PeeringRecord peer, Exception error, string detail)
    {
        var failure = new Finding(Finding.PeerFailing, peer.Name, detail);
        PeerOutcome? before = _outcomes.GetValueOrDefault(KeyOf(peer));
        PeerOutcome outcome = before?.After(error, failure, server.Time) ?? new PeerOutcome(failure);
        if (outcome.Failure != before?.Failure)
        {
            LogFailing(peer.Name, detail);
        }

        _outcomes[KeyOf(peer)] = outcome;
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
