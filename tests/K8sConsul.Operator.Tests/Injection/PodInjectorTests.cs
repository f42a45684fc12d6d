using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.Injection;

public sealed class PodInjectorTests
{
    private const string Grants =
        "identities: [{namespace: shop, services: [cart]}, {namespace: shop, serviceAccount: x, services: [a, b]}]";

    [Theory]
    [InlineData("default/web", "", true, "web")]
    [InlineData("other/web", "", true, "web--other")]
    [InlineData("shop/cart", "", true, "cart")]
    [InlineData("other/cart", "", true, "cart--other")]
    [InlineData("shop/x", "connect-service=a, b;connect-service-port=http,81", true, "a,b")]
    [InlineData("default/default", "", false, "main")]
    [InlineData("other/default", "", false, "main--other")]
    [InlineData("default/web", "connect-service=api", false, "api")]
    public void A_service_is_named_after_namespace_and_account(string account, string annotations, bool hasAcls, string expected) =>
        Assert.Equal(
            expected, Injected(Pod(annotations, account), Context(hasAcls)).GetAnnotation(MeshAnnotations.Prefix + "connect-service"));

    [Theory]
    [InlineData("other/web", "connect-service=web", "the name is web--other")]
    [InlineData("other/web", "service-name=web", "the name is web--other")]
    [InlineData("default/web", "connect-service=api", "named after its account")]
    [InlineData("default/web", "connect-service=web,api;connect-service-port=80,81", "named after its account")]
    [InlineData("default/web--other", "", "named after its account")]
    [InlineData("default/web", "connect-service=WEB", "not a valid name")]
    [InlineData("default/web-sidecar-proxy", "", "not a valid name")]
    [InlineData("default/cart", "", "reserved")]
    [InlineData("default/default", "", "account of its own")]
    [InlineData("shop/x", "connect-service=a,b", "one port for each")]
    [InlineData("shop/x", "connect-service=a,b;connect-service-port=80,81;transparent-proxy=true", "several services")]
    [InlineData("default/web", "connect-service-port=grpc", "no container has")]
    [InlineData("default/web", "connect-service-port=20000", "port 20000 is used twice")]
    [InlineData("default/web", "connect-service-upstreams=a:1,b:1", "port 1 is used twice")]
    [InlineData("default/web", "connect-service-upstreams=a:8080", "port 8080 is used twice")]
    [InlineData("default/web", "connect-service-upstreams=a:1,a.svc:2", "listed twice")]
    [InlineData("default/web", "connect-service-upstreams=a:65536", "not a number")]
    [InlineData("default/web", "connect-service-upstreams=a.svc.b.ns:1", "is not NAME:PORT")]
    [InlineData("default/web", "connect-service-upstreams=a.svc..peer:1", "is not NAME:PORT")]
    [InlineData("default/web", "gateway-kind=api-gateway", "create a Gateway resource")]
    [InlineData("default/web", "transparent-proxy=maybe", "neither true nor false")]
    [InlineData("default/web", "transparent-proxy=true;transparent-proxy-exclude-outbound-cidrs=10.0.0.0/8 -j X", "CIDR")]
    [InlineData("default/web", "sidecar-proxy-cpu-limit=1e999999999", "quantity")]
    [InlineData("default/web", "proxy-config-map=[]", "JSON object")]
    [InlineData("default/web", "gateway-kind=mesh-gateway", "cannot make itself a mesh-gateway")]
    [InlineData("east/web", "gateway-kind=terminating-gateway", "cannot make itself a terminating-gateway")]
    [InlineData("default/web", "gateway-kind=Mesh-Gateway", "is none of")]
    [InlineData("default/web", "gateway-kind=ingress-gateway", "image auto")]
    public void A_refusal_names_its_cause(string account, string annotations, string cause) =>
        Assert.Contains(cause, Assert.Throws<InjectionException>(() => Injected(Pod(annotations, account))).Message);

