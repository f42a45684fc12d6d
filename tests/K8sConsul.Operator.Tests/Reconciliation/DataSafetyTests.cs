using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests.Reconciliation;

/// <summary>Data is deleted only if it belongs to the cluster, and only once for each consent.</summary>
[CiTier]
public sealed class DataSafetyTests
{
    [Fact]
    public async Task Deleting_a_cluster_deletes_only_its_own_volumes_and_Secrets()
    {
        using TestCluster cluster = await TestCluster.RunningAsync("servers: {replicas: 1, storage: {retention: Delete}}", "a");
        using TestCluster other = await TestCluster.RunningAsync("servers: {replicas: 1}", "a-server-b", cluster.Namespace);
        V1PersistentVolumeClaim own = await cluster.GetAsync(KubeResources.PersistentVolumeClaims, "data-a-server-0");
        await cluster.CreateAsync(KubeResources.PersistentVolumeClaims, own with { Metadata = new() { Name = "data-a-server-2024" } });
        await cluster.SetSecretAsync("a-acl", ("password", "of another application"));

        await cluster.SettleAsync();
        await cluster.FinalizeAsync();

        Assert.Equal(["data-a-server-2024", "data-a-server-b-server-0"], await cluster.NamesAsync(KubeResources.PersistentVolumeClaims));
        Assert.Equal(["a-acl", "a-server-b-gossip"], await cluster.NamesAsync(KubeResources.Secrets));
        Assert.Null(await cluster.FindAsync(KubeResources.ClusterRoles, $"k8sconsul:{cluster.Namespace}:a:registrator"));
    }

    [Fact]
    public async Task Retained_objects_are_protected_from_Argo_CD_also_after_an_upgrade()
    {
        using TestCluster cluster = await TestCluster.RunningAsync("acl: {enabled: true}");
        const string Released = "metadata: {annotations: null, labels: {app.kubernetes.io/instance: consul}}";
        await cluster.PatchAsync(KubeResources.Secrets, "consul-gossip", Released);
        await cluster.SettleAsync();

        V1ObjectMeta[] secrets = [.. (await cluster.ListAsync(KubeResources.Secrets)).Select(secret => secret.Metadata)];
        V1PersistentVolumeClaim claim = await cluster.GetAsync(KubeResources.PersistentVolumeClaims, "data-consul-server-0");
        Assert.Equal([false, false], secrets.Select(secret => secret.Labels.ContainsKey("app.kubernetes.io/instance")));
        Assert.All(secrets.Append(claim.Metadata), retained =>
        {
            Assert.Null(retained.OwnerReferences);
            Assert.Equal("Prune=false,Delete=false", retained.Annotations["argocd.argoproj.io/sync-options"]);
        });
    }

    [Fact]
    public async Task A_recovery_needs_fresh_consent_and_leaves_the_template_without_another_restart()
    {
        using TestCluster cluster = await TestCluster.RunningAsync();
        await cluster.AnnotateAsync("recover-quorum", cluster.Entity.Metadata.Uid);
        await cluster.SettleAsync();
        await cluster.AssertWarnsAsync("RecoveryRefused", "the quorum is not lost");

        cluster.Consul.HasQuorum = false;
        foreach (string pod in cluster.Consul.Peers)
        {
            await cluster.PatchAsync(KubeResources.Pods, pod, "status: {conditions: [{type: Ready, status: 'False'}]}", "status");
        }

        await PassLeaderlessLimitAsync(cluster);
        Assert.Equal("QuorumLost", cluster.Status.Phase);
        Assert.Null((await cluster.ServerTemplateAsync()).Spec.InitContainers);

        await cluster.AnnotateAsync("recover-quorum", cluster.Entity.Metadata.Uid);
        await cluster.RunAsync(4);
        Assert.Null(cluster.Entity.Metadata.Annotations);
        V1Container recover = Assert.Single((await cluster.ServerTemplateAsync()).Spec.InitContainers);
        Assert.Equal("512Mi", recover.Resources.Limits["memory"].ToString());

        cluster.Consul.HasQuorum = true;
        await cluster.RunAsync(1);
        await cluster.SettleAsync();
        Assert.Null((await cluster.ServerTemplateAsync()).Spec.InitContainers);
        Assert.Equal(6, cluster.Nodes.ServerStarts);

        await cluster.ChangeAndSettleAsync("logLevel: debug");
        Assert.Equal(9, cluster.Nodes.ServerStarts);
    }

    [Fact]
    public async Task Servers_that_reject_the_token_have_not_lost_their_quorum()
    {
        using TestCluster cluster = await TestCluster.RunningAsync("acl: {enabled: true}");
        cluster.Consul.Tokens["of another cluster"] = TokenPolicy.GlobalManagement;
        await cluster.AnnotateAsync("recover-quorum", cluster.Entity.Metadata.Uid);
        await PassLeaderlessLimitAsync(cluster);

        Assert.Equal("Degraded", cluster.Status.Phase);
        await cluster.AssertWarnsAsync("Stuck", "reject the operator's ACL token");
        Assert.Null((await cluster.ServerTemplateAsync()).Spec.InitContainers);
    }

    [Fact]
    public async Task A_server_whose_node_is_gone_is_replaced_once_by_the_annotation_in_the_status()
    {
        using TestCluster cluster = await TestCluster.RunningAsync();
        string lost = await ClaimUidAsync(cluster, 2);
        string healthy = await ClaimUidAsync(cluster, 1);
        cluster.Nodes.LostVolumes.Add(lost);
        await cluster.DeleteAsync(KubeResources.Pods, "consul-server-2");
        cluster.Time.Advance(TimeSpan.FromHours(1));
        await cluster.RunAsync(2);
        Assert.EndsWith($"k8sconsul.io/replace-server=consul-server-2:{lost}", cluster.Status.Message, StringComparison.Ordinal);

        await cluster.AnnotateAsync("replace-server", "consul-server-1:" + healthy);
        await cluster.RunAsync(1);
        await cluster.AssertWarnsAsync("ReplaceServerRefused", "no quorum");

        await cluster.AnnotateAsync("replace-server", "consul-server-2:" + lost);
        await cluster.SettleAsync();
        string replacement = await ClaimUidAsync(cluster, 2);
        await cluster.AnnotateAsync("replace-server", "consul-server-2:" + lost);
        await cluster.SettleAsync();

        Assert.NotEqual(lost, replacement);
        Assert.Equal((healthy, replacement), (await ClaimUidAsync(cluster, 1), await ClaimUidAsync(cluster, 2)));
    }

    private static async Task<string> ClaimUidAsync(TestCluster cluster, int server) =>
        (await cluster.GetAsync(KubeResources.PersistentVolumeClaims, $"data-consul-server-{server}")).Metadata.Uid;

    private static async Task PassLeaderlessLimitAsync(TestCluster cluster)
    {
        await cluster.RunAsync(1);
        cluster.Time.Advance(ServerPlan.LeaderlessLimit);
        await cluster.RunAsync(1);
    }
}
