using k8s;
using k8s.Models;
using K8sConsul.Controllers.Caching;
using K8sConsul.Registrator.Commands;
using K8sConsul.Registrator.Sync;
using K8sConsul.Registrator.Sync.ToConsul;

namespace K8sConsul.Registrator.Tests.Sync;

public sealed class ToConsulTests
{
    private const string Pods = "10.1.0.1:8080 False, 10.1.0.2:8080 True, 10.1.0.3:8080 False";

    private readonly List<string> _warnings = [];

    private readonly V1Service _service = KubernetesJson.Deserialize<V1Service>("""
        {"metadata": {"name": "web", "namespace": "shop", "annotations": {}, "labels": {}},
         "spec": {"type": "ClusterIP",
           "ports": [{"name": "http", "port": 80, "nodePort": 30080}, {"name": "admin", "port": 90, "nodePort": 30090}]},
         "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.7"}, {"hostname": "lb.example.org"}, {}]}}}
        """);

    private readonly V1EndpointSlice _slice = KubernetesJson.Deserialize<V1EndpointSlice>("""
        {"metadata": {"namespace": "shop", "labels": {"kubernetes.io/service-name": "web"}}, "addressType": "IPv4",
         "ports": [{"name": "admin", "port": 9090}, {"name": "http", "port": 8080}],
         "endpoints": [
           {"addresses": ["10.1.0.1"], "nodeName": "a", "conditions": {"ready": false}},
           {"addresses": ["10.1.0.2"], "nodeName": "a", "zone": "z1", "targetRef": {"kind": "Pod", "name": "web-2"}},
           {"addresses": ["10.1.0.3"], "nodeName": "b", "conditions": {"ready": false}}]}
        """);

    private readonly V1NodeList _nodes = KubernetesJson.Deserialize<V1NodeList>("""
        {"items": [
          {"metadata": {"name": "a"},
           "status": {"addresses": [{"type": "InternalIP", "address": "10.0.0.1"}, {"type": "ExternalIP", "address": "192.0.2.1"}]}},
          {"metadata": {"name": "b"}, "status": {"addresses": [{"type": "InternalIP", "address": "10.0.0.2"}]}}]}
        """);

    private readonly V1Ingress _ingress = KubernetesJson.Deserialize<V1Ingress>("""
        {"metadata": {"namespace": "shop"}, "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.9"}]}},
         "spec": {"tls": [{"hosts": ["*.example.org"]}], "rules": [
           {"host": "a.example.org", "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": {"service": {"name": "web"}}}]}},
           {"host": "b.example.net", "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": {"service": {"name": "web"}}}]}},
           {"host": "c.example.org", "http": {"paths": [{"path": "/x", "pathType": "Prefix", "backend": {"service": {"name": "web"}}}]}},
           {"host": "d.example.org"}]}}
        """);

    [Theory]
    [InlineData("ClusterIP", "", "", Pods)]
    [InlineData("ClusterIP", "", "port=admin", "10.1.0.1:9090 False, 10.1.0.2:9090 True, 10.1.0.3:9090 False")]
    [InlineData("ClusterIP", "-enable-ingress", "", "a.example.org:443 True, b.example.net:80 True")]
    [InlineData("ClusterIP", "-enable-ingress -ingress-load-balancer-ips", "", "192.0.2.9:443 True, 192.0.2.9:80 True")]
    [InlineData("NodePort", "", "", "10.0.0.2:30080 False, 192.0.2.1:30080 True")]
    [InlineData("NodePort", "-node-port-sync-type=ExternalOnly", "port=admin", "192.0.2.1:30090 True")]
    [InlineData("NodePort", "-node-port-sync-type=InternalOnly", "", "10.0.0.1:30080 True, 10.0.0.2:30080 False")]
    [InlineData("LoadBalancer", "", "", "192.0.2.7:80, lb.example.org:80")]
    [InlineData("LoadBalancer", "", "port=443", "192.0.2.7:443, lb.example.org:443")]
    [InlineData("LoadBalancer", "-sync-lb-services-endpoints", "", Pods)]
    [InlineData("ExternalName", "", "sync=true", "")]
    [InlineData("ClusterIP", "", "sync=false", "")]
    [InlineData("ClusterIP", "-k8s-default-sync=false", "", "")]
    [InlineData("ClusterIP", "-k8s-default-sync=false", "sync=true", Pods)]
    [InlineData("ClusterIP", "-sync-clusterip-services=false", "sync=true", "")]
    [InlineData("ClusterIP", "-allow-k8s-namespaces=shop -deny-k8s-namespaces=a,shop", "sync=true", "")]
    [InlineData("ClusterIP", "-allow-k8s-namespaces=sho", "sync=true", "")]
    [InlineData("ClusterIP", "-allow-k8s-namespaces=", "", "")]
    public void Type_flags_and_annotations_decide_the_instances(string type, string flags, string annotation, string expected)
    {
        _service.Spec.Type = type;
        Annotate(annotation);
        Assert.Equal(expected, Describe(Translate(flags)));
        Assert.Empty(_warnings);
    }

