using System.Net;
using System.Net.Sockets;
using k8s.Models;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;
using K8sConsul.Registrator.Pods;

namespace K8sConsul.Registrator.Sync.ToKubernetes;

/// <summary>The Kubernetes objects that represent one Consul service. Pure.</summary>
internal sealed record ServiceObjects(V1Service Service, IReadOnlyList<V1EndpointSlice> Slices)
{
    private const int EndpointsPerSliceMax = 100;
    private const int LabelLengthMax = 63;
    private const string PortName = "default";

    /// <summary>The services to sync, in lower case: neither DNS nor the catalog's lookups distinguish case.</summary>
    /// <param name="catalog">Names with their tags.</param>
    public static List<string> Select(Dictionary<string, List<string>> catalog, SyncSettings settings, Action<string> warn)
    {
        List<string> names = [];
        foreach (IGrouping<string, List<string>?> service in
            catalog.GroupBy(pair => pair.Key.ToLowerInvariant(), pair => (List<string>?)pair.Value, StringComparer.Ordinal))
        {
            if (service.Key == SyncSettings.ServersService || service.Any(tags => tags?.Contains(settings.Tag) == true))
            {
                continue;
            }

            if (IsServiceName(settings.KubePrefix + service.Key) && !service.Key.StartsWith('-'))
            {
                names.Add(service.Key);
            }
            else
            {
                warn($"{settings.KubePrefix}{service.Key} is not a valid name of a Kubernetes Service, and is not synced");
            }
        }

        return names;
    }

    /// <summary>An RFC 1035 label.</summary>
    public static bool IsServiceName(string name) =>
        name is [>= 'a' and <= 'z', ..] and [.., not '-'] and { Length: <= LabelLengthMax }
        && name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '-');

    public static ServiceObjects ExternalName(string name, SyncSettings settings) => new(
        NewService(name, new V1ServiceSpec { Type = "ExternalName", ExternalName = $"{name}.service.{settings.Domain}" }, settings), []);

    public static ServiceObjects Headless(string name, IEnumerable<ServiceEntry> instances, SyncSettings settings, Action<string> warn)
    {
        List<Backend> backends = [];
        foreach (ServiceEntry instance in instances)
        {
            string text = instance.Service.Address.Length > 0 ? instance.Service.Address : instance.Node.Address;
            if (GoIp.TryParseHost(text, out IPAddress? address) && IsRoutable(address) && instance.Service.Port is >= 0 and <= 65535)
            {
                // As in Consul's DNS, an instance with a warning still gets requests.
                bool isReady = !instance.Checks.Exists(check => check.Status == HealthCheck.Critical);
                string family = address.AddressFamily == AddressFamily.InterNetwork ? "IPv4" : "IPv6";
                backends.Add(new Backend(family, address.ToString(), instance.Service.Port, isReady));
            }
            else
            {
                warn($"an instance of {name} is left out: an EndpointSlice cannot hold {text}, port {instance.Service.Port}");
            }
        }

        int? port = backends.Where(backend => backend.Port > 0).Min(backend => (int?)backend.Port);
        List<V1ServicePort> ports = port is null ? [] : [new V1ServicePort { Name = PortName, Port = port.Value, Protocol = "TCP" }];
        V1Service service = NewService(name, new V1ServiceSpec { Type = "ClusterIP", ClusterIP = "None", Ports = ports }, settings);

        // All endpoints of a slice share one address family and one port.
        IEnumerable<V1EndpointSlice> slices = backends
            .OrderBy(backend => backend.Address, StringComparer.Ordinal).ThenByDescending(backend => backend.IsReady)
            .DistinctBy(backend => (backend.Address, backend.Port))
            .GroupBy(backend => (backend.Family, backend.Port))
            .SelectMany(group => group.Chunk(EndpointsPerSliceMax).Select((some, index) => NewSlice(service, some, index, settings)));
        return new ServiceObjects(service, [.. slices]);
    }

    /// <summary>The API server refuses a whole slice for one unspecified, loopback or link-local address.</summary>
    private static bool IsRoutable(IPAddress address) => address.AddressFamily == AddressFamily.InterNetwork
        ? address.GetAddressBytes() is not ([0 or 127 or >= 224, ..] or [169, 254, ..])
        : address is { IsIPv6LinkLocal: false, IsIPv6Multicast: false, IsIPv4MappedToIPv6: false, ScopeId: 0 }
            && !IPAddress.IsLoopback(address) && !address.Equals(IPAddress.IPv6Any);

    private static V1Service NewService(string name, V1ServiceSpec spec, SyncSettings settings)
    {
        V1ObjectMeta metadata = Metadata(settings.KubePrefix + name, settings);
        metadata.Labels["consul"] = "true";
        metadata.Annotations = new Dictionary<string, string>(StringComparer.Ordinal) { [Annotations.Hashicorp.ServiceSync] = "false" };
        return new V1Service { Metadata = metadata, Spec = spec };
    }

    private static V1EndpointSlice NewSlice(V1Service service, Backend[] backends, int index, SyncSettings settings)
    {
        (string family, _, int port, _) = backends[0];
        V1ObjectMeta metadata = Metadata($"{service.Name()}-{family.ToLowerInvariant()}-{port}-{index}", settings);
        metadata.Labels[SyncResources.ServiceNameLabel] = service.Name();
        metadata.Labels["endpointslice.kubernetes.io/managed-by"] = "sync.k8sconsul.io";
        return new V1EndpointSlice
        {
            Metadata = metadata,
            AddressType = family,
            Ports = port == 0 ? [] : [new Discoveryv1EndpointPort { Name = PortName, Port = port, Protocol = "TCP" }],
            Endpoints =
                [.. backends.Select(one => new V1Endpoint { Addresses = [one.Address], Conditions = new() { Ready = one.IsReady } })],
        };
    }

    private static V1ObjectMeta Metadata(string name, SyncSettings settings) => new()
    {
        Name = name,
        NamespaceProperty = settings.WriteNamespace,
        Labels = new Dictionary<string, string>(StringComparer.Ordinal) { [SyncResources.OwnerLabel] = settings.Owner },
    };

    private sealed record Backend(string Family, string Address, int Port, bool IsReady);
}
