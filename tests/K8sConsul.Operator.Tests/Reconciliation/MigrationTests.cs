using System.Text.Json.Nodes;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using K8sConsul.Operator.Reconcilers;

namespace K8sConsul.Operator.Tests.Reconciliation;

/// <summary>A cluster with <c>spec.migration</c>, whose servers relay to HashiCorp's Consul.</summary>
[CiTier]
public sealed class MigrationTests
{
    private const string Migration = "migration: {source: ['http://192.0.2.1:8500', 'http://[2001:db8::1]:8500']}";
    private const string Plain = "gossip: {encryption: false}";

    [Theory]
    [InlineData("logLevel: info", MigrationSpec.NeedsGossipKey)]
    [InlineData(Plain + ", acl: {enabled: true}", MigrationSpec.NeedsToken)]
    [InlineData(Plain + ", tls: {mode: auto}", MigrationSpec.NeedsCa)]
    [InlineData(Plain + ", mesh: {enabled: true}", MigrationSpec.ExcludesFeatures)]
    [InlineData(Plain + ", mesh: {ca: {provider: consul}}", MigrationSpec.ExcludesFeatures)]
    [InlineData(Plain + ", federation: {}", MigrationSpec.ExcludesFeatures)]
    public async Task The_API_server_and_the_operator_refuse_the_same_combinations(string other, string message)
    {
        string spec = $"{Migration}, {other}";

        KubeApiException rejected = await Assert.ThrowsAsync<KubeApiException>(() => TestCluster.CreateAsync(spec));
        ReconcileException refused = Assert.Throws<ReconcileException>(
            () => MigrationReconciler.ValidateCombination(Yaml.To<ConsulCluster>($"spec: {{{spec}}}").Spec));

        Assert.Contains(message, rejected.Message);
        Assert.Equal(message, refused.Message);
    }

    [Fact]
    public async Task The_field_is_removed_only_after_the_switch_and_can_return_for_the_way_back()
    {
        using TestCluster cluster = await RelayingAsync();
        JsonNode file = JsonNode.Parse((await cluster.GetAsync(KubeResources.ConfigMaps, "consul-server-config")).Data["server.json"])!;
        Assert.Equal("""["192.0.2.1","2001:db8::1"]""", file["start_join"]!.ToJsonString());
        Assert.Equal("client", (await cluster.GetAsync(KubeResources.Services, "consul")).Spec.Selector[ClusterLayout.ComponentLabel]);

        await cluster.ChangeAsync("migration: null, gossip: null");
        await cluster.RunAsync(3);
        await cluster.AssertReportsAsync("ImmutableField", "cannot be removed");
        Assert.Equal(3, cluster.Nodes.ServerStarts);
        Assert.Empty(await cluster.NamesAsync(KubeResources.Secrets));

        cluster.Consul.Migration = new(MigrationPhase.Switched);
        await cluster.RunAsync(1);
        await cluster.AssertReportsAsync("ImmutableField", "cannot be removed");

        cluster.Consul.HasForeignServers = false;
        await cluster.ChangeAndSettleAsync(Plain);
        Assert.DoesNotContain(cluster.Status.Conditions!, condition => condition.Type == "Relaying");

        await cluster.ChangeAndSettleAsync(Migration);
        Assert.Equal("Switched", cluster.Condition("Relaying").Reason);
    }

    [Fact]
    public async Task A_cluster_with_its_own_data_does_not_join_the_datacenter()
    {
        using TestCluster cluster = await TestCluster.RunningAsync(Plain);
        cluster.Consul.Migration = new(MigrationPhase.NeverRelayed);

        await cluster.ChangeAsync(Migration);
        await cluster.RunAsync(3);

        await cluster.AssertReportsAsync("ImmutableField", "cannot be added");
        await cluster.ChangeAndSettleAsync("migration: null");
        Assert.Equal(3, cluster.Nodes.ServerStarts);
    }

    [Fact]
    public async Task A_cluster_outside_their_gossip_pool_is_not_Ready_and_takes_a_correction()
    {
        using TestCluster cluster = await RelayingAsync();
        cluster.Consul.HasForeignServers = false;

        await cluster.ChangeAsync("migration: {join: ['192.0.2.1:9301']}");
        await cluster.RunAsync(6);

        Assert.Equal(("False", "NotJoined"), (cluster.Condition("Ready").Status, cluster.Condition("Ready").Reason));
        Assert.True(cluster.Nodes.ServerStarts > 3, cluster.Status.Message);
    }

    [Fact]
    public async Task An_outage_of_the_source_is_no_lost_quorum()
    {
        using TestCluster cluster = await RelayingAsync();
        cluster.Consul.HasQuorum = false;
        cluster.Consul.Migration = new(MigrationPhase.Unknown) { SourceError = "connection refused" };
        await cluster.RunAsync(2);
        cluster.Time.Advance(ServerPlan.LeaderlessLimit);

        await cluster.AnnotateAsync("recover-quorum", cluster.Entity.Metadata.Uid);
        await cluster.RunAsync(2);

        Assert.Equal("Degraded", cluster.Status.Phase);
        Assert.Contains("cannot relay: connection refused", cluster.Status.Message);
        await cluster.AssertWarnsAsync("RecoveryRefused", "not lost");
        Assert.Equal(3, cluster.Nodes.ServerStarts);
    }

    private static async Task<TestCluster> RelayingAsync()
    {
        TestCluster cluster = await TestCluster.CreateAsync($"{Migration}, {Plain}");
        cluster.Consul.Migration = new(MigrationPhase.Relaying);
        cluster.Consul.HasForeignServers = true;
        await cluster.SettleAsync();
        Assert.Equal("True", cluster.Condition("Relaying").Status);
        return cluster;
    }
}
