using System.Globalization;
using System.Text;
using K8sConsul.Go;
using K8sConsul.Mesh;

namespace K8sConsul.State.Records;

/// <summary>
/// What services, their proxies and checks must keep to, wherever they are defined: in a file, at the agent's API or in the catalog.
/// Texts and order are Consul's. Each rule returns its first violation, or null.
/// </summary>
public static class ServiceRules
{
    private const int MetaPairsMax = 64;
    private const int MetaKeyBytesMax = 128;
    private const int MetaValueBytesMax = 512;
    private const int PortsMax = 1024;
    private const int WeightMax = 65535;
    private const string ReservedPrefix = "consul-";
    private const string InvalidCheck = "Invalid check: ";

    /// <summary>The key with the reserved prefix that mesh gateways carry.</summary>
    private const string WanFederation = "consul-wan-federation";

    /// <summary>All rules of a service and its checks, in the order of the agent's API.</summary>
    /// <param name="checkError">If the result is that a check cannot run: the reason alone. Otherwise null.</param>
    public static string? Service(ServiceRecord service, bool hasSidecar, IEnumerable<CheckRecord> checks, out string? checkError)
    {
        checkError = null;
        string? wrong = service.Service.Length == 0 ? "Missing service name"
            : Address(service.Address) is { } address ? address
            : Weights(service.Weights) is { } weights ? $"Invalid Weights: {weights}"
            : Meta(service.Meta ?? StringMap.Empty, service.Kind) is { } meta ? $"Invalid Service Meta: {meta}"
            : Ports(service) ?? Kind(service.WithDefaultPort(), hasSidecar);
        if (wrong is not null)
        {
            return wrong;
        }

        foreach (CheckRecord check in checks)
        {
            checkError = Run(check.Definition);
            if (checkError is not null)
            {
                return InvalidCheck + checkError;
            }

            if (!HasKnownStatus(check))
            {
                return "Status for checks must 'passing', 'warning', 'critical'";
            }
        }

        return null;
    }

    /// <summary>All rules of a check that is registered by itself.</summary>
    public static string? Check(CheckRecord check) =>
        check.Name.Length == 0 ? "Missing check name"
        : !HasKnownStatus(check) ? "Bad check status"
        : Run(check.Definition) is { } invalid ? InvalidCheck + invalid
        : null;

    /// <summary>Whether an agent can run the check.</summary>
    public static string? Run(CheckDefinitionRecord? check)
    {
        check ??= CheckDefinitionRecord.Empty;
        bool needsInterval = check.IsScript || check.Http.Length > 0 || check.Tcp.Length > 0 || check.Grpc.Length > 0 || check.Udp.Length > 0
            || check.H2Ping.Length > 0 || check.OsService.Length > 0;
        bool hasInterval = check.Interval > TimeSpan.Zero;
        bool hasTtl = check.Ttl > TimeSpan.Zero;
        return hasInterval && hasTtl ? "Interval and TTL cannot both be specified"
            : needsInterval && !hasInterval ? "Interval must be > 0 for Script, HTTP, or TCP checks"
            : needsInterval && check.IsAlias ? "Interval cannot be set for Alias checks"
            : check.IsAlias && hasTtl ? "TTL must be not be set for Alias checks"
            : !needsInterval && !check.IsAlias && !hasTtl ? "TTL must be > 0 for TTL checks"
            : check.OutputMaxSize < 0 ? "MaxOutputMaxSize must be positive"
            : check.FailuresBeforeWarning > check.FailuresBeforeCritical ? "FailuresBeforeWarning can't be higher than FailuresBeforeCritical"
            : null;
    }

    /// <summary>A service cannot be reached at "every address".</summary>
    public static string? Address(string address) => address is "0.0.0.0" or "::" or "[::]" ? "Invalid service address" : null;

    /// <param name="mayRepeatDefault">The catalog takes a service back as it shows it, with the default port in <c>Port</c>.</param>
    public static string? Ports(ServiceRecord service, bool mayRepeatDefault = false)
    {
        IReadOnlyList<NamedPort> ports = service.Ports;
        string? wrong = ports.Count == 0 ? null
            : ports.Count > PortsMax ? $"a service cannot have more than {PortsMax} ports"
            : ports.Any(static p => string.IsNullOrWhiteSpace(p.Name)) ? "every port must have a name"
            : ports.Any(static p => p.Port is < 1 or > ushort.MaxValue) ? "every port must be between 1 and 65535"
            : ports.DistinctBy(static p => p.Name, StringComparer.OrdinalIgnoreCase).ToList().Count < ports.Count ? "names must be unique"
            : ports.Where(static p => p.Default).ToList() is not [{ Port: var main }] ? "exactly one port must be the default"
            : service.Port != 0 && !(mayRepeatDefault && service.Port == main) ? "Port and Ports cannot both be specified"
            : null;
        return wrong is null ? null : "Invalid Ports: " + wrong;
    }

