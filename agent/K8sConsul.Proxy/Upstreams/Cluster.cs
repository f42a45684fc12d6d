using System.Threading.RateLimiting;
using K8sConsul.Mesh;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>The live state of a <see cref="ClusterConfig"/>. One thread at a time updates it.</summary>
internal sealed class Cluster(ClusterConfig config, ServiceContext service)
{
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Dictionary<InstanceAddress, Instance> _instances = [];
    private GatewayChoice _gateways = GatewayChoice.None;

    public ClusterConfig Config => config;

    /// <summary>Whether the first list of instances has arrived.</summary>
    public bool IsLoaded => _loaded.Task.IsCompleted;

    public IReadOnlyList<CatalogInstance> Catalog { get; private set; } = [];

    /// <summary>The number of instances that may be picked.</summary>
    public int Count => _instances.Count;

    /// <summary>The instances are terminating pods, so any healthy instance of another cluster comes first.</summary>
    public bool IsLastResort { get; private set; }

    public LoadBalancer<Instance> Balancer { get; } = new(
        config.Outliers, service.Runtime.Time, service.Runtime.Random, new InstanceAnnouncer(config, service).Announce);

    public TrafficMetrics Metrics { get; } = service.Runtime.Metrics.Outbound(service.Config.Service, config.Destination);

    /// <summary>Whether the instances are applications. A mesh gateway adds no TLS either, but it relays to proxies.</summary>
    public bool CallsApplications => config.Outside is not null && service.Config.Kind != ServiceKinds.MeshGateway;

    /// <summary>For the connections that reach this cluster without a route.</summary>
    public CallCounter Calls => field ??= service.Calls.Outbound(
        config.Query.Name, new TrafficKey(Destination: service.NameOf(config.Query), Subset: config.Subset), CallsApplications);

    public ConcurrencyLimiter? Limiter { get; } =
        config.ActiveMax is { } limit ? new(new ConcurrencyLimiterOptions { PermitLimit = limit, QueueLimit = config.PendingMax }) : null;

    public RetryBudget? RetryBudget { get; } = config.RetryBudget is { } budget ? new(budget, service.Runtime.Time) : null;

    /// <summary>A new route applies at once, and its requests wait here, for at most the connect timeout.</summary>
    public async Task LoadAsync(CancellationToken cancellationToken)
    {
        service.Demand(config.Query);
        await _loaded.Task.WaitAsync(config.ConnectTimeout, service.Runtime.Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }

    public void Update(IReadOnlyList<CatalogInstance> catalog, GatewayChoice gateways)
    {
        if (!ReferenceEquals(catalog, Catalog) || !gateways.IsSame(_gateways))
        {
            LogChange(gateways);
            if (gateways.LacksGatewayOf(_gateways))
            {
                _instances.Values.ToList().ForEach(static instance => instance.GatewayPools?.Renew());
            }

            Catalog = catalog;
            _gateways = gateways;
            IReadOnlyList<CatalogInstance> selected = config.Selection?.Apply(catalog) ?? catalog;
            CatalogInstance[] healthy = [.. selected.Where(IsHealthy)];

            // A mesh gateway chooses the instance itself, and only among healthy ones.
            IsLastResort = healthy is [] && config is { Selection: not null, OnlyPassing: false } && gateways.Gateways.Count == 0;
            if (IsLastResort)
            {
                healthy = Selection.LastResort(selected);
            }

            CatalogInstance[] addresses = [.. gateways.InFrontOf(healthy).DistinctBy(static listed => listed.Address)];
            bool prefersZone = config.Near is not null && addresses is [{ IsGateway: false }, ..];
            int instanceCount = config.Peer is not null && healthy is [var first, ..] ? first.InstancesBehind : healthy.Length;
            Replace(addresses, instanceCount, prefersZone ? new ZonePreference(selected.Select(ProximityOf)) : null);
        }

        _loaded.TrySetResult();
    }

    /// <summary>Requests that hold this cluster still complete.</summary>
    public void RetirePools()
    {
        foreach (Instance instance in _instances.Values)
        {
            instance.Retire();
        }
    }

    /// <summary>Notes that a TCP connection could not be opened.</summary>
    public void NoteFailure(Instance instance, ConnectException failure)
    {
        if (failure.BlamesPeer)
        {
            Balancer.NoteFailure(instance, default, failure.Message);
        }
    }

    /// <summary>Notes that a TCP connection has been opened.</summary>
    public void NoteConnected(Instance instance) => Balancer.NoteAnswer(instance, Balancer.HasSuspects ? default(Call) : null);

    /// <param name="instanceCount">The healthy instances behind the addresses.</param>
    private void Replace(CatalogInstance[] addresses, int instanceCount, ZonePreference? zones)
    {
        Dictionary<InstanceAddress, Instance> next = [];
        List<(Instance, int)> weights = [];
        foreach (CatalogInstance listed in addresses)
        {
            Instance instance = _instances.Remove(listed.Address, out Instance? kept)
                ? kept
                : new Instance(listed.Address, config, service, listed.IsGateway);
            instance.GatewayPools?.Resize((instanceCount + addresses.Length - 1) / addresses.Length);
            instance.Proximity = ProximityOf(listed);
            next.Add(listed.Address, instance);
            weights.Add((instance, listed.Weight));
        }

        Balancer.Update(weights, zones);
        RetirePools();
        _instances = next;
    }

    private void LogChange(GatewayChoice next)
    {
        string place = config.Peer?.Name ?? config.Query.Datacenter;
        if (next.Missing is { } missing && missing != _gateways.Missing)
        {
            service.Runtime.Logger.BypassingGateways(config.Query.Name, place, missing.Datacenter);
        }
        else if (next.Missing is null && _gateways.Missing is not null)
        {
            service.Runtime.Logger.UsingGateways(config.Query.Name, place);
        }
    }

    private Proximity ProximityOf(CatalogInstance instance) =>
        config.Near is { } caller ? ZonePreference.Between(caller, instance.Locality) : Proximity.Elsewhere;

    private bool IsHealthy(CatalogInstance instance) => instance.Weight > 0 && (instance.IsPassing || !config.OnlyPassing);
}
