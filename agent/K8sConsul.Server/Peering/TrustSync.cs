using System.Collections.Concurrent;
using K8sConsul.Api;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Loops;
using K8sConsul.Mesh;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Reports;
using K8sConsul.State;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Peering;

/// <summary>The leader duty that exchanges trust bundles with each peer: at once when ours changes, and at intervals.</summary>
/// <remarks>
/// The response has the peer's bundle, so it suffices that one cluster can reach the other. A rotation need not wait for the exchange:
/// new leaves come with a copy of the new root that the old root has signed.
/// </remarks>
internal sealed partial class TrustSync(ServerContext server, TrustKeeper keeper, PeerLinks links)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan ExchangeTimeout = TimeSpan.FromSeconds(5);

    private readonly ILogger _logger = server.Loggers.CreateLogger<TrustSync>();
    private readonly ItemGuard _peers = new(server.Loggers.CreateLogger<TrustSync>(), "peering", ConsensusException.EndsDuty);

    /// <summary>The last exchange with each peer, by its name.</summary>
    private readonly ConcurrentDictionary<string, Attempt> _attempts = new(StringComparer.Ordinal);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        _attempts.Clear();
        while (true)
        {
            using var watches = new WatchSet();
            (PeeringRecord[] peers, TrustBundle own) = Read(watches);
            foreach (string gone in _attempts.Keys.Except(peers.Select(static peer => peer.Name), StringComparer.Ordinal))
            {
                _attempts.TryRemove(gone, out _);
            }

            await Task.WhenAll(peers.Select(peer => ExchangeIfDueAsync(peer, own, cancellationToken))).ConfigureAwait(false);
            await watches.Signalled.WaitAsync(peers.Length == 0 ? Timeout.InfiniteTimeSpan : Interval / 2, server.Time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <returns>Null unless the exchanges with the peer fail, and a mesh gateway depends on them.</returns>
    public Finding? FindingOf(PeeringRecord peering) =>
        _attempts.TryGetValue(peering.Name, out Attempt? last) && last.PeeringIndex == peering.ModifyIndex ? last.Warning : null;

    /// <returns>The peers that can be asked. There are none while this cluster has no mesh.</returns>
    private (PeeringRecord[] Peers, TrustBundle Own) Read(WatchSet watches)
    {
        StateSnapshot state = server.Store.Current;
        PeeringRecord[] peers = [.. state.Peerings(watches).Peerings.Where(PeerMonitor.CanBeQueried)];
        TrustBundle own = peers.Length == 0 ? new() : keeper.Own(state, watches);
        return (own.TrustDomain.Length == 0 ? [] : peers, own);
    }

    private async Task ExchangeIfDueAsync(PeeringRecord peer, TrustBundle own, CancellationToken cancellationToken)
    {
        Attempt? last = _attempts.GetValueOrDefault(peer.Name);
        if (last is not null && (last.PeeringIndex, last.Own) == (peer.ModifyIndex, own) && server.Time.GetElapsedTime(last.At) < Interval)
        {
            return;
        }

        long started = server.Time.GetTimestamp();
        Finding? error = await ExchangeAsync(peer, own, cancellationToken).ConfigureAwait(false);

        // The first attempt of a new peering may come before the peer has stored its side. Without a gateway, nothing depends on it.
        bool warns = error is not null && last is not null && (own.HasMeshGateway || peer.PeerTrustDomain.Length > 0);
        if (warns && error != last!.Warning)
        {
            LogFailed(peer.Name, error!.Detail);
        }

        _attempts[peer.Name] = new Attempt(peer.ModifyIndex, own, started, warns ? error : null);
    }

    /// <returns>Why it failed, or null.</returns>
    private async Task<Finding?> ExchangeAsync(PeeringRecord peer, TrustBundle own, CancellationToken cancellationToken)
    {
        try
        {
            using var deadline = new Deadline(ExchangeTimeout, server.Time, cancellationToken);
            ConsulRequest<byte[]> request = PeeringApi
                .ExchangeTrust(peer.SecretForPeer, MeshJson.Serialize(own with { PeerName = peer.Name }))
                .WithResponseLimit(TrustRules.BundleBytesMax);
            ConsulReply<byte[]> reply = await links.AskAsync(peer, request, TimeSpan.Zero, deadline.Token).ConfigureAwait(false);
            TrustBundle sent = MeshJson.Parse<TrustBundle>(reply.Value);
            await keeper.StoreAsync(server.LeaderLog, peer, sent, cancellationToken).ConfigureAwait(false);
            return null;
        }
        catch (ConsulException failure) when (failure.StatusCode == 404)
        {
            return new Finding(Finding.PeerOutdated, peer.Name, "its release is older than 2.1, and supports only discovery");
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return new Finding(Finding.PeerUntrusted, peer.Name, "it did not respond in time");
        }
        catch (Exception failure) when (failure is ConsulException or MeshFormatException or ApiRefusedException)
        {
            return new Finding(Finding.PeerUntrusted, peer.Name, failure.Message);
        }
        catch (Exception failure) when (_peers.Confines(failure, cancellationToken))
        {
            _peers.Report(peer.Name, failure);
            return new Finding(Finding.PeerUntrusted, peer.Name, "the exchange failed; the leader's log has the details");
        }
    }

    [LoggerMessage(1164, LogLevel.Warning, "cannot exchange roots with a peer, will retry: peer={Peer} error={Error}")]
    private partial void LogFailed(string peer, string error);

    /// <param name="At">A timestamp.</param>
    /// <param name="Warning">The failure that has been logged, so that it is not logged again.</param>
    private sealed record Attempt(ulong PeeringIndex, TrustBundle Own, long At, Finding? Warning);
}
