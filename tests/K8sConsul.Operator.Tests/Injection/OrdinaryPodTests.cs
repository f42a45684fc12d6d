using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.Injection;

/// <summary>A pod that starts and becomes ready without the sidecar does so with it.</summary>
public sealed class OrdinaryPodTests
{
    private const string Main = "containers: [{name: main, ports: [{containerPort: 80}], readinessProbe: {httpGet: {port: 80}}}]";
    private const string Sidecar =
        "{name: late, restartPolicy: Always, startupProbe: {tcpSocket: {port: 7}}, livenessProbe: {httpGet: {port: 7, path: /up}}}";

    private static readonly InjectionContext Context = new(
        new ClusterLayout(
            Yaml.To<ConsulCluster>("{metadata: {name: consul, namespace: east}, spec: {mesh: {enabled: true, transparentProxy: true}}}"),
            "consul"),
        "image",
        HasNativeSidecars: true);

    [Theory]
    [InlineData(null, "/")]
    [InlineData("ok?full=1&a=b", "/ok?full=1&a=b")]
    [InlineData("?full", "/?full")]
    [InlineData("/a b/é#top", "/a%20b/%C3%A9")]
    [InlineData("/a%2Fb//../c", "/a%2Fb//../c")]
    [InlineData("/100%?x", "/100%25%3Fx")]
    [InlineData("//health", "/")]
    [InlineData("http://localhost:8080/health", "/health")]
    public void A_path_is_read_as_the_kubelet_reads_it(string? path, string target) => Assert.Equal(target, ProbeTarget.Of(path));

    [Theory]
    [InlineData("livenessProbe: {httpGet: {port: 80, host: example.org}}", "")]
    [InlineData("livenessProbe: {httpGet: {port: undeclared}}", "")]
    [InlineData("livenessProbe: {exec: {command: [ok]}}", "")]
    [InlineData("ports: [{containerPort: 20300}], livenessProbe: {tcpSocket: {port: 20301}}", "-probe=tcp:20302:20301")]
    [InlineData("lifecycle: {preStop: {httpGet: {port: 81, path: '/$(X)?a'}}}", "-probe=http:20300:81:/$$(X)")]
    public void Probes_get_free_ports_or_stay_as_they_are(string fields, string flags) =>
        Assert.Equal(flags, ProbeFlags(Injected($"containers: [{{name: main, {fields}}}]")));

    [Fact]
    public void The_whole_request_is_a_variable_and_the_flags_are_those_of_the_first_release()
    {
        V1Container proxy = ProxyOf(Injected(
            "containers: [{name: main, livenessProbe: {httpGet: {port: 80, path: '/a?b', httpHeaders: [{name: Host, value: $(X)}]}}}]"));

        Assert.Equal("""{"target":"/a?b","headers":[["Host","$$(X)"]],"hook":false}""", Variable(proxy, "K8SCONSUL_PROBE_20300"));
        Assert.Equal(
            ["-proxy-id", "-wait-for-registration", "-admin-addr", "-log-level", "-probe"],
            proxy.Command.Skip(3).Select(flag => flag.Split('=')[0]));
    }

    [Theory]
    [InlineData("ClusterFirst", "10.0.0.9", "consul-local-agent.east.svc.cluster.local:8500")]
    [InlineData("None", "10.0.0.9", "consul-local-agent.east.svc.cluster.local:8500")]
    [InlineData("Default", "10.0.0.9", "10.0.0.9:8500")]
    [InlineData("Default", "fd00::9", "[fd00::9]:8500")]
    public void The_proxy_finds_its_agent_without_cluster_DNS(string policy, string ip, string address)
    {
        V1Container proxy = ProxyOf(Injected($"dnsPolicy: {policy}, {Main}", Context with { AgentIp = ip }));
        Assert.EndsWith(address, Variable(proxy, "CONSUL_HTTP_ADDR"));
        Assert.Equal(ip, Variable(proxy, "K8SCONSUL_AGENT_IP"));
    }