    [Theory]
    [InlineData("", "-login-meta=pod-uid=$(POD_UID)")]
    [InlineData("", "https://consul-local-agent.east.svc.cluster.local:8501")]
    [InlineData("connect-service-upstreams=my-db:5432:dc2", """{"name":"MY_DB_CONNECT_SERVICE_PORT","value":"5432"}""")]
    [InlineData("sidecar-proxy-memory-limit=96Mi", """{"memory":"96Mi"}""")]
    [InlineData("enable-metrics=true;prometheus-scrape-port=9102", "\"prometheus.io/port\":\"9102\"")]
    [InlineData("enable-metrics=true;enable-metrics-merging=true;service-metrics-path=/$(X)", "url=http://127.0.0.1:8080/$$(X)")]
    [InlineData("transparent-proxy=true;transparent-proxy-exclude-uids=7, 8", "\"-exclude-uid=7\",\"-exclude-uid=8\"")]
    public void Annotations_take_effect(string annotations, string expected)
    {
        V1Pod pod = Injected(Pod(annotations));
        Assert.Contains(expected, KubeJson.Serialize(pod));
        Assert.Null(pod.GetAnnotation(MeshAnnotations.Ignored));
        Assert.False(PodInjector.IsWanted(pod));
    }

    [Theory]
    [InlineData("envoy-extra-args")]
    [InlineData("consul-dns")]
    [InlineData("connect-service-upstream")]
    [InlineData("transparent-proxy-exclude-uids")]
    public void An_annotation_without_effect_gives_a_warning(string name) =>
        Assert.Contains(name, Assert.Single(PodInjector.Inject(Pod(name + "=1;service-meta-a=b"), Context()).Warnings));

    [Theory]
    [InlineData(true, "consul-connect-inject-init consul-dataplane setup | main")]
    [InlineData(false, "setup consul-connect-inject-init | consul-dataplane main")]
    public void No_container_is_redirected_before_the_proxy_runs(bool hasNativeSidecars, string order)
    {
        V1Pod pod = Injected(Pod("transparent-proxy=true"), Context() with { HasNativeSidecars = hasNativeSidecars });
        V1Container proxy = MeshPod.ContainersOf(pod).Single(container => container.Name == MeshPod.ProxyContainer);
        V1Container main = pod.Spec.Containers[^1];

        Assert.Equal(order, $"{Names(pod.Spec.InitContainers)} | {Names(pod.Spec.Containers)}");
        Assert.Equal(!hasNativeSidecars, proxy.Command.Contains("-shutdown-grace-period=30s") && proxy.Lifecycle is not null);
        Assert.Equal(
            ["-probe=tcp:20300:8080", "-probe=https:20301:8080:/ok", "-probe=grpc:20302:9"],
            proxy.Command.Where(it => it.Contains("-probe")));
        Assert.Equal(
            ("20300", "20301", 20302),
            (main.LivenessProbe.HttpGet.Port.Value, main.ReadinessProbe.HttpGet.Port.Value, main.StartupProbe.Grpc.Port));

        static string Names(IList<V1Container> containers) => string.Join(' ', containers.Select(container => container.Name));
    }

    [Fact]
    [Searched]
    public void Any_annotation_is_injected_or_refused()
    {
        string[] names =
        [
            "connect-service", "connect-service-port", "connect-service-upstreams", "proxy-config-map", "sidecar-proxy-cpu-limit",
            "transparent-proxy-exclude-outbound-cidrs", "transparent-proxy-exclude-inbound-ports", "connect-inject-mount-volume",
        ];
        string[] parts = ["web", ":", ",", ".", "svc", "1", "0", "99999999999", "/", "{", "}", "\"", "-", " ", "m", "Ti", "é", "http"];
        var random = new Random(FreshSeed.Or(1));
        InjectionContext context = Context();
        V1Pod pod = Pod("transparent-proxy=true");
        for (int round = 0; round < 2000; round++)
        {
            string name = MeshAnnotations.Prefix + names[round % names.Length];
            pod.SetAnnotation(name, string.Concat(random.GetItems(parts, random.Next(5))));
            Exception? failure = Record.Exception(() => PodInjector.Inject(pod, context));
            Assert.True(failure is null or InjectionException, $"{name}={pod.GetAnnotation(name)}: {failure}");
            pod.Metadata.Annotations.Remove(name);
        }
    }

