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
    [InlineData(Scrape + ";prometheus.io/param_z=a&b;prometheus.io/param_format=text", "20200", "9100/metrics?format=text&z=a%26b")]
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

    [Theory]
    [InlineData("false", Main, 9100)]
    [InlineData("false", "containers: [{name: main}]", 9100)]
    [InlineData("true", Main, 80)]
    public void Merging_reads_the_port_of_the_service_only_if_metrics_are_turned_on(string hasMetrics, string spec, int port)
    {
        V1Pod pod = Injected(Pod(Scrape + ";enable-metrics-merging=true", spec), Context($"metrics: {{enabled: {hasMetrics}}}"));
        Assert.Contains($"-merge-metrics-url=http://127.0.0.1:{port}/metrics", ProxyOf(pod).Command);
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
    [InlineData("", "", "")]
    [InlineData("sidecar-proxy-cpu-limit=1;sidecar-proxy-memory-limit=1Gi", "", "")]
    [InlineData("", "resources: {requests: {cpu: 50m}, limits: {cpu: 2, memory: 1Gi}}", "")]
    [InlineData("", "", "default: {cpu: 1, memory: 1Gi}")]
    public void A_pod_that_loses_the_class_Guaranteed_is_warned_and_its_sidecar_has_the_usual_amounts(
        string annotations, string mesh, string range)
    {
        var policy = new ResourcePolicy([Yaml.To<V1LimitRange>($"spec: {{limits: [{{type: Container, {range}}}]}}")], []);
        InjectionContext context = Context(mesh: mesh) with { Policy = policy };
        V1Pod pod = Injected(Pod(annotations, Guaranteed), context);

        Assert.Equal(AmountsOf(Injected(Pod(annotations), context)), AmountsOf(pod));
        Assert.Equal(GuaranteedClass.Warning, pod.GetAnnotation(MeshAnnotations.SideEffects));

        static string AmountsOf(V1Pod injected) => PodPatch.ToNode(ProxyOf(injected).Resources).ToJsonString();
    }

    [Theory]
    [InlineData("sidecar-proxy-cpu-request=1;sidecar-proxy-cpu-limit=1;sidecar-proxy-memory-request=1G;sidecar-proxy-memory-limit=1G", "")]
    [InlineData("", "resources: {requests: {cpu: 500m, memory: 64Mi}, limits: {cpu: 500m, memory: 64Mi}}")]
    public void Equal_requests_and_limits_keep_the_class_Guaranteed(string annotations, string mesh)
    {
        V1Pod pod = Injected(Pod(annotations, Guaranteed), Context(mesh: mesh));

        Assert.Equal([true, true], pod.Spec.InitContainers.Select(it => GuaranteedClass.Allows(it.Resources)));
        Assert.Null(pod.GetAnnotation(MeshAnnotations.SideEffects));
    }

    [Theory]
    [InlineData("initContainers: [{name: setup}], " + Guaranteed)]
    [InlineData("containers: [{name: main, resources: {requests: {cpu: 500m}, limits: {cpu: 1, memory: 1Gi}}}]")]
    [InlineData("containers: [{name: main, resources: {limits: {memory: 1Gi}}}]")]
    public void A_pod_of_another_class_is_not_warned(string spec) => Assert.Empty(PodInjector.Inject(Pod("", spec), Context()).Warnings);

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
