using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Operator.Tests.Reconciliation;

/// <summary>A failure or a foreign object affects only what depends on it, and is always reported.</summary>
[CiTier]
public sealed class IsolationTests
{
    [Fact]
    public async Task A_foreign_Service_is_neither_adopted_nor_deleted_and_the_servers_still_run()
    {
        using TestCluster cluster = await TestCluster.CreateAsync();
        V1Service foreign = await cluster.CreateAsync(KubeResources.Services, "{metadata: {name: consul-dns}, spec: {ports: [{port: 1}]}}");
        await cluster.RunAsync(2);
        await cluster.AssertReportsAsync("NameConflict", "Service consul-dns");
        Assert.Equal("3/3", cluster.Status.Ready);
        Assert.Null(cluster.Status.DnsInstructions);

        await cluster.ChangeAndSettleAsync("dns: {enabled: false}");
        V1Service after = await cluster.GetAsync(KubeResources.Services, "consul-dns");
        Assert.Equal(foreign.Metadata.ResourceVersion, after.Metadata.ResourceVersion);
    }

    [Fact]
    public async Task A_foreign_StatefulSet_keeps_its_volumes_and_one_of_the_first_chart_is_adopted()
    {
        using TestCluster cluster = await TestCluster.RunningAsync("servers: {replicas: 1, storage: {retention: Delete}}");
        const string Disown = "metadata: {ownerReferences: null, labels: {k8sconsul.io/cluster: null}}";
        await cluster.PatchAsync(KubeResources.StatefulSets, "consul-server", Disown);
        await cluster.ReconcileAsync();
        await cluster.FinalizeAsync();
        await cluster.AssertReportsAsync("NameConflict", "StatefulSet consul-server");
        Assert.True(cluster.Status.Bootstrapped);
        Assert.Single(await cluster.ListAsync(KubeResources.PersistentVolumeClaims));

        const string OfChart = "metadata: {labels: {app.kubernetes.io/part-of: k8s-consul}}";
        await cluster.PatchAsync(KubeResources.StatefulSets, "consul-server", OfChart);
        cluster.RestartOperator();
        await cluster.SettleAsync();
        Assert.Single((await cluster.GetAsync(KubeResources.StatefulSets, "consul-server")).Metadata.OwnerReferences);
    }

    [Fact]
    public async Task Two_failures_are_both_reported_and_do_not_stop_a_scale_up()
    {
        using TestCluster cluster = await TestCluster.RunningAsync("acl: {enabled: true}, servers: {replicas: 1}");
        cluster.Consul.FailsTokenWrites = true;
        await cluster.ChangeAsync("servers: {replicas: 3}, dns: {clusterIP: nonsense}");
        await cluster.RunAsync(3);

        Assert.Equal(("3/3", "Degraded"), (cluster.Status.Ready, cluster.Status.Phase));
        await cluster.AssertReportsAsync("AclFailed", "the token was not written");
        await cluster.AssertWarnsAsync("ServicesFailed", "nonsense");
    }

    [Theory]
    [InlineData("my.consul")]
    [InlineData("1st")]
    [InlineData("a-name-that-is-too-long-for-the-value-of-a-label-and-for-a-service")]
    public async Task An_unusable_name_is_reported_and_the_cluster_can_be_deleted(string name)
    {
        using TestCluster cluster = await TestCluster.CreateAsync("servers: {storage: {retention: Delete}}", name);
        await cluster.ReconcileAsync();
        await cluster.FinalizeAsync();

        await cluster.AssertReportsAsync("InvalidName", name);
        Assert.Empty(await cluster.ListAsync(KubeResources.Secrets));
    }

    [Fact]
    public async Task A_cluster_whose_agents_crash_is_not_Ready()
    {
        using TestCluster cluster = await TestCluster.CreateAsync(
            "agents: {podTemplate: {spec: {containers: [{name: consul, image: broken}]}}}");
        await cluster.RunAsync(4);

        Assert.Equal(("False", "True"), (cluster.Condition("Ready").Status, cluster.Condition("QuorumHealthy").Status));
        await cluster.AssertWarnsAsync("AgentsNotReady", "0 of 1 agents are ready: consul-client crashes; see kubectl logs");
    }

    [Fact]
    public async Task Only_its_own_failed_agents_without_a_pod_leave_the_catalog()
    {
        using TestCluster cluster = await TestCluster.RunningAsync("servers: {replicas: 1}");
        cluster.Consul.FailedAgents["node1"] = cluster.Consul.FailedAgents["deleted"] = cluster.Entity.Metadata.Uid;
        cluster.Consul.FailedAgents["virtual-machine"] = "";
        await cluster.ReconcileAsync();
        Assert.Equal(3, cluster.Consul.FailedAgents.Count);

        cluster.Time.Advance(TimeSpan.FromMinutes(1));
        await cluster.ReconcileAsync();
        Assert.Equal(["node1", "virtual-machine"], cluster.Consul.FailedAgents.Keys.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_RBAC_of_the_chart_suffices_from_creation_to_the_deletion_of_the_namespace(bool isNamespaced)
    {
        using TestCluster cluster = await TestCluster.CreateAsync(
            "acl: {enabled: true}, tls: {mode: auto}, federation: {}, servers: {storage: {retention: Delete}}");
        string values = isNamespaced ? $"--set 'operator.watchNamespaces={{{cluster.Namespace}}}'" : "";
        using var shell = new Shell(consul: "/bin/false");
        ShellResult rbac = await shell.RunAsync(
            $"'{Testbed.Program("helm")}' template r '{Checkout.File("charts/k8s-consul")}' -n {cluster.Namespace} {values} "
            + "-s templates/operator-access.yaml");
        await cluster.Server.ApplyAsync(cluster.Namespace, rbac.Output);
        string account = Assert.Single(await cluster.NamesAsync(KubeResources.ServiceAccounts));
        string kubeconfig = await cluster.Server.KubeconfigOfAsync(cluster.Namespace, account);
        cluster.RestartOperator(kubeconfig, new Platform { Namespaces = isNamespaced ? [cluster.Namespace] : null });
        await cluster.SettleAsync();
        string role = $"k8sconsul:{cluster.Namespace}:consul:registrator";
        Assert.Equal(isNamespaced, await cluster.FindAsync(KubeResources.Roles, role) is not null);

        using TestCluster elsewhere = await TestCluster.CreateAsync();
        using var api = KubeApi.Connect("consul-operator", kubeconfig, TimeProvider.System);
        var watcher = new NamespaceDeletionWatcher(
            api, () => isNamespaced ? [cluster.Entity] : [elsewhere.Entity, cluster.Entity], cluster.Time, NullLogger.Instance);
        await watcher.CheckAsync(default);
        Assert.Single(await cluster.ListAsync(ConsulCluster.Resource));

        await cluster.DeleteAsync(KubeResources.Namespaces, cluster.Namespace);
        await watcher.CheckAsync(default);
        await cluster.FinalizeAsync();
        Assert.Empty(await cluster.ListAsync(ConsulCluster.Resource));
        Assert.Empty(await cluster.ListAsync(KubeResources.PersistentVolumeClaims));
        Assert.Single(await elsewhere.ListAsync(ConsulCluster.Resource));
    }
}
