using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.Injection;

/// <summary>What worked without the sidecar works with it, or a warning says why.</summary>
public sealed class SideEffectTests
{
    private const string Main = "containers: [{name: main, ports: [{containerPort: 80}]}]";
    private const string Guaranteed = "containers: [{name: main, resources: {requests: {cpu: 1000m}, limits: {cpu: 1, memory: 1Gi}}}]";
    private const string Scrape = "prometheus.io/scrape=true;prometheus.io/port=9100";

    [Theory]
    [InlineData(Scrape, "20200", "9100/metrics")]
    [InlineData(Scrape + ";prometheus.io/path=stats?a=$(B)", "20200", "9100/stats?a=$$(B)")]
    [InlineData(Scrape + ";prometheus-scrape-port=9102", "9102", "9100/metrics")]
    [InlineData(Scrape + ";transparent-proxy=false;enable-metrics=true", "20200", "9100/metrics")]
    [InlineData(Scrape + ";enable-metrics-merging=true;service-metrics-port=81", "20200", "81/metrics")]
    [InlineData("prometheus.io/scrape=true", "20200", "80/metrics")]
    [InlineData(Scrape + ";transparent-proxy=false", "9100", null)]
    [InlineData(Scrape + ";transparent-proxy-exclude-inbound-ports=9100", "9100", null)]
    [InlineData("prometheus.io/scrape=false;prometheus.io/port=9100", "9100", null)]
    [InlineData("prometheus.io/scrape=true;prometheus.io/port=20200", "20200", null)]
    public void Metrics_that_the_sidecar_would_cut_off_are_merged(string annotations, string scrapedPort, string? merged)
    {
        const string Flag = "-merge-metrics-url=http://127.0.0.1:";
        foreach (string cluster in (string[])["metrics: {enabled: true}", "metrics: {enabled: false}"])
        {
            V1Pod pod = Injected(Pod(annotations), Context(cluster));

            Assert.Equal(scrapedPort, pod.GetAnnotation("prometheus.io/port"));
            Assert.Equal(merged, ProxyOf(pod).Command.SingleOrDefault(flag => flag.StartsWith(Flag))?[Flag.Length..]);
            Assert.Null(pod.GetAnnotation(MeshAnnotations.SideEffects));
        }
    }

    [Fact]
    public void Merging_opens_no_port_of_the_application()
    {
        V1Pod pod = Injected(Pod(Scrape + ";prometheus.io/path=/stats"));

        Assert.Equal("/metrics", pod.GetAnnotation("prometheus.io/path"));
        Assert.Equal(
            ["-exclude-inbound-port=20200", "-exclude-inbound-port=20600"],
            pod.Spec.InitContainers[0].Command.Where(flag => flag.StartsWith("-exclude-inbound")));
    }

    [Theory]
    [InlineData(Scrape + ";prometheus.io/scheme=https", "HTTPS")]
    [InlineData(Scrape + ";enable-metrics=false", "enable-metrics is false")]
    [InlineData(Scrape + ";enable-metrics-merging=false", "enable-metrics-merging is false")]
    [InlineData("prometheus.io/scrape=true;prometheus.io/port=9100,9101", "prometheus.io/port")]
    [InlineData("prometheus.io/scrape=true;prometheus.io/port=0", "prometheus.io/port")]
    public void Metrics_that_cannot_be_merged_cause_a_warning(string annotations, string cause)
    {
        InjectionResult result = PodInjector.Inject(Pod(annotations), Context());

        Assert.Contains(cause, Assert.Single(result.Warnings));
        Assert.Equal(result.Warnings[0], JsonPatch.Apply(Pod(annotations), result.Patch).GetAnnotation(MeshAnnotations.SideEffects));
    }

    [Theory]
    [InlineData("", "", "", "250m 128Mi")]
    [InlineData("sidecar-proxy-cpu-limit=1", "", "", "1 128Mi")]
    [InlineData("sidecar-proxy-cpu-limit=50m;sidecar-proxy-cpu-request=50m", "", "", "50m 128Mi")]
    [InlineData("", "resources: {requests: {cpu: 500m, memory: 32Mi}, limits: {memory: 64Mi}}", "", "500m 64Mi")]
    [InlineData("", "", "max: {cpu: 100m}, min: {memory: 256Mi}, maxLimitRequestRatio: {cpu: 2}", "100m 256Mi")]
    public void A_pod_of_the_class_Guaranteed_stays_in_it(string annotations, string mesh, string range, string expected)
    {
        var policy = new ResourcePolicy([Yaml.To<V1LimitRange>($"spec: {{limits: [{{type: Container, {range}}}]}}")], []);
        V1Pod pod = Injected(Pod(annotations, Guaranteed), Context(mesh: mesh) with { Policy = policy });

        Assert.Equal(2, pod.Spec.InitContainers.Count);
        Assert.All(
            pod.Spec.InitContainers, it => Assert.Equal((expected, expected), (Text(it.Resources.Requests), Text(it.Resources.Limits))));
        Assert.Null(pod.GetAnnotation(MeshAnnotations.SideEffects));

        static string Text(IDictionary<string, ResourceQuantity> amounts) => $"{amounts["cpu"]} {amounts["memory"]}";
    }

    [Fact]
    public void A_pod_that_leaves_the_class_Guaranteed_by_its_annotations_is_warned() => Assert.Contains(
        "Guaranteed", Assert.Single(PodInjector.Inject(Pod("sidecar-proxy-cpu-request=20m", Guaranteed), Context()).Warnings));

    [Theory]
    [InlineData("initContainers: [{name: setup}], " + Guaranteed)]
    [InlineData("containers: [{name: main, resources: {requests: {cpu: 500m}, limits: {cpu: 1, memory: 1Gi}}}]")]
    [InlineData("containers: [{name: main, resources: {limits: {memory: 1Gi}}}]")]
    public void The_sidecar_of_another_pod_gets_no_limits(string spec) => Assert.Empty(ProxyOf(Injected(Pod("", spec))).Resources.Limits);

    private static InjectionContext Context(string spec = "", string mesh = "")
    {
        ConsulCluster cluster = Yaml.To<ConsulCluster>($"spec: {{mesh: {{enabled: true, transparentProxy: true, {mesh}}}, {spec}}}");
        cluster.Metadata = new() { NamespaceProperty = "east", Name = "consul" };
        return new InjectionContext(new ClusterLayout(cluster, "consul"), "image", HasNativeSidecars: true);
    }

    /// <param name="annotations">NAME=VALUE, separated by semicolons. A name without a prefix gets that of consul-k8s.</param>
    private static V1Pod Pod(string annotations, string spec = Main)
    {
        V1Pod pod = Yaml.To<V1Pod>($"{{metadata: {{namespace: default}}, spec: {{{spec}}}}}");
        foreach (string[] pair in annotations.Split(';', StringSplitOptions.RemoveEmptyEntries).Select(text => text.Split('=', 2)))
        {
            pod.SetAnnotation(pair[0].Contains('/') ? pair[0] : MeshAnnotations.Prefix + pair[0], pair[1]);
        }

        return pod;
    }

    private static V1Pod Injected(V1Pod pod, InjectionContext? context = null) =>
        JsonPatch.Apply(pod, PodInjector.Inject(pod, context ?? Context()).Patch);

    private static V1Container ProxyOf(V1Pod pod) => MeshPod.ContainersOf(pod).Single(it => it.Name == MeshPod.ProxyContainer);
}
