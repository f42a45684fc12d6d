using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Entities;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Mesh;
using K8sConsul.Operator.GatewayApi.Core;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.GatewayApi;

/// <summary>The objects around the Gateway shop/edge. It starts with one HTTP listener, and the Service shop/web with port 80.</summary>
internal sealed class Scene
{
    public static readonly DateTime Now = new(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    private readonly Dictionary<(string Kind, ObjectKey Key), IKubernetesObject<V1ObjectMeta>> _objects = [];
    private int _seconds;

    public Scene(string listeners = "{name: http, port: 80, protocol: HTTP}", string more = "")
    {
        Add<GatewayClass>("GatewayClass", "/ours", "spec: {controllerName: k8sconsul.io/gateway-controller}");
        Add<V1Namespace>("Namespace", "/kube-system").Metadata.Uid = "east";
        Add<V1Namespace>("Namespace", "/shop", metadata: "labels: {team: sales}");
        Add<V1Namespace>("Namespace", "/bank", metadata: "labels: {team: money}");
        Gateway = Add<KubeGateway>("Gateway", "shop/edge", $"spec: {{gatewayClassName: ours, listeners: [{listeners}], {more}}}");
        Service("shop/web");
    }

    public KubeGateway Gateway { get; }

    public Dictionary<ObjectKey, CertificateSecret> Secrets { get; } = [];

    public Dictionary<ObjectKey, AuthorityBundle> Authorities { get; } = [];

    public GatewayApiSettings Settings { get; } = new();

    public GatewayApiInput Input => new(Settings)
    {
        Clusters = [.. All<ConsulCluster>()],
        Classes = ByKey<GatewayClass>(),
        Gateways = ByKey<KubeGateway>(),
        ListenerSets = ByKey<ListenerSet>(),
        Routes = [.. All<KubeRoute>()],
        Grants = [.. All<ReferenceGrant>()],
        TlsPolicies = [.. All<BackendTlsPolicy>()],
        MeshServices = OfKind("MeshService"),
        Parameters = OfKind("GatewayParameters"),
        ProtectionFilters = OfKind("RouteProtectionFilter"),
        AuthFilters = OfKind("RouteAuthFilter"),
        Policies = OfKind("GatewayPolicy"),
        JwtProviders = OfKind("JWTProvider"),
        Routers = OfKind("ServiceRouter"),
        Authorities = Authorities,
        Namespaces = ByKey<V1Namespace>(),
        Services = ByKey<V1Service>(),
        Slices = [.. All<V1EndpointSlice>().Select(slice => Projections.Slice(slice, ServiceEndpoints.ServiceNameLabel))],
        Pods = All<V1Pod>().ToDictionary(pod => ObjectKey.Of(pod), pod => new BackendPod(pod)),
        Deployments = ByKey<V1Deployment>(),
        Secrets = Secrets.ToDictionary(one => new SecretUse(ObjectKey.Of(Gateway), one.Key), one => one.Value),
    };

    public GatewayApiPlan Plans => new GatewayApiPlanner().Plan(Input);

    public GatewayPlan Plan => Plans.Gateways[ObjectKey.Of(Gateway)];

    public KubeGatewayStatus Status => GatewayApiStatus.OfGateway(Plan, writeError: null, Now);

    public IReadOnlyList<GatewayRule> Rules => [.. Plan.Model.Listeners.SelectMany(it => it.Hosts).SelectMany(host => host.Rules)];

    /// <summary>The conditions that are not as their object's author wants them, as in "Accepted:NoMatchingParent".</summary>
    public static string Faults(IEnumerable<V1Condition>? conditions) => string.Join(
        ' ',
        conditions!.Where(it => it.Reason != it.Type && it.Reason is not ("NoConflicts" or "InMesh"))
            .Select(it => $"{it.Type}:{it.Reason}"));

    public static V1Secret NewCertificate(int days = 1)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate =
            new CertificateRequest("CN=shop.example", key, HashAlgorithmName.SHA256).CreateSelfSigned(new(Now), new(Now.AddDays(days)));
        return new V1Secret
        {
            Data = new Dictionary<string, byte[]>
            {
                ["tls.crt"] = Encoding.ASCII.GetBytes(certificate.ExportCertificatePem()),
                ["tls.key"] = Encoding.ASCII.GetBytes(key.ExportPkcs8PrivateKeyPem()),
            },
        };
    }

