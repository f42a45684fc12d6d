using K8sConsul.Contracts.Model;
using K8sConsul.Mesh;

namespace K8sConsul.Cli.Commands.Troubleshoot;

/// <summary>Checks that the source has a proxy, and that the proxy has the destination as an upstream.</summary>
internal sealed class CallerCheck(MeshReader reader, string source, string destination)
{
    private const string Caller = "caller";
    private const string Upstream = "upstream";

    /// <summary>The upstream as the caller declares it. It has only a name if the caller does not.</summary>
    public UpstreamDefinition Definition { get; private set; } = new() { DestinationName = destination };

    /// <summary>Whether the caller is a transparent proxy that finds the upstream through an intention.</summary>
    public bool IsImplicit { get; private set; }

    public List<Finding> Run()
    {
        List<ServiceEntry> instances = reader.Instances(source);
        if (instances.Count > 0)
        {
            return [Health(instances), CheckUpstreams(instances)];
        }

        List<ServiceEntry> gateways = reader.Gateways(source);
        return gateways switch
        {
            [{ Service: { Kind: ServiceKinds.ApiGateway } first }, ..] => [GatewayHealth(gateways), .. CheckRoutes(first)],
            [_, ..] => [GatewayHealth(gateways), CheckGateway()],
            _ => [HealthFindings.Absent(Caller, source, reader.Absence(source, datacenter: string.Empty))],
        };
    }

    /// <summary>An unhealthy service can still make calls, but not if its proxy does not even accept the connection of its check.</summary>
    private Finding Health(List<ServiceEntry> instances)
    {
        bool isDown = instances.TrueForAll(static instance => instance.Service.Kind is { Length: > 0 }
            && instance.Checks.Exists(static check => check is { Type: "tcp", Status: HealthCheck.Critical, ServiceID.Length: > 0 }));
        return HealthFindings.Of(Caller, source, instances, onlyPassing: false, isDown ? Severity.Failure : Severity.Warning);
    }

    /// <summary>A gateway has no application, so its checks are about the proxy itself. A warning names a faulty listener.</summary>
    private Finding GatewayHealth(List<ServiceEntry> gateways)
    {
        Finding health = HealthFindings.Of(Caller, source, gateways, onlyPassing: false, Severity.Failure);
        return health.Severity == Severity.Ok ? HealthFindings.Of(Caller, source, gateways, onlyPassing: true, Severity.Warning) : health;
    }

    private Finding CheckUpstreams(List<ServiceEntry> instances)
    {
        List<NodeService> sidecars = [.. instances.Select(static entry => entry.Service).Where(static one => one.Kind == "connect-proxy")];
        if (sidecars.Count == 0)
        {
            return new(Severity.Ok, Upstream, $"{source} is native to the mesh, and needs no upstream");
        }

        CatalogUpstream? declared = sidecars.Select(Declared).FirstOrDefault(static upstream => upstream is not null);
        if (declared is not null)
        {
            Definition = Definition with
            {
                Datacenter = declared.Datacenter,
                DestinationPeer = declared.DestinationPeer ?? string.Empty,
                Config = MeshReader.ToConfig(declared.Config),
                MeshGateway = new() { Mode = declared.MeshGateway.Mode ?? string.Empty },
            };
        }

        List<NodeService> lacking = sidecars.FindAll(sidecar => sidecar.Proxy.Mode != "transparent" && Declared(sidecar) is null);
        if (lacking is [var first, ..])
        {
            string others = string.Join(", ", first.Proxy.Upstreams?.Select(NameOf) ?? []);
            return new(
                lacking.Count == sidecars.Count ? Severity.Failure : Severity.Warning,
                Upstream,
                $"{lacking.Count} of {sidecars.Count} sidecars of {source} have no upstream {destination}",
                $"Add {destination} to the upstreams of {first.ID}, which has {(others.Length > 0 ? others : "none")}.");
        }

        if (declared is null)
        {
            IsImplicit = true;
            return new(Severity.Ok, Upstream, $"{source} has a transparent proxy");
        }

        string host = declared.LocalBindAddress is { Length: > 0 } address ? address : "127.0.0.1";
        string listener = declared.LocalBindPort > 0 ? $"{host}:{declared.LocalBindPort}" : declared.LocalBindSocketPath ?? string.Empty;
        return new(Severity.Ok, Upstream, $"{source} reaches {destination} at {listener}");
    }

