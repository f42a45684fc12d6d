using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Go;
using K8sConsul.Operator.Gateways;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.Gateways;

public sealed class GatewayPodTests
{
    private static readonly ClusterLayout Layout = new(
        Yaml.To<ConsulCluster>("{metadata: {name: consul, namespace: east}, spec: {acl: {enabled: true}, mesh: {enabled: true}}}"), "consul");

    private static readonly GatewayPod Api = new(GatewayKinds.Api, "door--shop", "door", "image") { Arguments = ["-gateway=api"] };

    [Fact]
    public void The_registrator_recognizes_the_pod_and_the_webhook_leaves_it_alone()
    {
        KeyValuePair<string, string>[] own =
            [new(MeshAnnotations.Inject, "true"), new(MeshAnnotations.Prefix + GatewayAnnotations.Kind, GatewayKinds.Mesh)];
        V1Pod pod = PodOf(Api with { Cluster = Layout, Annotations = own });

        MeshPod mesh = MeshPod.Read(pod, new MeshAnnotations(pod), MeshIdentities.Of(Layout.Cluster));

        Assert.Equal(("east/consul", GatewayKinds.Api, "door--shop"), (MeshPod.ClusterOf(pod), mesh.GatewayKind, mesh.Services[0].Name));
        Assert.False(PodInjector.IsWanted(pod, byDefault: true));
        Assert.Contains("-login-method=k8s-mesh", pod.Spec.Containers[0].Command);
    }

    [Fact]
    public void A_gateway_without_a_cluster_has_no_agent()
    {
        V1Pod pod = PodOf(Api);

        Assert.Null(MeshPod.ClusterOf(pod));
        Assert.False(PodInjector.IsWanted(pod, byDefault: true));
        Assert.Empty(pod.Spec.Volumes);
        Assert.DoesNotContain(pod.Spec.Containers[0].Command, flag => flag.StartsWith("-login", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(80, true)]
    [InlineData(1023, true)]
    [InlineData(1024, false)]
    public void A_privileged_port_needs_no_root(int port, bool needsSysctl)
    {
        V1PodSecurityContext security = PodOf(Api with { Ports = [PodParts.Port("http", port)] }).Spec.SecurityContext;

        Assert.Equal((true, needsSysctl), (security.RunAsNonRoot, security.Sysctls is not null));
    }

    [Fact]
    public void The_kubelet_waits_for_the_whole_drain()
    {
        V1PodSpec pod = PodOf(Api).Spec;

        Assert.True(pod.TerminationGracePeriodSeconds > SecondsOf("-shutdown-delay") + (2 * SecondsOf("-drain-timeout")));

        double SecondsOf(string name)
        {
            string value = pod.Containers[0].Command.Select(flag => flag.Split('=')).Single(flag => flag[0] == name)[1];
            Assert.True(GoDuration.TryParse(value, out TimeSpan duration, out _));
            return duration.TotalSeconds;
        }
    }

    private static V1Pod PodOf(GatewayPod gateway)
    {
        V1PodTemplateSpec template = gateway.Template();
        return new V1Pod { Metadata = template.Metadata with { NamespaceProperty = "shop" }, Spec = template.Spec };
    }
}