    /// <summary>Each object is a second younger than the one before. It replaces one of the same kind and name.</summary>
    /// <param name="key">NAMESPACE/NAME.</param>
    public T Add<T>(string kind, string key, string fields = "", string metadata = "")
        where T : IKubernetesObject<V1ObjectMeta>
    {
        T entity = Yaml.To<T>($"{{kind: {kind}, metadata: {{{metadata}}}, {fields}}}");
        entity.Metadata.NamespaceProperty = key.Split('/')[0];
        entity.Metadata.Name = key.Split('/')[1];
        entity.Metadata.Generation = 7;
        entity.Metadata.CreationTimestamp = Now.AddSeconds(_seconds++);
        _objects[(kind, ObjectKey.Of(entity))] = entity;
        return entity;
    }

    public KubeRoute Route(string spec = "", string key = "shop/route", string kind = "HTTPRoute", string parent = "") =>
        Add<KubeRoute>(kind, key, $"spec: {{parentRefs: [{{name: edge, namespace: shop, {parent}}}], {spec}}}");

    /// <summary>Stands for a ConfigMap that has been read.</summary>
    /// <returns>The certificate in it.</returns>
    public string Authority(string key)
    {
        string certificate = Encoding.ASCII.GetString(NewCertificate().Data["tls.crt"]) + "\n";
        var map = new V1ConfigMap { Data = new Dictionary<string, string> { ["ca.crt"] = certificate } };
        Authorities[new(key.Split('/')[0], key.Split('/')[1])] = AuthorityBundle.Of(map);
        return certificate;
    }

    public ReferenceGrant Grant(string inNamespace, string from, string to) => Add<ReferenceGrant>(
        "ReferenceGrant", inNamespace + "/grant", $"spec: {{from: [{{group: gateway.networking.k8s.io, {from}}}], to: [{{{to}}}]}}");

    /// <summary>Does the work of the operator and of Kubernetes.</summary>
    /// <returns>The Gateway's Service.</returns>
    public V1Service Run()
    {
        Add<V1Deployment>("Deployment", "shop/edge-gateway", "status: {availableReplicas: 1}");
        return Add<V1Service>(
            "Service", "shop/edge-gateway", "spec: {clusterIP: 10.96.0.9}", $"labels: {{{GatewayParts.SelectorLabel}: edge-gateway}}");
    }

    public V1Service Service(string key, string spec = "clusterIP: 10.96.0.5, selector: {app: web}, ports: [{name: main, port: 80}]") =>
        Add<V1Service>("Service", key, $"spec: {{{spec}}}");

    public V1EndpointSlice Slice(string endpoints, string name = "web-1", string ports = "{name: main, port: 8080}") =>
        Add<V1EndpointSlice>(
            "EndpointSlice", "shop/" + name, $"ports: [{ports}], endpoints: [{endpoints}]", "labels: {kubernetes.io/service-name: web}");

    public ConsulCluster Mesh(string mesh = "", string ready = "True") => Add<ConsulCluster>(
        "ConsulCluster",
        "consul/main",
        $"spec: {{acl: {{enabled: true}}, mesh: {{enabled: true, {mesh}}}}}, "
        + $"status: {{conditions: [{{type: MeshReady, status: '{ready}'}}]}}");

    public string FaultsOf(KubeRoute route) => Faults(Assert.Single(GatewayApiStatus.OfRoute(route, Plans, Now).Parents!).Conditions);

    private IEnumerable<T> All<T>() => _objects.Values.OfType<T>();

    private Dictionary<ObjectKey, MeshResource> OfKind(string kind) =>
        All<MeshResource>().Where(resource => resource.Kind == kind).ToDictionary(resource => ObjectKey.Of(resource));

    private Dictionary<ObjectKey, T> ByKey<T>()
        where T : IKubernetesObject<V1ObjectMeta> => All<T>().ToDictionary(entity => ObjectKey.Of(entity));
}
