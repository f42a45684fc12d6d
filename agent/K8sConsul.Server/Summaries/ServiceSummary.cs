using K8sConsul.Mesh;
using K8sConsul.State;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Summaries;

/// <summary>A summary of a service's instances: one row in the service list of Consul's web UI.</summary>
/// <remarks>A response can hold thousands of summaries, so the lists that most services do not need are allocated on first use.</remarks>
internal sealed class ServiceSummary(string name)
{
    private const string ProxyKind = "connect-proxy";
    private const string SourceMeta = "external-source";

    private SortedSet<string>? _tags;
    private List<string>? _proxyFor;
    private List<string>? _externalSources;

    public string Name => name;

    /// <summary>The kind of the last instance that was added.</summary>
    public string Kind { get; private set; } = string.Empty;

    /// <summary>The tags of all instances, without duplicates, in ordinal order.</summary>
    public IReadOnlyList<string> Tags() => _tags is null ? [] : [.. _tags];

    /// <summary>The node of each instance. A node with two instances is listed twice.</summary>
    public List<string> Nodes { get; } = [];

    /// <summary>
    /// The services that the instances are proxies for. Like <see cref="ExternalSources"/>, it is in the order of the instances.
    /// </summary>
    public IReadOnlyList<string> ProxyFor() => WithoutDuplicates(_proxyFor);

    public IReadOnlyList<string> ExternalSources() => WithoutDuplicates(_externalSources);

    /// <summary>
    /// The number of passing checks. A node's checks count once for each instance on the node. The checks of sidecars count too.
    /// </summary>
    public int Passing { get; private set; }

    public int Warning { get; private set; }

    public int Critical { get; private set; }

    public bool IsConnectNative { get; private set; }

    public bool HasProxy { get; private set; }

    /// <summary>Whether the service has sidecars and all of them are transparent proxies.</summary>
    public bool HasTransparentProxy { get; private set; }

    /// <summary>Whether a terminating gateway represents the service.</summary>
    public bool HasGateway { get; private set; }

    /// <summary>For a gateway, the number of services that it serves.</summary>
    public int LinkedServiceCount { get; private set; }

    /// <summary>A sort key that puts services with critical checks first, then those with warnings.</summary>
    public int HealthRank => Critical > 0 ? 0 : Warning > 0 ? 1 : 2;

    /// <summary>Returns one summary for each service name, in ordinal order.</summary>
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

            service.Add(instance.Service, instance.Node);
            service.Count(instance.Checks);
            if (instance.Service is { Kind: ProxyKind, Proxy: not null })
            {
                sidecars.Add(instance);
            }
        }

        IConfigEntries entries = state.ConfigEntryView();
        foreach (HealthRecord sidecar in sidecars)
        {
            ServiceSummary? service = services.GetValueOrDefault(sidecar.Service.Proxy!.DestinationServiceName);
            service?.AddSidecar(sidecar.Service.Proxy, entries);
            service?.Count(sidecar.Checks.Where(static check => check.ServiceId.Length > 0));
        }

        AddGateways(services, state);
        ServiceSummary[] sorted = [.. services.Values];
        Array.Sort(sorted, static (left, right) => string.CompareOrdinal(left.Name, right.Name));
        return sorted;
    }

    /// <summary>Returns the summaries of these services, in the same order. The numbers of checks are the state's totals.</summary>
    public static IReadOnlyList<ServiceSummary> OfAllInstances(IEnumerable<string> names, StateSnapshot state)
    {
        ServiceSummary[] services = [.. names.Select(name => OfAllInstances(name, state))];
        AddGateways(services.ToDictionary(static service => service.Name, StringComparer.Ordinal), state);
        return services;
    }

    private static ServiceSummary OfAllInstances(string name, StateSnapshot state)
    {
        var service = new ServiceSummary(name)
        {
            Passing = state.CheckCount(name, CheckStatus.Passing),
            Warning = state.CheckCount(name, CheckStatus.Warning),
            Critical = state.CheckCount(name, CheckStatus.Critical),
        };

        // The catalog's lookups ignore case, and summaries do not.
        foreach (ServiceRecord instance in state.ServiceInstances(name).Services)
        {
            if (instance.Service == name)
            {
                service.Add(instance, state.Node(instance.Node)!);
            }
        }

        IConfigEntries entries = state.ConfigEntryView();
        foreach (ServiceRecord instance in state.MeshInstances(name))
        {
            if (instance is { Kind: ProxyKind, Proxy: { } proxy } && proxy.DestinationServiceName == name)
            {
                service.AddSidecar(proxy, entries);
            }
        }

        return service;
    }

    private static void AddGateways(Dictionary<string, ServiceSummary> services, StateSnapshot state)
    {
        IConfigEntries entries = state.ConfigEntryView();
        string[] kinds = [ConfigEntryKinds.ApiGateway, ConfigEntryKinds.IngressGateway, ConfigEntryKinds.TerminatingGateway];
        foreach (ConfigEntry gateway in kinds.SelectMany(entries.OfKind))
        {
            if (services.TryGetValue(gateway.Name, out ServiceSummary? own))
            {
                own.LinkedServiceCount = ServicesOf(gateway, state).Distinct(StringComparer.Ordinal).Count();
            }

            if (gateway is TerminatingGatewayEntry terminating)
            {
                MarkLinked(services, terminating, state);
            }
        }
    }

    /// <summary>Goes through the summaries or through the gateway's links, whichever are fewer.</summary>
    private static void MarkLinked(Dictionary<string, ServiceSummary> services, TerminatingGatewayEntry gateway, StateSnapshot state)
    {
        IEnumerable<string> linked = services.Count < gateway.Services.Count && !GatewayIndex.HasLink(gateway, MeshNames.Wildcard)
            ? services.Keys.Where(name => GatewayIndex.FindLink(gateway, name)?.Name == name)
            : state.TerminatingLinks(gateway.Name).Links.Select(static link => link.Service);
        foreach (string service in linked)
        {
            services.GetValueOrDefault(service)?.HasGateway = true;
        }
    }

    private static IEnumerable<string> ServicesOf(ConfigEntry gateway, StateSnapshot state) =>
        state.GatewayServices(gateway.Name).Services.Select(static link => link.Service);

    private void AddSidecar(ProxyRecord proxy, IConfigEntries entries)
    {
        HasTransparentProxy = (HasTransparentProxy || !HasProxy) && ServiceTopology.IsTransparent(name, proxy.Mode, entries);
        HasProxy = true;
    }

    private void Add(ServiceRecord service, NodeRecord node)
    {
        Kind = service.Kind;
        Nodes.Add(node.Node);
        foreach (string tag in service.Tags)
        {
            _tags ??= new(StringComparer.Ordinal);
            _tags.Add(tag);
        }

        if (string.Equals(service.Kind, ProxyKind, StringComparison.Ordinal) && service.Proxy is { } proxy)
        {
            Append(ref _proxyFor, proxy.DestinationServiceName);
        }

        if (service.Meta?[SourceMeta] is { } source)
        {
            Append(ref _externalSources, source);
        }

        IsConnectNative |= service.ConnectNative;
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

    /// <summary>Skips only a repetition of the last text, which is the usual duplicate. A search would take quadratic time.</summary>
    private static void Append(ref List<string>? texts, string text)
    {
        texts ??= [];
        if (texts.Count == 0 || texts[^1] != text)
        {
            texts.Add(text);
        }
    }

    private static IReadOnlyList<string> WithoutDuplicates(IReadOnlyList<string>? texts) =>
        texts is { Count: > 1 } ? [.. texts.Distinct(StringComparer.Ordinal)] : texts ?? [];
}
