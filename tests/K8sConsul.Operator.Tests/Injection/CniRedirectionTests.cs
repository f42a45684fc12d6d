using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.Injection;

public sealed class CniRedirectionTests
{
    private const string Flags = "-proxy-uid=5995 -proxy-inbound-port=20000 -proxy-outbound-port=15001 -exclude-inbound-port=20600";
    private const string ProbedSidecar = "{name: late, restartPolicy: Always, startupProbe: {tcpSocket: {port: 7}}}";

    [Theory]
    [InlineData(true, "", Flags)]
    [InlineData(true, "initContainers: [{name: setup}],", Flags)]
    [InlineData(false, "", Flags)]
    [InlineData(false, "initContainers: [{name: setup}],", null)]
    public void The_init_container_waits_without_privileges_and_earlier_ones_keep_their_network(bool isNative, string spec, string? early)
    {
        V1Pod pod = Injected("", spec, isNative);

        V1Container init = InitOf(pod);
        Assert.Equal("consul-cni wait " + Flags, string.Join(' ', init.Command));
        Assert.Equal((5995, true), (init.SecurityContext.RunAsUser, init.SecurityContext.RunAsNonRoot));
        Assert.Null(init.SecurityContext.Capabilities.Add);
        Assert.Equal(early, pod.GetAnnotation(CniRedirection.Annotation));
        Assert.True(LateContainers.PatchOf(pod).IsEmpty);
    }

    [Theory]
    [InlineData("", "", false)]
    [InlineData("consul.hashicorp.com/transparent-proxy-cni: 'false'", "", true)]
    [InlineData("", "hostUsers: false,", true)]
    [InlineData("k8sconsul.io/redirect-traffic: copied", "", false)]
    public void A_pod_that_the_plugin_does_not_serve_redirects_its_own_traffic(string annotations, string spec, bool hasCni)
    {
        V1Pod pod = Injected(annotations, spec, hasCni: hasCni);

        Assert.Equal("consul connect redirect-traffic " + Flags, string.Join(' ', InitOf(pod).Command));
        Assert.Contains("NET_ADMIN", InitOf(pod).SecurityContext.Capabilities.Add);
        Assert.Empty(pod.GetAnnotation(CniRedirection.Annotation) ?? "");
    }

    [Fact]
    public void A_pod_with_explicit_upstreams_is_not_redirected()
    {
        V1Pod pod = Injected("consul.hashicorp.com/transparent-proxy: 'false'", "");

        Assert.DoesNotContain(pod.Spec.InitContainers, container => container.Name == ProxyContainers.InitName);
        Assert.Null(pod.GetAnnotation(CniRedirection.Annotation));
    }

    [Theory]
    [InlineData(true, 0, "{name: late}", "")]
    [InlineData(false, 1, "{name: late}", "")]
    [InlineData(true, 2, "{name: late}", Flags)]
    [InlineData(true, 0, ProbedSidecar, Flags + " -exclude-inbound-port=20300")]
    public void The_annotation_follows_a_container_of_a_later_webhook(bool isNative, int index, string container, string expected)
    {
        V1Pod pod = Injected("", "", isNative);
        pod.Spec.InitContainers.Insert(index, Yaml.To<V1Container>(container));

        pod = JsonPatch.Apply(pod, LateContainers.PatchOf(pod).ToJson());

        Assert.Equal(expected, pod.GetAnnotation(CniRedirection.Annotation));
        Assert.True(LateContainers.PatchOf(pod).IsEmpty);
    }

    private static V1Container InitOf(V1Pod pod) => pod.Spec.InitContainers.Single(container => container.Name == ProxyContainers.InitName);

    private static V1Pod Injected(string annotations, string spec, bool isNative = true, bool hasCni = true)
    {
        ConsulCluster cluster =
            Yaml.To<ConsulCluster>("{metadata: {name: consul, namespace: east}, spec: {mesh: {enabled: true, transparentProxy: true}}}");
        var layout = new ClusterLayout(cluster, "consul") { Platform = Platform.Default with { HasCni = hasCni } };
        V1Pod pod = Yaml.To<V1Pod>(
            $"{{metadata: {{namespace: default, annotations: {{{annotations}}}}}, spec: {{{spec} containers: [{{name: main}}]}}}}");
        return JsonPatch.Apply(pod, PodInjector.Inject(pod, new InjectionContext(layout, "image", isNative)).Patch);
    }
}
