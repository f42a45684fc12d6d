using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Reconcilers;

namespace K8sConsul.Operator.Tests.Reconciliation;

/// <summary><c>spec.machines</c> at a real API server.</summary>
[CiTier]
public sealed class MachinesSpecTests
{
    private const string Secured = "tls: {mode: auto}, acl: {enabled: true}";

    [Theory]
    [InlineData("acl: {enabled: true}", MachinesSpec.NeedsTls)]
    [InlineData("acl: {enabled: true}, tls: {mode: auto, verify: false}", MachinesSpec.NeedsTls)]
    [InlineData("tls: {mode: auto}", MachinesSpec.NeedsAcls)]
    [InlineData("tls: {mode: auto}, acl: {enabled: true, defaultPolicy: allow}", MachinesSpec.NeedsAcls)]
    [InlineData(Secured + ", gossip: {encryption: false}", MachinesSpec.NeedsGossipKey)]
    public async Task The_API_server_and_the_operator_refuse_the_same_combinations(string other, string message)
    {
        string spec = $"machines: {{enabled: true}}, {other}";

        KubeApiException rejected = await Assert.ThrowsAsync<KubeApiException>(() => TestCluster.CreateAsync(spec));

        Assert.Contains(message, rejected.Message, StringComparison.Ordinal);
        Assert.Equal(message, MachinesReconciler.WhyInvalid(Yaml.To<ConsulCluster>($"spec: {{{spec}}}").Spec));
    }

    [Fact]
    public async Task The_first_servers_of_a_new_cluster_have_the_address_of_the_Service()
    {
        using TestCluster cluster = await TestCluster.RunningAsync(Secured + ", machines: {enabled: true}, servers: {replicas: 1}");

        Assert.Equal((await cluster.GetAsync(KubeResources.Services, "consul-machines")).Spec.ClusterIP, cluster.Status.Machines!.Address);
        Assert.Equal(1, cluster.Nodes.ServerStarts);
    }
}
