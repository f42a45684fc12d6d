using k8s.Models;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Controllers.Reconciliation;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Registrator.Sync.ToConsul;

/// <summary>Keeps the instances of the sync node in Consul's catalog equal to the Services of Kubernetes.</summary>
internal sealed partial class CatalogReconciler(SyncContext context) : ISyncDirection
{
    private readonly SyncSettings _settings = context.Settings;
    private readonly SyncLoop _loop = new(context, "to-consul", TimeSpan.FromMilliseconds(250));
    private readonly EventRecorder _events = new(context.Kube, context.Kube.FieldManager, context.Time, context.Logger);
    private HashSet<(string Uid, string Message)> _reported = [];

    /// <summary>The node's instances after the last reconcile, so that a change needs no read of them all. Null after a failure.</summary>
    private List<CatalogInstance>? _cached;
    private long _readAt;

    public Task RunAsync(CancellationToken stop)
    {
        Informer<V1Service> services = _loop.Watch(KubeResources.Services);
        Informer<V1EndpointSlice> slices = _loop.Watch(KubeResources.EndpointSlices);
        Informer<V1Node> nodes = _loop.Watch(KubeResources.Nodes);
        Informer<V1Ingress>? ingresses = _settings.SyncIngresses ? _loop.Watch(SyncResources.Ingresses) : null;
        Informer<ConsulCluster>? clusters =
            _settings.ConsulCluster.Length > 0 ? _loop.Watch(ConsulCluster.Resource, context.Kube.Namespace) : null;
        return _loop.RunAsync((consul, cancellation) => ReconcileAsync(consul, services.Objects.Values, State(), cancellation), stop);

        KubeState State() => new(slices.Objects.Values, nodes.Objects.Values, ingresses?.Objects.Values ?? [])
        {
            Mesh = clusters is null ? null : MeshOf(clusters),
        };
    }

    /// <summary>The node stays: another cluster may register on it at any moment.</summary>
    public async Task<bool> PurgeAsync(CancellationToken stop)
    {
        using var consul = new ReloadableClient(context.Consul, context.Time);
        return await ApplyAsync(consul, [], stop).ConfigureAwait(false);
    }

    /// <exception cref="IOException">The cluster cannot be decoded, so any name might be reserved.</exception>
    private MeshIdentities? MeshOf(Informer<ConsulCluster> clusters)
    {
        var key = new ObjectKey(context.Kube.Namespace, _settings.ConsulCluster);
        if (clusters.Objects.TryGetValue(key, out ConsulCluster? cluster))
        {
            return cluster.Spec.Mesh is { Enabled: true } ? MeshIdentities.Of(cluster) : null;
        }

        return clusters.Unreadable.ContainsKey(key) ? throw new IOException($"the ConsulCluster {key} cannot be read") : null;
    }

    private async Task<bool> ReconcileAsync(
        ReloadableClient consul, IEnumerable<V1Service> services, KubeState state, CancellationToken stop)
    {
        List<(V1Service Service, string Message)> warnings = [];
        List<CatalogInstance> desired = [];
        foreach (V1Service service in services)
        {
            desired.AddRange(new ServiceInstances(service, _settings, message => warnings.Add((service, message))).Translate(state));
        }

        bool isComplete = await ApplyAsync(consul, desired, stop).ConfigureAwait(false);
        foreach ((V1Service service, string message) in warnings.Where(one => !_reported.Contains((one.Service.Uid(), one.Message))))
        {
            await _events.RecordAsync(service, "InvalidServiceSync", message, isWarning: true, stop).ConfigureAwait(false);
        }

        _reported = [.. warnings.Select(one => (one.Service.Uid(), one.Message))];
        return isComplete;
    }

    private async Task<bool> ApplyAsync(ReloadableClient consul, List<CatalogInstance> desired, CancellationToken stop)
    {
        List<CatalogInstance>? observed = context.Time.GetElapsedTime(_readAt) < _settings.ResyncInterval ? _cached : null;
        _cached = null;
        observed ??= await ReadAsync(consul, stop).ConfigureAwait(false);

        var plan = CatalogPlan.For(desired, observed, _settings.Owner);
        plan.Conflicts.ForEach(id => LogConflict(context.Logger, id));
        bool isComplete = plan.Conflicts.Count == 0;
        isComplete &= await _loop.WriteAsync("register", plan.Register, instance => instance.Id, RegisterAsync, stop).ConfigureAwait(false);
        isComplete &= await _loop.WriteAsync("remove check", plan.RemoveChecks, id => id, RemoveCheckAsync, stop).ConfigureAwait(false);
        isComplete &= await _loop.WriteAsync("deregister", plan.Deregister, id => id, DeregisterAsync, stop).ConfigureAwait(false);
        _cached = isComplete ? [.. desired, .. observed.Where(instance => instance.Owner != _settings.Owner)] : null;
        return isComplete;

        Task RegisterAsync(CatalogInstance instance, CancellationToken cancellation) =>
            consul.SendAsync(CatalogApi.Register(instance.ToRegistration(_settings.NodeName)), cancellation);

        Task RemoveCheckAsync(string id, CancellationToken cancellation) =>
            consul.SendAsync(CatalogApi.Deregister(new CatalogDeregistration { Node = _settings.NodeName, CheckID = id }), cancellation);

        Task DeregisterAsync(string id, CancellationToken cancellation) =>
            consul.SendAsync(CatalogApi.Deregister(new CatalogDeregistration { Node = _settings.NodeName, ServiceID = id }), cancellation);
    }

    private async Task<List<CatalogInstance>> ReadAsync(ReloadableClient consul, CancellationToken stop)
    {
        _readAt = context.Time.GetTimestamp();
        CatalogNodeServices? node = await consul.SendAsync(CatalogApi.Node(_settings.NodeName), stop).ConfigureAwait(false);
        List<HealthCheck> checks = await consul.SendAsync(HealthApi.Node(_settings.NodeName), stop).ConfigureAwait(false);
        var passing = checks.ToDictionary(one => one.CheckID, one => (bool?)(one.Status == HealthCheck.Passing), StringComparer.Ordinal);
        if (passing.ContainsKey("serfHealth"))
        {
            throw new ConsulException(
                $"the node {_settings.NodeName} belongs to an agent, which would remove the synced instances: set -consul-node-name");
        }

        IEnumerable<NodeService> services = (node?.Services ?? []).Values;
        return [.. services.Select(one => new CatalogInstance(one, passing.GetValueOrDefault(CatalogInstance.CheckIdOf(one.ID))))];
    }

    [LoggerMessage(63, LogLevel.Warning, "to-consul: the instance {Id} has another owner and is left alone")]
    private static partial void LogConflict(ILogger logger, string id);
}