    public static string? Weights(ServiceWeights weights) =>
        weights.Passing < 1 ? "Passing must be greater than 0"
        : weights.Warning < 0 ? "Warning must be greater or equal than 0"
        : weights.Passing > WeightMax || weights.Warning > WeightMax ? $"DNS Weight must be between 0 and {WeightMax}"
        : null;

    /// <summary>Nodes keep to this too, as if they were services without a kind.</summary>
    /// <param name="meta">Names and values.</param>
    /// <param name="kind">Of the service.</param>
    /// <param name="mayBeReserved">Whether keys may be Consul's own, as in a filter they may.</param>
    public static string? Meta(IReadOnlyCollection<KeyValuePair<string, string>> meta, string kind = "", bool mayBeReserved = false)
    {
        if (meta.Count > MetaPairsMax)
        {
            // The text speaks of nodes for services as well.
            return $"Node metadata cannot contain more than {MetaPairsMax} key/value pairs";
        }

        foreach ((string key, string value) in meta)
        {
            if (MetaPair(key, value, kind, mayBeReserved) is { } reason)
            {
                return $"Couldn't load metadata pair ('{key}', '{value}'): {reason}";
            }
        }

        return null;
    }

    /// <summary>What proxies and gateways must have or lack; several violations are one text, as in Go's multierror.</summary>
    /// <param name="service">Other kinds have no rules.</param>
    /// <param name="hasSidecar">The definition asks for a proxy of its own.</param>
    public static string? Kind(ServiceRecord service, bool hasSidecar = false)
    {
        var errors = new List<string>();
        switch (service.Kind)
        {
            case "connect-proxy":
                ConnectProxy(service, service.Proxy ?? new ProxyRecord(), errors);
                break;
            case "mesh-gateway" or "terminating-gateway" or "ingress-gateway":
                Gateway(service, service.Proxy ?? new ProxyRecord(), hasSidecar, errors);
                break;
        }

        return errors.Count > 0 ? GoMultiError.Text(errors) : null;
    }

    /// <summary>A definition may leave out the status that the check begins with.</summary>
    private static bool HasKnownStatus(CheckRecord check) => check.Status.Length == 0 || CheckStatus.IsKnown(check.Status);