    /// <summary>A service of this cluster comes before a peer's of the same name.</summary>
    private CatalogUpstream? Declared(NodeService sidecar) => sidecar.Proxy.Upstreams?
        .Where(upstream => upstream.DestinationName == destination && upstream.DestinationType != UpstreamDefinition.PreparedQuery)
        .MinBy(static upstream => upstream.DestinationPeer?.Length ?? 0);

    private static string NameOf(CatalogUpstream upstream) =>
        upstream.DestinationPeer is { Length: > 0 } peer ? $"{upstream.DestinationName} in the peer {peer}" : upstream.DestinationName;

    private IEnumerable<Finding> CheckRoutes(NodeService instance)
    {
        if (instance.Meta?.ContainsKey(PodMeta.Node) == true)
        {
            string text = $"the routes of {source} are in Kubernetes; `kubectl describe httproute` shows their status";
            return WithJwtCheck(new(Severity.Ok, Upstream, text), rules: null);
        }

        if (reader.ApiGateway(source) is not { } gateway)
        {
            return [new(Severity.Failure, Upstream, $"there is no api-gateway entry {source}", "Its Name must be that of the service.")];
        }

        List<string> warnings = [];
        IReadOnlyList<GatewayListener> listeners = gateway.ToModel(warnings).Listeners;
        (int Port, GatewayRule Rule)[] served =
        [
            .. from listener in listeners
               from host in listener.Hosts
               from rule in host.Rules
               where rule.Targets.Any(target => target.Backend == destination)
               select (listener.Port, rule with { Jwt = rule.Jwt ?? rule.InheritFrom(listener.Default).Jwt ?? listener.Override.Jwt }),
        ];
        if (served is [var first, ..])
        {
            string text = $"the gateway {source} serves {destination} on port {first.Port}, by the route {first.Rule.Route}";
            return WithJwtCheck(new(Severity.Ok, Upstream, text), [.. served.Select(static one => one.Rule)]);
        }

        if (listeners.FirstOrDefault(AsksDestination) is { } guarded)
        {
            return [new(Severity.Ok, Upstream, $"the gateway {source} asks {destination} to authorize requests on port {guarded.Port}")];
        }

        string fix = warnings.FirstOrDefault() ?? "Add a route, or see its Status with `consul config read`.";
        return [new(Severity.Failure, Upstream, $"no route of {source} leads to {destination}", fix)];
    }

    private bool AsksDestination(GatewayListener listener) => listener.Hosts
        .SelectMany(static host => host.Rules, static (_, rule) => rule.ExternalAuth)
        .Concat([listener.Default.ExternalAuth, listener.Override.ExternalAuth])
        .Any(guard => guard?.Service == destination);

    private Finding[] WithJwtCheck(Finding routes, GatewayRule[]? rules) =>
        new JwtCheck(reader, source, destination).Run(rules) is { } token ? [routes, token] : [routes];

    private Finding CheckGateway()
    {
        IngressListener? listener = reader.GatewayEntry(source).Listeners
            .FirstOrDefault(listener => listener.Services.Any(Exposes) && ServesProtocol(listener));
        return listener is null
            ? new(Severity.Failure, Upstream, $"no listener of {source} has {destination}", "Add it with `consul connect expose`.")
            : new(Severity.Ok, Upstream, $"the gateway {source} serves {destination} on port {listener.Port}");

        bool Exposes(IngressService service) => service.Name == destination || service.Name == MeshNames.Wildcard;

        // A wildcard covers only the services of the listener's protocol.
        bool ServesProtocol(IngressListener listener) => listener.Protocol == reader.Chain(Definition).Protocol;
    }
}
