using System.Text.Json;
using k8s.Models;

namespace K8sConsul.Entities.Injection;

/// <param name="Port">The application's; 0 for a pod that only makes requests.</param>
/// <param name="ProxyPort">Where the proxy accepts connections for it.</param>
public sealed record MeshService(string Name, int Port, int ProxyPort);

/// <param name="Port">Where the proxy listens on loopback.</param>
public sealed record MeshUpstream(string Name, int Port, string? Datacenter = null, bool IsQuery = false, string? Peer = null);

/// <summary>What a pod is in the mesh. The webhook reads it to inject the proxy, and the registrator to register it. Pure.</summary>
/// <param name="GatewayKind">One of <see cref="GatewayKinds"/>; null for a pod with a sidecar.</param>
public sealed record MeshPod(
    IReadOnlyList<MeshService> Services, IReadOnlyList<MeshUpstream> Upstreams, Dictionary<string, JsonElement>? Config, string? GatewayKind)
{
    public const string ProxyContainer = "consul-dataplane";
    public const int PublicPort = 20000;
    public const int AdminPort = 20600;

    /// <summary>Where a mesh or terminating gateway listens by default.</summary>
    public const int GatewayPort = 8443;

    /// <summary>A variable of the proxy's container. The webhook of 2.0 did not set it.</summary>
    public const string PodIpVariable = "K8SCONSUL_POD_IP";

    /// <summary>The webhook records its decisions in these annotations.</summary>
    public const string ServiceAnnotation = "connect-service";
    public const string PortAnnotation = "connect-service-port";
    public const string TransparentAnnotation = "transparent-proxy-status";

    private const string UpstreamsAnnotation = "connect-service-upstreams";
    private const int ServicesMax = 32;

    public bool IsGateway => GatewayKind is not null;

    /// <returns>NAMESPACE/NAME of the ConsulCluster whose proxy the pod has, or null.</returns>
    public static string? ClusterOf(V1Pod pod) =>
        pod.GetAnnotation(MeshAnnotations.Status) == MeshAnnotations.Injected && ContainersOf(pod).Any(it => it.Name == ProxyContainer)
            ? pod.GetAnnotation(MeshAnnotations.Cluster)
            : null;

    public static IEnumerable<V1Container> ContainersOf(V1Pod pod) => pod.Spec.Containers.Concat(pod.Spec.InitContainers ?? []);

    public static IEnumerable<V1ContainerPort> TcpPortsOf(V1Pod pod) =>
        ContainersOf(pod).Where(container => container.Name != ProxyContainer)
            .SelectMany(container => container.Ports ?? []).Where(port => port.Protocol is null or "TCP");

    public static string AccountOf(V1Pod pod) =>
        string.IsNullOrEmpty(pod.Spec.ServiceAccountName) ? MeshIdentities.DefaultAccount : pod.Spec.ServiceAccountName;

    /// <exception cref="InjectionException">An annotation is invalid, or names a service that the pod's account cannot be.</exception>
    public static MeshPod Read(V1Pod pod, MeshAnnotations annotations, MeshIdentities identities)
    {
        string? kind = annotations.Text(GatewayAnnotations.Kind);
        string[] names = annotations.List(ServiceAnnotation) is [_, ..] listed ? listed : [NameOf(pod, annotations, identities)];
        if (names.Length > (kind is null ? ServicesMax : 1) || names.Distinct(StringComparer.Ordinal).Count() < names.Length)
        {
            throw MeshAnnotations.Invalid(ServiceAnnotation, $"a gateway has one name, and another pod up to {ServicesMax} different ones");
        }

        if (names.Select(name => identities.WhyDenied(pod.Namespace(), AccountOf(pod), name)).OfType<string>().FirstOrDefault() is { } why)
        {
            throw new InjectionException(why);
        }

        if (kind is not null)
        {
            return ReadGateway(pod, annotations, identities, kind, names[0]);
        }

        MeshUpstream[] upstreams = [.. annotations.List(UpstreamsAnnotation).Select(text => UpstreamOf(text, annotations))];
        if (upstreams.CountBy(upstream => upstream with { Port = 0 }).FirstOrDefault(group => group.Value > 1).Key is { } repeated)
        {
            throw MeshAnnotations.Invalid(UpstreamsAnnotation, $"{repeated.Name} is listed twice");
        }

        // A port that an upstream refers to by name is not the application's.
        string[] upstreamParts = [.. annotations.List(UpstreamsAnnotation).SelectMany(text => text.Split(':').Skip(1))];
        int[] ports = annotations.Ports(PortAnnotation) is [_, ..] given
            ? given
            : [TcpPortsOf(pod).FirstOrDefault(port => !upstreamParts.Contains(port.Name))?.ContainerPort ?? 0];
        if (ports.Length != names.Length)
        {
            throw MeshAnnotations.Invalid(PortAnnotation, "list one port for each service");
        }

        MeshService[] services = [.. names.Select((name, index) => new MeshService(name, ports[index], PublicPort + index))];
        return new MeshPod(services, upstreams, ConfigOf(annotations), GatewayKind: null);
    }

    /// <summary>The name under which the proxy of a service is registered. Its ID is the pod's ID prefix and this name.</summary>
    public string ProxyNameOf(MeshService service) => IsGateway ? service.Name : service.Name + MeshIdentities.ProxySuffix;

    private static MeshPod ReadGateway(V1Pod pod, MeshAnnotations annotations, MeshIdentities identities, string kind, string name)
    {
        if (!GatewayKinds.All.Contains(kind, StringComparer.Ordinal))
        {
            throw MeshAnnotations.Invalid(GatewayAnnotations.Kind, $"\"{kind}\" is none of {string.Join(", ", GatewayKinds.All)}");
        }

        bool isReserved = GatewayKinds.IsReserved(kind);
        if (isReserved && identities.GatewayKindOf(new IdentityGrant(name, pod.Namespace(), AccountOf(pod))) != kind)
        {
            throw MeshAnnotations.Invalid(GatewayAnnotations.Kind, identities.WhyReserved(kind));
        }

        // The ports of the other kinds come from their listeners.
        int port = isReserved ? annotations.Port(PortAnnotation) ?? GatewayPort : AdminPort;
        return new MeshPod([new MeshService(name, 0, port)], [], ConfigOf(annotations), kind);
    }

    private static string NameOf(V1Pod pod, MeshAnnotations annotations, MeshIdentities identities)
    {
        string account = AccountOf(pod);
        if (!identities.HasAcls && account == MeshIdentities.DefaultAccount
            && !identities.Grants.Any(grant => grant.Namespace == pod.Namespace() && grant.Account == account))
        {
            account = pod.GetLabel("app.kubernetes.io/name") ?? pod.GetLabel("app") ?? pod.Spec.Containers[0].Name;
        }

        return pod.GetAnnotation("SERVICE_NAME") ?? annotations.Text("service-name") ?? identities.NameOf(pod.Namespace(), account);
    }

    private static MeshUpstream UpstreamOf(string text, MeshAnnotations annotations)
    {
        int Port(string port) => annotations.ParsePort(UpstreamsAnnotation, port);
        MeshUpstream? upstream = text.Split(':', StringSplitOptions.TrimEntries) switch
        {
            ["prepared_query", var query, var port] => new MeshUpstream(query, Port(port), IsQuery: true),
            [var name, var port, var datacenter] => new MeshUpstream(name, Port(port), datacenter),
            [var target, var port] => target.Split('.') switch
            {
                [var name] => new MeshUpstream(name, Port(port)),
                [var name, "svc"] => new MeshUpstream(name, Port(port)),
                [var name, "svc", var datacenter, "dc"] => new MeshUpstream(name, Port(port), datacenter),
                [var name, "svc", var peer, "peer"] => new MeshUpstream(name, Port(port), Peer: peer),
                _ => null,
            },
            _ => null,
        };
        return upstream is not null && new[] { upstream.Name, upstream.Datacenter, upstream.Peer }.OfType<string>().All(IsName)
            ? upstream
            : throw MeshAnnotations.Invalid(
                UpstreamsAnnotation, $"\"{text}\" is not NAME:PORT[:DC], NAME.svc[.DC.dc|.PEER.peer]:PORT or prepared_query:NAME:PORT");

        static bool IsName(string name) => name.Length > 0 && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_');
    }

    private static Dictionary<string, JsonElement>? ConfigOf(MeshAnnotations annotations)
    {
        const string Name = "proxy-config-map";
        if (annotations.Text(Name) is not { } json)
        {
            return null;
        }

        try
        {
            using var document = JsonDocument.Parse(json, new JsonDocumentOptions { MaxDepth = 16, AllowDuplicateProperties = false });
            return document.RootElement.EnumerateObject().ToDictionary(it => it.Name, it => it.Value.Clone(), StringComparer.Ordinal);
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            throw MeshAnnotations.Invalid(Name, "not a JSON object: " + invalid.Message);
        }
    }
}