    [Theory]
    [InlineData("sync=maybe", "")]
    [InlineData("name=Consul", "")]
    [InlineData("name= ", "")]
    [InlineData("name=a/b", "")]
    [InlineData("port=70000", Pods)]
    [InlineData("weight=0", Pods)]
    [InlineData("meta-a.b=c", Pods)]
    public void A_wrong_annotation_warns(string annotation, string expected)
    {
        Annotate(annotation);
        Assert.Equal(expected, Describe(Translate()));
        Assert.Single(_warnings);
    }

    [Fact]
    public void Annotations_add_tags_and_metadata_but_neither_forge_nor_crowd_out_the_owner()
    {
        Annotate(@"tags=a, b\,c,,k8s", "weight=5", "meta-k8sconsul-sync-owner=other", "meta-external-k8s-ns=other", "meta-team=x");
        Annotate([.. Enumerable.Range(0, 100).Select(number => $"meta-z{number}=1")]);
        CatalogInstance instance = Assert.Single(Translate("-consul-service-prefix=k-"), one => one.IsReady == true);
        Dictionary<string, string> meta = instance.Service.Meta!;
        Assert.Equal(("k-web-shop", "me", 5), (instance.Service.Service, instance.Owner, instance.Service.Weights!.Passing));
        Assert.Equal(["k8s", "a", "b,c"], instance.Service.Tags);
        Assert.Equal(("shop", "web-2", "x"), (meta["external-k8s-ns"], meta["external-k8s-ref-name"], meta["team"]));
        Assert.InRange(meta.Count, 1, 64);
    }

    [Fact]
    public void A_Service_of_the_other_direction_is_never_synced_back()
    {
        _service.Metadata.Labels[SyncResources.OwnerLabel] = "anybody";
        Annotate("sync=true");
        Assert.Empty(Translate());
    }

    [Fact]
    public void The_plan_writes_only_differences_and_only_its_own_instances()
    {
        List<CatalogInstance> others = Translate(owner: "me-too");
        List<CatalogInstance> observed = Translate();
        Assert.Equivalent(new CatalogPlan([], [], [], []), CatalogPlan.For(Translate(), Known()), strict: true);

        List<CatalogInstance> desired = Translate();
        observed[1].Service.Meta!.Remove(CatalogInstance.OwnerKey);
        var plan = CatalogPlan.For([desired[0] with { IsReady = null }, desired[1]], Known());
        Assert.Equal(desired[0].Id, Assert.Single(plan.Register).Id);
        Assert.Equal([CatalogInstance.CheckIdOf(desired[0].Id)], plan.RemoveChecks);
        Assert.Equal([desired[1].Id], plan.Conflicts);
        Assert.Equal([desired[2].Id], plan.Deregister);

        IEnumerable<KnownInstance> Known() => observed.Concat(others).Select(instance => KnownInstance.Of(instance, "me"));
    }

    [Theory]
    [InlineData("-resync-interval=0s", "from 1s to 24h")]
    [InlineData("-node-port-sync-type=1", "must be one of ExternalFirst, ")]
    [InlineData("-to-consul=false -to-k8s=false", "both false")]
    [InlineData("-consul-k8s-tag=", "cannot be empty")]
    [InlineData("-k8s-service-prefix=A_", "cannot begin the name")]
    public void Wrong_flags_are_explained(string arguments, string expected)
    {
        var flags = new SyncFlags();
        string? problem = flags.Table.TryParse(arguments.Split(' '), out _, out string error) ? flags.Problem : error;
        Assert.Contains(expected, problem, StringComparison.Ordinal);
    }

    private static string Describe(List<CatalogInstance> instances) => string.Join(
        ", ", instances.Select(one => $"{one.Service.Address}:{one.Service.Port} {one.IsReady}".Trim()).Order(StringComparer.Ordinal));

    private void Annotate(params string[] annotations)
    {
        foreach (string[] pair in annotations.Where(text => text.Length > 0).Select(text => text.Split('=', 2)))
        {
            _service.Metadata.Annotations["consul.hashicorp.com/service-" + pair[0]] = pair[1];
        }
    }

    private List<CatalogInstance> Translate(string arguments = "", string owner = "me")
    {
        var flags = new SyncFlags();
        Assert.True(flags.Table.TryParse(arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries), out _, out string error), error);

        // The slice comes twice, since endpoints can be in two slices at once.
        V1EndpointSlice slice = SyncResources.Reduce(_slice);
        IEnumerable<V1Node> nodes = _nodes.Items.Select(Projections.NodeAddresses);
        var state = new KubeState([slice, slice], nodes, flags.Settings.SyncIngresses ? [_ingress] : []);
        return new ServiceInstances(_service, flags.Settings with { Owner = owner }, _warnings.Add).Translate(state);
    }
}
