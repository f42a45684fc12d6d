using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Reports;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Peering;

/// <summary>On the leader: says what this cluster tells its peers about its mesh, and stores what they tell it.</summary>
internal sealed partial class TrustKeeper(ServerContext server) : IDisposable
{
    // Each change is a write and reconfigures proxies, so a peer must not cause them at will.
    private const double ChangesPerSecond = 0.1;
    private const int ChangesBurst = 10;

    private readonly ILogger _logger = server.Loggers.CreateLogger<TrustKeeper>();
    private readonly RecentMap<string, RateLimiter> _changes = new(PeerLinks.IdleTime, server.Time, StringComparer.Ordinal);

    /// <summary>Why the last bundle of a peer was refused, by its name. It holds until the peering changes.</summary>
    private readonly RecentMap<string, (ulong PeeringIndex, Finding Finding)> _refusals =
        new(PeerLinks.IdleTime, server.Time, StringComparer.Ordinal);

    /// <summary>Two peers that claim one trust domain at the same time must not both find it unused.</summary>
    private readonly SemaphoreSlim _storing = new(1, 1);

    public void Dispose() => _storing.Dispose();

    /// <summary>This cluster's bundle, without a <see cref="TrustBundle.PeerName"/>. It does not create the CA.</summary>
    public TrustBundle Own(StateSnapshot state, WatchSet? watches = null)
    {
        _ = state.CaIndex(watches);
        CaRecords ca = state.Ca();
        if (!server.Options.Mesh.IsEnabled || ca.Configuration is not { } configuration || ca.Roots.Count == 0)
        {
            return new TrustBundle();
        }

        return new TrustBundle
        {
            TrustDomain = CaSigner.TrustDomainOf(configuration.ClusterId),
            Roots = CaCertificates.Concat(ca.Roots.Select(static root => MeshRoots.FirstOf(root.RootCert))),
            HasMeshGateway = state.MeshGatewayHealth(watches).Instances.Count > 0,
        };
    }

    /// <returns>Null unless the peer's last bundle was refused. This also covers a peer that this cluster cannot reach.</returns>
    public Finding? FindingOf(PeeringRecord peering) =>
        _refusals.TryGetValue(peering.Name, out var refusal) && refusal.PeeringIndex == peering.ModifyIndex ? refusal.Finding : null;

    /// <param name="peering">As it was before the bundle was received. If it has changed since, the bundle is dropped as outdated.</param>
    /// <exception cref="ApiRefusedException">The bundle is refused, or not all servers can store it yet.</exception>
    public async Task StoreAsync(ICommandLog log, PeeringRecord peering, TrustBundle sent, CancellationToken cancellationToken)
    {
        await _storing.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            PeeringRecord next = Adopt(peering, sent, server.Store.Current);
            if (next == peering)
            {
                return;
            }

            if (!_changes.GetOrAdd(peering.Name, _ => new RateLimiter(server.Time)).TryTake(ChangesPerSecond, ChangesBurst))
            {
                throw new ApiRefusedException(429, "the roots change too often");
            }

            var command = new PeeringCommand(IsDeletion: false, next, peering.ModifyIndex);
            if ((await log.ApplyAsync(command).ConfigureAwait(false)).Result.Succeeded)
            {
                LogStored(next.Name, next.PeerTrustDomain);
            }
        }
        finally
        {
            _storing.Release();
        }
    }

    private PeeringRecord Adopt(PeeringRecord peering, TrustBundle sent, StateSnapshot state)
    {
        try
        {
            PeeringRecord next = TrustRules.Adopt(peering, sent, Own(state), state.Peerings().Peerings);
            _refusals.TryRemove(peering.Name, out _);
            return next;
        }
        catch (ApiRefusedException refusal)
        {
            Finding finding = TrustRules.RivalOf(peering, sent.TrustDomain, state.Peerings().Peerings) is { } rival
                ? new Finding(Finding.TrustDomainTaken, peering.Name, rival.Name)
                : new Finding(Finding.PeerUntrusted, peering.Name, refusal.Message);
            _refusals.Set(peering.Name, (peering.ModifyIndex, finding));
            throw;
        }
    }

    [LoggerMessage(1163, LogLevel.Information, "stored the roots of a peer: peer={Peer} trust_domain={TrustDomain}")]
    private partial void LogStored(string peer, string trustDomain);
}