    private static ConsulCluster Cluster(string name, string mesh) =>
        Yaml.To<ConsulCluster>($"{{metadata: {{name: {name}, namespace: east}}, spec: {{mesh: {{enabled: true, {mesh}}} }} }}");

    [Theory]
    [InlineData("defaultNamespace: other", "web--default")]
    [InlineData("transparentProxy: true", "NET_ADMIN")]
    [InlineData("resources: {limits: {memory: 77Mi}}", "77Mi")]
    public void Settings_of_the_cluster_reach_new_pods(string setting, string expected)
    {
        ConsulCluster cluster = Cluster("consul", setting);
        var context = new InjectionContext(new ClusterLayout(cluster, "consul"), "image", HasNativeSidecars: true);

        Assert.Contains(expected, KubeJson.Serialize(Injected(Pod(""), context)));
        Assert.DoesNotContain(expected, KubeJson.Serialize(Injected(Pod(""))));
    }

    [Theory]
    [InlineData(null, "", "cluster operator")]
    [InlineData(null, "own operator", "own operator cluster")]
    [InlineData("pinned", "own", "own cluster")]
    public void The_image_of_the_proxy_comes_with_the_names_of_its_pull_secrets(string? image, string own, string expected)
    {
        InjectionContext context = Context();
        context.Layout.Cluster.Spec.Image = image;
        context.Layout.Cluster.Spec.ImagePullSecrets = [new() { Name = "cluster" }];
        context = context with { Layout = context.Layout with { Platform = new Platform { ImagePullSecrets = ["operator"] } } };
        V1Pod pod = Pod("");
        pod.Spec.ImagePullSecrets = own.Length == 0 ? null : [.. own.Split(' ').Select(name => new V1LocalObjectReference { Name = name })];

        Assert.Equal(expected, string.Join(' ', Injected(pod, context).Spec.ImagePullSecrets.Select(secret => secret.Name)));
    }

    private static InjectionContext Context(bool hasAcls = true)
    {
        ConsulCluster cluster = Cluster("consul", Grants);
        (cluster.Spec.Acl.Enabled, cluster.Spec.Tls.Mode) = (hasAcls, "auto");
        return new InjectionContext(new ClusterLayout(cluster, "consul"), "image", HasNativeSidecars: true);
    }

    private static V1Pod Pod(string annotations, string account = "default/web")
    {
        V1Pod pod = Yaml.To<V1Pod>($$"""
            metadata: {namespace: {{account.Split('/')[0]}} }
            spec:
              serviceAccountName: {{account.Split('/')[1]}}
              initContainers: [{name: setup}]
              containers:
                - name: main
                  ports: [{name: http, containerPort: 8080}]
                  livenessProbe: {tcpSocket: {port: 8080} }
                  readinessProbe: {httpGet: {port: http, path: "ok?full", scheme: HTTPS} }
                  startupProbe: {grpc: {port: 9} }
            """);
        pod.Metadata.Annotations = ("connect-inject=true;" + annotations).Split(';', StringSplitOptions.RemoveEmptyEntries)
            .Select(pair => pair.Split('=', 2)).ToDictionary(pair => MeshAnnotations.Prefix + pair[0], pair => pair[1]);
        return pod;
    }

    private static V1Pod Injected(V1Pod pod, InjectionContext? context = null) =>
        JsonPatch.Apply(pod, PodInjector.Inject(pod, context ?? Context()).Patch);
}
