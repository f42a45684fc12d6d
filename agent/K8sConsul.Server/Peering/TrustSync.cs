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
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Peering;

/// <summary>The leader duty that exchanges trust bundles with each peer: at once when ours changes, and at intervals.</summary>
/// <remarks>
/// The response has the peer's bundle, so it suffices that one cluster can reach the other. A rotation need not wait for the exchange:
/// new leaves come with a copy of the new root that the old root has signed.
/// </remarks>
internal sealed partial class TrustSync(ServerContext server, TrustKeeper keeper, PeerLinks links)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);
    public static readonly TimeSpan ExchangeTimeout = TimeSpan.FromSeconds(5);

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
        _attempts.TryGetValue(peering.Name, out Attempt? last) && last.PeeringIndex == peering.ModifyIndex ? last.Outcome.Failure : null;

    /// <returns>The peers that can be asked. There are none while this cluster has no mesh.</returns>
    private (PeeringRecord[] Peers, TrustBundle Own) Read(WatchSet watches)
    {
        StateSnapshot state = server.Store.Current;
        PeeringRecord[] peers = [.. state.Peerings(watches).Peerings.Where(PeerMonitor.CanBeQueried)];
        TrustBundle own = peers.Length == 0 ? new() : keeper.Own(state, watches);
        return (own.TrustDomain.Length == 0 ? [] : peers, own);
    }

    public async Task ExchangeIfDueAsync(PeeringRecord peer, TrustBundle own, CancellationToken cancellationToken)
    {
        Attempt? last = _attempts.GetValueOrDefault(peer.Name);
        if (last is not null && (last.PeeringIndex, last.Own) == (peer.ModifyIndex, own) && server.Time.GetElapsedTime(last.At) < Interval)
        {
            return;
        }

        long started = server.Time.GetTimestamp();
        PeerOutcome before = last?.Outcome ?? PeerOutcome.Success;
        PeerOutcome outcome = await ExchangeAsync(peer, own, before, cancellationToken).ConfigureAwait(false);

        // The first attempt of a new peering may come before the peer has stored its side. Without a gateway, nothing depends on it.
        bool matters = last is not null && (own.HasMeshGateway || peer.PeerTrustDomain.Length > 0);
        if (!matters)
        {
            outcome = outcome with { Failure = null };
        }

        if (outcome.Failure is { } failure && failure != before.Failure)
        {
            LogFailed(peer.Name, failure.Detail);
        }

        _attempts[peer.Name] = new Attempt(peer.ModifyIndex, own, started, outcome);
    }

    private async Task<PeerOutcome> ExchangeAsync(
        PeeringRecord peer, TrustBundle own, PeerOutcome before, CancellationToken cancellationToken)
    {
        try
        {
            ConsulRequest<byte[]> request = PeeringApi
                .ExchangeTrust(peer.SecretForPeer, MeshJson.Serialize(own with { PeerName = peer.Name }))
                .WithResponseLimit(TrustRules.BundleBytesMax);
            ConsulReply<byte[]> reply = await links
                .WithSecondServerAsync(peer, ExchangeTimeout, stop => links.AskAsync(peer, request, TimeSpan.Zero, stop), cancellationToken)
                .ConfigureAwait(false);
            TrustBundle sent = MeshJson.Parse<TrustBundle>(reply.Value);
            await keeper.StoreAsync(server.LeaderLog, peer, sent, cancellationToken).ConfigureAwait(false);
            return PeerOutcome.Success;
        }
        catch (ConsulException failure) when (failure.StatusCode == 404)
        {
            return Failed(failure, Finding.PeerOutdated, "its release is older than 2.1, and supports only discovery");
        }
        catch (OperationCanceledException timeout) when (!cancellationToken.IsCancellationRequested)
        {
            return Failed(timeout, Finding.PeerUntrusted, PeerOutcome.TimeoutError);
        }
        catch (Exception failure) when (failure is ConsulException or MeshFormatException or ApiRefusedException)
        {
            return Failed(failure, Finding.PeerUntrusted, failure.Message);
        }
        catch (Exception failure) when (_peers.Confines(failure, cancellationToken))
        {
            _peers.Report(peer.Name, failure);
            return Failed(failure, Finding.PeerUntrusted, "the exchange failed; the leader's log has the details");
        }

        PeerOutcome Failed(Exception error, string kind, string detail) =>
            before.After(error, new Finding(kind, peer.Name, detail), server.Time);
    }

    [LoggerMessage(1164, LogLevel.Warning, "cannot exchange roots with a peer, will retry: peer={Peer} error={Error}")]
    private partial void LogFailed(string peer, string error);

    /// <param name="At">A timestamp.</param>
    private sealed record Attempt(ulong PeeringIndex, TrustBundle Own, long At, PeerOutcome Outcome);
}
