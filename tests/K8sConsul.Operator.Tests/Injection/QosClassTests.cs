using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.Injection;

/// <summary>A real API server validates the amounts of an injected pod, and computes its class.</summary>
[CiTier]
public sealed class QosClassTests : NamespaceTest
{
    private const string Limits = "resources: {limits: {cpu: 1, memory: 1Gi}}";

    [Theory]
    [InlineData("", Limits, "resources: {requests: {cpu: 1, memory: 64Mi}, limits: {cpu: 1, memory: 64Mi}}")]
    [InlineData(Limits, Limits, "")]
    [InlineData(Limits, Limits, "resources: {limits: {memory: 64Mi}}")]
    [InlineData(Limits, "", "resources: {limits: {cpu: 2}}")]
    [InlineData("", "resources: {requests: {cpu: 1}}", "")]
    public async Task A_pod_keeps_its_class(string ofPod, string ofContainer, string ofMesh)
    {
        ConsulCluster cluster = Yaml.To<ConsulCluster>($"spec: {{mesh: {{enabled: true, {ofMesh}}}}}");
        cluster.Metadata = Named("consul");
        V1Pod plain = Yaml.To<V1Pod>(
            $"spec: {{serviceAccountName: web, containers: [{{name: main, image: image, {ofContainer}}}], {ofPod}}}");
        plain.Metadata = Named("plain");
        plain = await Api.CreateAsync(KubeResources.Pods, plain, default);

        var copy = new V1Pod { Metadata = Named("meshed"), Spec = plain.Spec };
        var context = new InjectionContext(new ClusterLayout(cluster, "consul"), "image", HasNativeSidecars: true);
        V1Pod meshed = await Api.CreateAsync(KubeResources.Pods, JsonPatch.Apply(copy, PodInjector.Inject(copy, context).Patch), default);

        Assert.Equal(plain.Status.QosClass, meshed.Status.QosClass);
    }
}