    [Theory]
    [InlineData("", "", "", "cpu=20m memory=48Mi |")]
    [InlineData("", "hard: {requests.cpu: 1, pods: 5}", "", "cpu=20m memory=48Mi |")]
    [InlineData("", "hard: {limits.memory: 1Gi}", "", "cpu=20m memory=48Mi | memory=128Mi")]
    [InlineData("", "hard: {limits.cpu: 1}, scopes: [Terminating]", "", "cpu=20m memory=48Mi |")]
    [InlineData("", "hard: {limits.cpu: 1}, scopes: [Terminating]", "activeDeadlineSeconds: 9,", "cpu=20m memory=48Mi | cpu=250m")]
    [InlineData(
        "", "hard: {limits.cpu: 1}, scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: In, values: [high]}]}",
        "priorityClassName: low,", "cpu=20m memory=48Mi |")]
    [InlineData("default: {cpu: 1}", "hard: {limits.cpu: 9}", "", "cpu=20m memory=48Mi |")]
    [InlineData("min: {cpu: 100m, memory: 64Mi}", "", "", "cpu=100m memory=64Mi |")]
    [InlineData("min: {cpu: 500m}", "hard: {limits.cpu: 9}", "", "cpu=500m memory=48Mi | cpu=500m")]
    [InlineData("max: {memory: 40Mi}, default: {memory: 40Mi}", "", "", "cpu=20m memory=40Mi |")]
    [InlineData("default: {cpu: 1}, maxLimitRequestRatio: {cpu: 3}", "", "", "cpu=334m memory=48Mi |")]
    [InlineData("maxLimitRequestRatio: {memory: 2}", "", "", "cpu=20m memory=64Mi | memory=128Mi")]
    [InlineData("", "hard: {limits.cpu: 9}", "resources: {requests: {cpu: 1}},", "memory=48Mi |")]
    public void The_sidecar_gets_only_the_amounts_that_its_namespace_demands(string range, string quota, string fields, string expected)
    {
        var policy = new ResourcePolicy(
            [Yaml.To<V1LimitRange>($"spec: {{limits: [{{type: Container, {range}}}]}}")], [Yaml.To<V1ResourceQuota>($"spec: {{{quota}}}")]);
        V1ResourceRequirements resources = ProxyOf(Injected(fields + Main, Context with { Policy = policy })).Resources;

        Assert.Equal(expected, $"{Text(resources.Requests)} | {Text(resources.Limits)}".Trim());

        static string Text(IDictionary<string, ResourceQuantity>? amounts) =>
            string.Join(' ', amounts?.Select(amount => $"{amount.Key}={amount.Value}").Order() ?? Enumerable.Empty<string>());
    }

    [Theory]
    [InlineData(true, 0, "consul-connect-inject-init consul-dataplane late", " -probe=http:20301:7:/up -probe=tcp:20302:7")]
    [InlineData(true, 2, "consul-connect-inject-init consul-dataplane late", " -probe=http:20301:7:/up -probe=tcp:20302:7")]
    [InlineData(false, 1, "late consul-connect-inject-init", " -probe=http:20301:7:/up")]
    public void A_container_of_a_later_webhook_is_fitted_in_once(bool isNative, int index, string order, string flags)
    {
        V1Pod pod = Injected(Main, Context with { HasNativeSidecars = isNative });
        Assert.True(LateContainers.PatchOf(pod).IsEmpty);
        pod.Spec.InitContainers.Insert(index, Yaml.To<V1Container>(Sidecar));

        pod = JsonPatch.Apply(pod, LateContainers.PatchOf(pod).ToJson());

        Assert.Equal(order, string.Join(' ', pod.Spec.InitContainers.Select(container => container.Name)));
        Assert.Equal("-probe=http:20300:80:/" + flags, ProbeFlags(pod));
        Assert.Contains("/up", Variable(ProxyOf(pod), "K8SCONSUL_PROBE_20301"));
        Assert.Contains("-exclude-inbound-port=20301", pod.Spec.InitContainers.Single(it => it.Name == ProxyContainers.InitName).Command);
        Assert.True(LateContainers.PatchOf(pod).IsEmpty);
    }

    [Theory]
    [InlineData("", "", true)]
    [InlineData("annotations: {consul.hashicorp.com/connect-inject: 'false'}", "", false)]
    [InlineData("labels: {consul.hashicorp.com/connect-inject: 'false'}", "", false)]
    [InlineData("annotations: {kubernetes.io/config.mirror: a}", "", false)]
    [InlineData("labels: {acme.cert-manager.io/http01-solver: 'true'}", "", false)]
    [InlineData("", "hostNetwork: true,", false)]
    [InlineData("", "os: {name: windows},", false)]
    public void Injection_by_default_skips_pods_that_decline_or_cannot_have_a_proxy(string metadata, string fields, bool isWanted)
    {
        V1Pod pod = Yaml.To<V1Pod>($"{{metadata: {{{metadata}}}, spec: {{{fields} {Main}}}}}");
        Assert.Equal(isWanted, PodInjector.IsWanted(pod, byDefault: true));
        Assert.False(PodInjector.IsWanted(pod));
    }

    private static V1Pod Injected(string spec, InjectionContext? context = null)
    {
        V1Pod pod = Yaml.To<V1Pod>($"{{metadata: {{namespace: default}}, spec: {{{spec}}}}}");
        return JsonPatch.Apply(pod, PodInjector.Inject(pod, context ?? Context).Patch);
    }

    private static V1Container ProxyOf(V1Pod pod) => MeshPod.ContainersOf(pod).Single(container => container.Name == MeshPod.ProxyContainer);

    private static string ProbeFlags(V1Pod pod) => string.Join(' ', ProxyOf(pod).Command.Where(flag => flag.StartsWith("-probe=")));

    private static string Variable(V1Container container, string name) => container.Env.Single(variable => variable.Name == name).Value;
}