    private static string? MetaPair(string key, string value, string kind, bool mayBeReserved) =>
        key.Length == 0 ? "Key cannot be blank"
        : !key.All(static c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_') ? "Key contains invalid characters"
        : key.Length > MetaKeyBytesMax ? $"Key is too long (limit: {MetaKeyBytesMax} characters)"
        : !mayBeReserved && key.StartsWith(ReservedPrefix, StringComparison.Ordinal) && !(kind == "mesh-gateway" && key == WanFederation)
            ? $"Key prefix '{ReservedPrefix}' is reserved for internal use"
        : Encoding.UTF8.GetByteCount(value) > MetaValueBytesMax ? $"Value is too long (limit: {MetaValueBytesMax} characters)"
        : null;

    private static void ConnectProxy(ServiceRecord service, ProxyRecord proxy, List<string> errors)
    {
        if (string.IsNullOrWhiteSpace(proxy.DestinationServiceName))
        {
            errors.Add("Proxy.DestinationServiceName must be non-empty for Connect proxy services");
        }

        if (service.Port == 0 && service.SocketPath.Length == 0)
        {
            errors.Add("Port must be set for a Connect proxy");
        }

        if (service.ConnectNative)
        {
            errors.Add("A Proxy cannot also be Connect Native, only typical services");
        }

        if (proxy.Mode.Length > 0 && !ProxyModes.All.Contains(proxy.Mode))
        {
            errors.Add($"Invalid Proxy Mode: {GoText.Quote(proxy.Mode)}");
        }

        if (proxy.TransparentProxy is { OutboundListenerPort: < 0 or > ushort.MaxValue })
        {
            errors.Add("Proxy.TransparentProxy.OutboundListenerPort must be between 0 and 65535");
        }

        // Only writes of config entries check that the mesh allows the permissive mode.
        if (proxy.MutualTlsMode is not ("" or "strict"))
        {
            errors.Add("Proxy.MutualTLSMode must be empty or \"strict\"; set other modes in service-defaults or proxy-defaults");
        }

        var destinations = new HashSet<(string Type, string Name, string Namespace, string Datacenter, string Peer)>();
        var listeners = new HashSet<string>(StringComparer.Ordinal);
        foreach (UpstreamRecord upstream in proxy.Upstreams)
        {
            if ((Upstream(upstream) ?? Repeated(upstream, destinations, listeners)) is { } wrong)
            {
                errors.Add(wrong);
            }
        }

        ExposedPaths(proxy.Expose.Paths, errors);
    }

    private static string? Upstream(UpstreamRecord upstream) =>
        upstream.DestinationType.Length > 0 && !UpstreamDestinationTypes.All.Contains(upstream.DestinationType)
            ? $"unknown upstream destination type: {GoText.Quote(upstream.DestinationType)}"
        : upstream.DestinationName.Length == 0 ? "upstream destination name cannot be empty"
        : upstream.LocalBindSocketPath.Length > 0 && (upstream.LocalBindPort != 0 || upstream.LocalBindAddress.Length > 0)
            ? "only one of upstream local bind port or local socket path can be defined"
        : upstream is { LocalBindPort: 0, LocalBindSocketPath: "" } ? "upstream local bind port cannot be zero"
        : upstream is { DestinationPeer.Length: > 0, Datacenter.Length: > 0 } ? "upstream cannot have both a peer and a datacenter"
        : upstream is { DestinationPeer.Length: > 0, DestinationType: "prepared_query" } ? "upstream in a peer cannot be a prepared query"
        : null;

    private static string? Repeated(
        UpstreamRecord upstream,
        HashSet<(string Type, string Name, string Namespace, string Datacenter, string Peer)> destinations,
        HashSet<string> listeners)
    {
        if (!destinations.Add((
            upstream.DestinationType,
            upstream.DestinationName,
            upstream.DestinationNamespace,
            upstream.Datacenter,
            upstream.DestinationPeer)))
        {
            return $"upstreams cannot contain duplicates of [type={GoText.Quote(upstream.DestinationType)}, "
                + $"name={GoText.Quote(upstream.DestinationName)}, namespace={GoText.Quote(upstream.DestinationNamespace)}, "
                + $"datacenter={GoText.Quote(upstream.Datacenter)}]";
        }

        string host = upstream.LocalBindAddress.Length == 0 ? "127.0.0.1" : upstream.LocalBindAddress;
        string listener = upstream.LocalBindSocketPath.Length > 0 ? upstream.LocalBindSocketPath : string.Create(
            CultureInfo.InvariantCulture, $"{(host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host)}:{upstream.LocalBindPort}");
        return listeners.Add(listener)
            ? null
            : $"upstreams cannot contain duplicates by local bind address and port; {GoText.Quote(listener)} is specified twice";
    }

    private static void ExposedPaths(IReadOnlyList<ExposePathRecord> exposed, List<string> errors)
    {
        var paths = new HashSet<string>(StringComparer.Ordinal);
        var ports = new HashSet<int>();
        foreach (ExposePathRecord path in exposed)
        {
            if (path.Path.Length == 0)
            {
                errors.Add("expose.paths: empty path exposed");
            }

            if (!paths.Add(path.Path))
            {
                errors.Add("expose.paths: duplicate paths exposed");
            }

            if (!ports.Add(path.ListenerPort))
            {
                errors.Add("expose.paths: duplicate listener ports exposed");
            }

            if (path.ListenerPort is <= 0 or > ushort.MaxValue)
            {
                errors.Add(string.Create(CultureInfo.InvariantCulture, $"expose.paths: invalid listener port: {path.ListenerPort}"));
            }

            string protocol = path.Protocol.ToLowerInvariant();
            if (protocol.Length > 0 && !ExposeProtocols.All.Contains(protocol))
            {
                errors.Add($"protocol '{protocol}' not supported for path: {path.Path}, must be in: [http http2]");
            }
        }
    }

    private static void Gateway(ServiceRecord service, ProxyRecord proxy, bool hasSidecar, List<string> errors)
    {
        // An ingress gateway's listeners have their own ports.
        if (service.Port == 0 && service.Kind != "ingress-gateway")
        {
            errors.Add($"Port must be non-zero for a {service.Kind}");
        }

        if (hasSidecar)
        {
            errors.Add($"A {service.Kind} cannot have a sidecar service defined");
        }

        Refuse(proxy.DestinationServiceName.Length > 0, "DestinationServiceName");
        Refuse(proxy.DestinationServiceId.Length > 0, "DestinationServiceID");
        Refuse(proxy.LocalServiceAddress.Length > 0, "LocalServiceAddress");
        Refuse(proxy.LocalServicePort != 0, "LocalServicePort");
        Refuse(proxy.Upstreams.Count > 0, "Upstreams");

        void Refuse(bool given, string name)
        {
            if (given)
            {
                errors.Add($"The Proxy.{name} configuration is invalid for a {service.Kind}");
            }
        }
    }
}
