using System.Net;
using System.Text.Json;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Entities.Injection;
using K8sConsul.Mesh;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>Resolves the backend references of the routes and the policies of one Gateway.</summary>
/// <param name="mesh">Null if the gateway is in no mesh.</param>
/// <param name="whyNoMesh">The reason for that.</param>
internal sealed class BackendResolver(
    GatewayApiInput input, ServiceEndpoints endpoints, TlsPolicyResolver policies, GatewayMesh? mesh, string whyNoMesh)
{
    private const string MeshServiceKind = "MeshService";
    private const string ServiceKind = "Service";
    private const string NotFound = "BackendNotFound";
    private const string NotPermitted = "RefNotPermitted";
    private const string UnsupportedProtocol = "UnsupportedProtocol";

    /// <summary>The MeshServices of one namespace, other than the cluster's, to which a discovery chain may lead.</summary>
    private const int GrantedMeshServicesMax = 64;

    /// <summary>Two DNS labels and the separator between them.</summary>
    private const int GrantedNameLengthMax = 128;

    private readonly Dictionary<(ObjectKey Service, int? Port, BackendUse Use), ResolvedBackend> _services = [];
    private readonly Dictionary<(string Namespace, string RouteKind), GatewayReach> _reaches = [];

    /// <summary>All that a route was permitted to name, whether they exist or not.</summary>
    public IEnumerable<ObjectKey> Services => _services.Keys.Select(key => key.Service);

    /// <param name="from">The route, or the Gateway for one of its policies.</param>
    public ResolvedBackend Resolve(GatewayApiObject from, BackendUse use, BackendReference reference)
    {
        string group = reference.Group ?? "";
        string kind = reference.Kind ?? ServiceKind;
        if ((group, kind) is not (("", ServiceKind) or (MeshResource.Group, MeshServiceKind)))
        {
            return Fail("InvalidKind", $"the backend {reference.Name} must be a Service, or a MeshService of {MeshResource.Group}");
        }

        var key = new ObjectKey(reference.Namespace ?? from.Namespace(), reference.Name ?? "");
        if (!input.Permits(from, group, kind, key))
        {
            string user = from is KubeRoute ? "route" : from.Kind;
            return Fail(NotPermitted, $"no ReferenceGrant in {key.Namespace} lets this {user} use the {kind} {key.Name}");
        }

        if (kind == MeshServiceKind)
        {
            return OfMeshService(key, use);
        }

        if (!_services.TryGetValue((key, reference.Port, use), out ResolvedBackend? resolved))
        {
            resolved = OfService(key, reference.Port, use) with { PolicyTarget = use.IsOpaque ? null : key };
            _services[(key, reference.Port, use)] = resolved;
        }

        return resolved;
    }

    private static ResolvedBackend Fail(string reason, string message) => new(null, new Objection(reason, message));

    private ResolvedBackend OfService(ObjectKey key, int? number, BackendUse use)
    {
        if (!input.Services.TryGetValue(key, out V1Service? service))
        {
            return Fail(NotFound, $"the Service {key} does not exist");
        }

        // Such a name could lead to any namespace without a grant, or to the gateway's own admin port (CVE-2021-25740).
        if (service.Spec.Type == "ExternalName")
        {
            return Fail("InvalidKind", $"the Service {key} is of the type ExternalName, which is not supported");
        }

        if (service.Spec.Ports?.FirstOrDefault(it => it.Port == number && it.Protocol is null or "TCP") is not { } port)
        {
            return Fail(NotFound, $"the Service {key} has no TCP port {number}");
        }

        BackendTlsPolicy? policy = use.IsOpaque ? null : policies.Find(key, port);
        if (policy is null && !use.IsOpaque && port.AppProtocol?.ToLowerInvariant() is "https" or "tls" or "kubernetes.io/wss")
        {
            return Fail(UnsupportedProtocol, $"the Service {key} demands TLS by its appProtocol, so it needs a BackendTLSPolicy");
        }

        ResolvedBackend resolved = OfEndpoints(service, port, use);
        if (!use.IsOpaque && resolved.Backend is { Kind: not GatewayBackend.Mesh } && policies.FailIfUnreadable(key) is { } failed)
        {
            return failed;
        }

        if (policy is null || resolved.Backend is null)
        {
            return resolved;
        }

        return resolved.Backend.Kind == GatewayBackend.Mesh
            ? Fail(UnsupportedProtocol, $"the pods of the Service {key} have sidecars, so it cannot have a BackendTLSPolicy")
            : policies.Apply(policy, resolved.Backend);
    }

    private ResolvedBackend OfEndpoints(V1Service service, V1ServicePort port, BackendUse use)
    {
        var key = ObjectKey.Of(service);
        string name = $"{key}:{port.Port}{use.Suffix}";
        List<ServiceEndpoint> all = endpoints.Of(service, port, out string? refusal);
        if (all is [] && refusal is not null)
        {
            return Fail(NotPermitted, $"the Service {key} has no endpoint that a gateway may call: {refusal}");
        }

        ServiceEndpoint[] usable = [.. all.Where(endpoint => endpoint.IsUsable)];

        // A Service that moves into the mesh keeps its old pods until the first new one is ready. From then on, only the mesh is called.
        if ((usable.Length > 0 ? usable : [.. all]).Any(endpoint => endpoint.MeshPod is not null))
        {
            return OfMeshPods(name, service, port, [.. all.Where(endpoint => endpoint.MeshPod is not null)], use);
        }

        bool takesHttp2 = port.AppProtocol?.ToLowerInvariant() is "kubernetes.io/h2c" or "h2c" or "http2" or "grpc";
        return new ResolvedBackend(new GatewayBackend
        {
            Name = name,
            Kind = GatewayBackend.Fixed,
            UsesHttp2 = use.IsGrpc || (use.IsHttp && takesHttp2),
            Endpoints = [.. usable.Select(it => it.Address.ToString()).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)],
        });
    }

    private ResolvedBackend OfMeshPods(string name, V1Service service, V1ServicePort port, ServiceEndpoint[] members, BackendUse use)
    {
        var key = ObjectKey.Of(service);
        if (mesh is null)
        {
            return Fail(UnsupportedProtocol, $"the pods of the Service {key} are in a mesh, but the gateway is not: {whyNoMesh}");
        }

        // Registrators record the ports of a Service only for the pods that it selects.
        bool hasSelector = service.Spec.Selector is { Count: > 0 };
        SortedSet<string> names = new(StringComparer.Ordinal);
        foreach (ServiceEndpoint member in members.Where(member => member.MeshPod!.Namespace() == key.Namespace))
        {
            string? identity = BackendPods.ServiceOf(member.MeshPod!, member.Address.Port, mesh.Identities, out bool isOwnPort);
            if (identity is not null && (hasSelector || isOwnPort))
            {
                names.Add(identity);
            }
        }

        if (names.Count == 0)
        {
            return Fail(
                UnsupportedProtocol,
                $"the pods of the Service {key} have sidecars, but are no services of its namespace and port "
                + $"in the mesh of {mesh.Identities.Cluster}");
        }

        int target = members.Min(member => member.Address.Port);
        Frontend frontend = IPAddress.TryParse(service.Spec.ClusterIP, out IPAddress? address)
            ? new Frontend(new IPEndPoint(address, port.Port), input.ClusterId)
            : new Frontend(new IPEndPoint(IPAddress.Any, target), input.ClusterId) { IsHeadless = true };
        return new ResolvedBackend(new GatewayBackend
        {
            Name = name,
            Kind = GatewayBackend.Mesh,
            Services = [.. names],
            Frontend = hasSelector ? frontend.ToString() : "",
            Reach = ReachOf(key.Namespace, use.RouteKind, mesh),
        });
    }

    /// <summary>It names a service without any grant from its owner, so the namespace rule of the mesh resources limits it.</summary>
    private ResolvedBackend OfMeshService(ObjectKey key, BackendUse use)
    {
        if (!input.MeshServices.TryGetValue(key, out MeshResource? resource))
        {
            return Fail(NotFound, $"the MeshService {key} does not exist");
        }

        if (Parse(resource.Spec) is not { Services: [var service] } backend)
        {
            return Fail(NotFound, $"the spec of the MeshService {key} must have a name, and may have either a peer or plainText");
        }

        if (mesh is null)
        {
            return Fail(NotFound, $"the MeshService {key} needs a mesh: {whyNoMesh}");
        }

        if (!MayName(key, service, backend.Peer, mesh))
        {
            return Fail(
                NotPermitted,
                $"the service \"{service}\" does not belong to the namespace of the MeshService {key}. Move the MeshService to the "
                + $"namespace of the service or of the ConsulCluster {mesh.Identities.Cluster}, and add a ReferenceGrant there");
        }

        if (backend.Kind == GatewayBackend.Catalog && endpoints.HasMeshPod(service, mesh.Identities))
        {
            return Fail(UnsupportedProtocol, $"pods of the service \"{service}\" have sidecars: remove plainText from {key}");
        }

        // The namespace of the service writes its routers and resolvers, even if the MeshService is in that of the cluster.
        string owner = backend.Peer.Length == 0 ? mesh.Identities.NamespaceOf(service) : key.Namespace;
        return new ResolvedBackend(backend with
        {
            Name = $"{key}:catalog{use.Suffix}",
            UsesHttp2 = use.IsGrpc,
            Reach = backend.Kind == GatewayBackend.Mesh ? ReachOf(owner, use.RouteKind, mesh) : null,
        });
    }

    private static bool MayName(ObjectKey meshService, string service, string peer, GatewayMesh mesh) =>
        meshService.Namespace == mesh.Namespace
        || (peer.Length == 0 && mesh.Identities.NamespaceOf(service) == meshService.Namespace
            && !service.Equals(MeshIdentities.ServersService, StringComparison.OrdinalIgnoreCase));

    /// <summary>The discovery chain of a service may lead only to what a route in the service's namespace could name itself.</summary>
    private GatewayReach ReachOf(string owner, string routeKind, GatewayMesh joined)
    {
        if (!_reaches.TryGetValue((owner, routeKind), out GatewayReach? reach))
        {
            // A grant for one Service does not count, because it covers only some pods and ports of an identity.
            IEnumerable<string> namespaces = input.GrantedTo(routeKind, owner, "", ServiceKind)
                .Where(granted => granted.Name is null)
                .Select(granted => granted.Namespace);
            reach = ChainReach.Of([owner, .. namespaces], MeshServicesFor(routeKind, owner, joined), joined.Identities);
            _reaches[(owner, routeKind)] = reach;
        }

        return reach;
    }

    /// <summary>The services of the valid MeshServices that the routes of a namespace may use with mutual TLS.</summary>
    /// <remarks>Any namespace can write a grant, even one that the Gateway does not admit, and must not fill the model with it.</remarks>
    private IEnumerable<ReachableService> MeshServicesFor(string routeKind, string routeNamespace, GatewayMesh joined)
    {
        HashSet<(string Namespace, string? Name)> granted =
            [(routeNamespace, null), .. input.GrantedTo(routeKind, routeNamespace, MeshResource.Group, MeshServiceKind)];
        IEnumerable<ObjectKey> keys = input.MeshServices.Keys
            .Where(key => granted.Contains((key.Namespace, null)) || granted.Contains((key.Namespace, key.Name)))
            .GroupBy(key => key.Namespace, StringComparer.Ordinal)
            .SelectMany(same => same.Key == joined.Namespace ? same : same.Order().Take(GrantedMeshServicesMax));
        foreach (ObjectKey key in keys)
        {
            if (Parse(input.MeshServices[key].Spec) is { Kind: GatewayBackend.Mesh, Services: [var service], Peer: var peer }
                && service.Length <= GrantedNameLengthMax && MayName(key, service, peer, joined))
            {
                yield return new ReachableService { Name = service, Peer = peer };
            }
        }
    }

    /// <returns>Null if the spec is invalid.</returns>
    private static GatewayBackend? Parse(JsonElement? spec)
    {
        if (spec is not { ValueKind: JsonValueKind.Object } fields)
        {
            return null;
        }

        var backend = new GatewayBackend { Kind = GatewayBackend.Mesh };
        foreach (JsonProperty field in fields.EnumerateObject())
        {
            switch (field.Name, field.Value.ValueKind)
            {
                case ("name", JsonValueKind.String) when field.Value.GetString() is { Length: > 0 } name and not "*":
                    backend = backend with { Services = [name] };
                    break;
                case ("peer", JsonValueKind.String):
                    backend = backend with { Peer = field.Value.ToString() };
                    break;
                case ("plainText", JsonValueKind.True or JsonValueKind.False):
                    backend = backend with { Kind = field.Value.GetBoolean() ? GatewayBackend.Catalog : GatewayBackend.Mesh };
                    break;
                default:
                    return null;
            }
        }

        return backend is { Kind: GatewayBackend.Catalog, Peer.Length: > 0 } ? null : backend;
    }
}
