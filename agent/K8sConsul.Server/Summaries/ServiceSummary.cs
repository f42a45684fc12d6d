using K8sConsul.Api.Filtering;
using K8sConsul.Mesh;
using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Summaries;

/// <summary>A service's instances in one line, as Consul's page lists them.</summary>
/// <remarks>There are thousands in an answer: what most services lack costs no object.</remarks>
internal sealed class ServiceSummary(string name)
{
    private const string ProxyKind = "connect-proxy";
    private const string SourceMeta = "external-source";

    private List<string>? _proxyFor;
    private List<string>? _externalSources;

    public string Name => name;

    /// <summary>That of the last instance.</summary>
    public string Kind { get; private set; } = string.Empty;

    /// <summary>In the order of their bytes.</summary>
    public List<string> Tags { get; } = [];

    /// <summary>The node of each instance, so that one with two instances stands here twice.</summary>
    public List<string> Nodes { get; } = [];

    /// <summary>In the order of the instances, as <see cref="ExternalSources"/>.</summary>
    public IReadOnlyList<string> ProxyFor => _proxyFor ?? [];

    public IReadOnlyList<string> ExternalSources => _externalSources ?? [];

    /// <summary>Checks of a node count once for each instance on it. Those of the sidecars count too.</summary>
    public int Passing { get; private set; }

    public int Warning { get; private set; }

    public int Critical { get; private set; }

    public bool IsConnectNative { get; private set; }

    public bool HasProxy { get; private set; }

    /// <summary>All its sidecars are transparent.</summary>
    public bool HasTransparentProxy { get; private set; }

    /// <summary>A terminating gateway represents it.</summary>
    public bool HasGateway { get; private set; }

    /// <summary>Of a gateway: how many services it serves.</summary>
    public int LinkedServiceCount { get; private set; }

    /// <summary>0 for what needs somebody at once.</summary>
    public int Urgency => Critical > 0 ? 0 : Warning > 0 ? 1 : 2;

    /// <summary>One for each name, in the order of their bytes.</summary>
    public static IReadOnlyList<ServiceSummary> Of(IEnumerable<HealthRecord> instances, StateSnapshot state)
    {
        var sidecars = new List<HealthRecord>();
        var services = new Dictionary<string, ServiceSummary>(StringComparer.Ordinal);
        foreach (HealthRecord instance in instances)
        {
            string name = instance.Service.Service;
            if (!services.TryGetValue(name, out ServiceSummary? service))
            {
                services.Add(name, service = new ServiceSummary(name));
            }

            service.Add(instance);
            if (instance.Service is { Kind: ProxyKind, Proxy: not null })
            {
                sidecars.Add(instance);
            }
        }

        IConfigEntries entries = state.ConfigEntryView();
        foreach (HealthRecord sidecar in sidecars)
        {
            services.GetValueOrDefault(sidecar.Service.Proxy!.DestinationServiceName)?.AddSidecar(sidecar, entries);
        }

        AddGateways(services, state);
        ServiceSummary[] sorted = [.. services.Values];
        Array.Sort(sorted, static (left, right) => string.CompareOrdinal(left.Name, right.Name));
        return sorted;
    }

    private static void AddGateways(Dictionary<string, ServiceSummary> services, StateSnapshot state)
    {
        IConfigEntries entries = state.ConfigEntryView();
        IEnumerable<ConfigEntry> ingresses = entries.OfKind(ConfigEntryKinds.IngressGateway);
        foreach (ConfigEntry gateway in ingresses.Concat(entries.OfKind(ConfigEntryKinds.TerminatingGateway)))
        {
            var linked = state.GatewayServices(gateway.Name).Services.Select(static link => link.Service).ToHashSet(StringComparer.Ordinal);
            services.GetValueOrDefault(gateway.Name)?.LinkedServiceCount = linked.Count;
            foreach (string service in gateway is TerminatingGatewayEntry ? linked : [])
            {
                services.GetValueOrDefault(service)?.HasGateway = true;
            }
        }
    }

    private void AddSidecar(HealthRecord sidecar, IConfigEntries entries)
    {
        HasTransparentProxy = (HasTransparentProxy || !HasProxy) && ServiceTopology.IsTransparent(sidecar.Service.Proxy!, entries);
        HasProxy = true;
        Count(sidecar.Checks.Where(static check => check.ServiceId.Length > 0));
    }

    private void Add(HealthRecord instance)
    {
        ServiceRecord service = instance.Service;
        Kind = service.Kind;
        Nodes.Add(instance.Node.Node);
        foreach (string tag in service.Tags)
        {
            int at = Tags.BinarySearch(tag, StringComparer.Ordinal);
            if (at < 0)
            {
                Tags.Insert(~at, tag);
            }
        }

        if (string.Equals(service.Kind, ProxyKind, StringComparison.Ordinal) && service.Proxy is { } proxy)
        {
            AddOnce(ref _proxyFor, proxy.DestinationServiceName);
        }

        if (service.Meta?[SourceMeta] is { } source)
        {
            AddOnce(ref _externalSources, source);
        }

        IsConnectNative |= service.ConnectNative;
        Count(instance.Checks);
    }

    private void Count(IEnumerable<CheckRecord> checks)
    {
        foreach (CheckRecord check in checks)
        {
            switch (check.Status)
            {
                case CheckStatus.Passing:
                    Passing++;
                    break;
                case CheckStatus.Warning:
                    Warning++;
                    break;
                case CheckStatus.Critical:
                    Critical++;
                    break;
            }
        }
    }

    private static void AddOnce(ref List<string>? texts, string text)
    {
        texts ??= [];
        if (!texts.Contains(text, StringComparer.Ordinal))
        {
            texts.Add(text);
        }
    }
}
