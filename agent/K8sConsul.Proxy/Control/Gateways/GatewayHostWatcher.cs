using System.Collections.Immutable;
using System.Net;
using K8sConsul.Loops;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Gateways;
using K8sConsul.Proxy.Telemetry;

namespace K8sConsul.Proxy.Control;

/// <summary>
/// Replaces the host names of mesh gateways in each snapshot by all their addresses. The name of a load balancer often has several, which
/// change, and each must be balanced and ejected on its own.
/// </summary>
internal sealed class GatewayHostWatcher
{
    private readonly ProxyRuntime _runtime;
    private readonly Action<ProxySnapshot> _publish;
    private readonly HostResolver _hosts;
    private readonly LoopOwner _loops;

    // Guards the fields below, and keeps snapshots in order.
    private readonly Lock _lock = new();
    private ProxySnapshot? _snapshot;
    private string[] _failing = [];

    // The instances as they were last received, and as they were last published.
    private ImmutableDictionary<InstanceQuery, IReadOnlyList<CatalogInstance>> _received = [];
    private ImmutableDictionary<InstanceQuery, IReadOnlyList<CatalogInstance>> _published = [];

    /// <summary>The received lists that have host names.</summary>
    private ImmutableDictionary<InstanceQuery, IReadOnlyList<CatalogInstance>> _named = [];
    private ImmutableDictionary<string, Loaded<IPAddress[]>>? _addresses;

    /// <summary>The result of applying <see cref="_addresses"/> to <see cref="_named"/>.</summary>
    private ImmutableDictionary<InstanceQuery, IReadOnlyList<CatalogInstance>> _resolved = [];
    private ImmutableDictionary<InstanceQuery, NoInstanceReason> _unresolved = [];

    public GatewayHostWatcher(ProxyRuntime runtime, Action<ProxySnapshot> publish)
    {
        _runtime = runtime;
        _publish = publish;
        _hosts = new HostResolver(runtime, Publish);
        _loops = runtime.Loops;
    }

    public Task RunAsync(CancellationToken stop) => _loops.RunAsync(new Loop("mesh gateway host names", _hosts.RunAsync), stop);

    public void Update(ProxySnapshot snapshot)
    {
        lock (_lock)
        {
            _snapshot = snapshot;
            Publish();
        }
    }

    private static bool HasNamedGateway(IReadOnlyList<CatalogInstance> instances) =>
        instances is [{ IsGateway: true }, ..] && instances.Any(static gateway => gateway.Address.EndPoint is DnsEndPoint);

    private void Publish()
    {
        lock (_lock)
        {
            ProxySnapshot all = _snapshot!;
            HashSet<InstanceQuery> changed = all.ChangedSince(_received);
            _received = all.Instances;
            bool hasOtherNames = UpdateNamed(changed);
            if (hasOtherNames || !ReferenceEquals(_addresses, _hosts.Current))
            {
                Resolve(all);
                changed.UnionWith(_named.Keys);
            }

            var before = _published;
            foreach (InstanceQuery query in changed)
            {
                IReadOnlyList<CatalogInstance>? instances = (_named.ContainsKey(query) ? _resolved : _received).GetValueOrDefault(query);
                _published = instances is null ? _published.Remove(query) : _published.SetItem(query, instances);
            }

            _publish(all with
            {
                Instances = _published,
                Absences = all.Absences.SetItems(_unresolved),
                Changes = new InstanceChanges(before, _published, changed),
            });
            if (hasOtherNames)
            {
                _hosts.Follow([.. ResolvedInstances.HostsOf(all with { Instances = _named }).Take(HostResolver.HostsMax)]);
            }
        }
    }

    /// <returns>Whether a list with host names is new, different or gone.</returns>
    private bool UpdateNamed(HashSet<InstanceQuery> changed)
    {
        var before = _named;
        foreach (InstanceQuery query in changed)
        {
            _named = _received.TryGetValue(query, out IReadOnlyList<CatalogInstance>? instances) && HasNamedGateway(instances)
                ? _named.SetItem(query, instances)
                : _named.Remove(query);
        }

        return !ReferenceEquals(before, _named);
    }

    private void Resolve(ProxySnapshot all)
    {
        _addresses = _hosts.Current;
        LogNewFailures(_addresses);
        ProxySnapshot resolved = ResolvedInstances.Apply(all with { Instances = _named, Absences = [] }, _addresses);
        _resolved = resolved.Instances;
        _unresolved = resolved.Absences;
    }

    private void LogNewFailures(ImmutableDictionary<string, Loaded<IPAddress[]>> hosts)
    {
        string[] failing = [.. hosts.Where(static host => host.Value.Problem is not null).Select(static host => host.Key)];
        foreach (string host in failing.Except(_failing, StringComparer.Ordinal))
        {
            _runtime.Logger.GatewayUnresolved(host, hosts[host].Problem);
        }

        _failing = failing;
    }
}
