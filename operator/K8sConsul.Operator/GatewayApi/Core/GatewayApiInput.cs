using System.Collections.ObjectModel;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>All objects from which the gateways' configurations and the statuses follow.</summary>
internal sealed record GatewayApiInput(GatewayApiSettings Settings)
{
    public Platform Platform { get; init; } = Platform.Default;

    /// <summary>The UID of the namespace kube-system, by which registrators mark the Services of this Kubernetes cluster.</summary>
    public string ClusterId => Namespaces.GetValueOrDefault(new ObjectKey("", "kube-system"))?.Metadata.Uid ?? "";

    /// <summary>Those of this installation.</summary>
    public IReadOnlyList<ConsulCluster> Clusters { get; init; } = [];

    public MeshClaims Claims { get; init; } = MeshClaims.None;

    public IReadOnlyDictionary<ObjectKey, GatewayClass> Classes { get; init; } = None<GatewayClass>();

    public IReadOnlyDictionary<ObjectKey, KubeGateway> Gateways { get; init; } = None<KubeGateway>();

    public IReadOnlyDictionary<ObjectKey, ListenerSet> ListenerSets { get; init; } = None<ListenerSet>();

    public IReadOnlyList<KubeRoute> Routes { get; init; } = [];

    public IReadOnlyList<ReferenceGrant> Grants { get; init; } = [];

    public IReadOnlyList<BackendTlsPolicy> TlsPolicies { get; init; } = [];

    /// <summary>The policies that cannot be decoded. Each may target any Service of its namespace.</summary>
    public IReadOnlyDictionary<ObjectKey, UnreadableObject<BackendTlsPolicy>> UnreadableTlsPolicies { get; init; } =
        None<UnreadableObject<BackendTlsPolicy>>();

    public IReadOnlyDictionary<ObjectKey, MeshResource> MeshServices { get; init; } = None<MeshResource>();

    public IReadOnlyDictionary<ObjectKey, MeshResource> Parameters { get; init; } = None<MeshResource>();

    public IReadOnlyDictionary<ObjectKey, MeshResource> ProtectionFilters { get; init; } = None<MeshResource>();

    public IReadOnlyDictionary<ObjectKey, MeshResource> AuthFilters { get; init; } = None<MeshResource>();

    /// <summary>Those of the kind GatewayPolicy.</summary>
    public IReadOnlyDictionary<ObjectKey, MeshResource> Policies { get; init; } = None<MeshResource>();

    public IReadOnlyDictionary<ObjectKey, MeshResource> JwtProviders { get; init; } = None<MeshResource>();

    /// <summary>Those of the kind ServiceRouter.</summary>
    public IReadOnlyDictionary<ObjectKey, MeshResource> Routers { get; init; } = None<MeshResource>();

    public IReadOnlyDictionary<ObjectKey, V1Namespace> Namespaces { get; init; } = None<V1Namespace>();

    public IReadOnlyDictionary<ObjectKey, V1Service> Services { get; init; } = None<V1Service>();

    public IEnumerable<V1EndpointSlice> Slices { get; init; } = [];

    public IReadOnlyDictionary<ObjectKey, BackendPod> Pods { get; init; } = None<BackendPod>();

    /// <summary>Those of gateways.</summary>
    public IReadOnlyDictionary<ObjectKey, V1Deployment> Deployments { get; init; } = None<V1Deployment>();

    /// <summary>What <see cref="GatewayApiPlanner.SecretsOf"/> names. A Secret that could not be read so far is absent.</summary>
    public IReadOnlyDictionary<SecretUse, CertificateSecret> Secrets { get; init; } =
        ReadOnlyDictionary<SecretUse, CertificateSecret>.Empty;

    /// <summary>What <see cref="GatewayApiPlan.ConfigMaps"/> has named. A ConfigMap that could not be read so far is absent.</summary>
    public IReadOnlyDictionary<ObjectKey, AuthorityBundle> Authorities { get; init; } = None<AuthorityBundle>();

    /// <returns>The Gateway that a parent reference names, directly or through a ListenerSet. Null if there is none.</returns>
    public ObjectKey? GatewayOf(KubeRoute route, TargetReference? parent) => route.ParentOf(parent, ListenerSet.KindName) is { } set
        ? ListenerSets.GetValueOrDefault(set)?.Gateway()
        : route.ParentOf(parent, KubeGateway.KindName);

    /// <returns>Null if it has not been read for this Gateway.</returns>
    public CertificateSecret? SecretOf(KubeGateway gateway, ObjectKey secret) =>
        Secrets.GetValueOrDefault(new SecretUse(ObjectKey.Of(gateway), secret));

    /// <returns>Null unless the Gateway's class exists and names this controller.</returns>
    public GatewayClass? OwnClassOf(KubeGateway gateway) =>
        Classes.GetValueOrDefault(new ObjectKey("", gateway.Spec.GatewayClassName)) is { } found && IsOwn(found) ? found : null;

    public bool IsOwn(GatewayClass gatewayClass) => gatewayClass.Spec.ControllerName == Settings.ControllerName;

    /// <summary>Whether a Gateway with pods from this controller has the class of another. Without any class, it keeps them.</summary>
    public bool HasLeft(KubeGateway gateway) =>
        Classes.TryGetValue(new ObjectKey("", gateway.Spec.GatewayClassName), out GatewayClass? found) && !IsOwn(found)
        && Deployments.GetValueOrDefault(new ObjectKey(gateway.Namespace(), GatewayParts.NameOf(gateway.Name())))
            ?.Metadata.Annotation(GatewayParts.ControllerAnnotation) == Settings.ControllerName;

    /// <summary>Whether an object of the Gateway API may refer to a target: it is in the same namespace, or has a ReferenceGrant.</summary>
    public bool Permits(GatewayApiObject from, string group, string kind, ObjectKey target) =>
        from.Namespace() == target.Namespace || Grants.Any(grant =>
            grant.Namespace() == target.Namespace && IsFor(grant, from.Kind, from.Namespace())
            && TargetsOf(grant, group, kind).Any(it => (it.Name ?? target.Name) == target.Name));

    /// <summary>The targets of one kind that ReferenceGrants open to some objects. A null name stands for all of its namespace.</summary>
    public IEnumerable<(string Namespace, string? Name)> GrantedTo(string fromKind, string fromNamespace, string group, string kind) =>
        Grants.Where(grant => IsFor(grant, fromKind, fromNamespace)).SelectMany(grant => TargetsOf(grant, group, kind));

    private static bool IsFor(ReferenceGrant grant, string kind, string inNamespace) =>
        (grant.Spec.From ?? []).Any(it => (it.Group, it.Kind, it.Namespace) == (GatewayApiObject.Group, kind, inNamespace));

    private static IEnumerable<(string Namespace, string? Name)> TargetsOf(ReferenceGrant grant, string group, string kind) =>
        (grant.Spec.To ?? []).Where(it => (it.Group ?? "", it.Kind) == (group, kind)).Select(it => (grant.Namespace(), it.Name));

    private static ReadOnlyDictionary<ObjectKey, T> None<T>() => ReadOnlyDictionary<ObjectKey, T>.Empty;
}
