using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Planning;
using K8sConsul.Operator.Reconcilers;

namespace K8sConsul.Operator.Tests.Reconciliation;

/// <summary>The status says what the operator can know, when it can know it, and a normal start gives no Warning.</summary>
[CiTier]
public sealed class StatusTests
{
    [Fact]
    public async Task A_server_that_Raft_cannot_reach_degrades_the_cluster_while_its_pod_is_ready()
    {
        using TestCluster cluster = await TestCluster.RunningAsync();
        cluster.Consul.Unreachable.Add("consul-server-2");
        await cluster.ReconcileAsync();

        Assert.Equal(("Degraded", "3/3"), (cluster.Status.Phase, cluster.Status.Ready));
        Assert.Equal(("True", "ServersUnhealthy"), (cluster.Condition("Degraded").Status, cluster.Condition("Degraded").Reason));
        await cluster.AssertWarnsAsync("ServersUnhealthy", "consul-server-2");

        cluster.Consul.Unreachable.Clear();
        await cluster.ReconcileAsync();
        Assert.Equal("Ready", cluster.Status.Phase);
    }

    [Fact]
    public async Task A_change_of_the_gossip_key_does_not_hide_the_server_that_it_waits_for()
    {
        using TestCluster cluster = await TestCluster.RunningAsync();
        cluster.Consul.Unreachable.Add("consul-server-2");
        await cluster.ReconcileAsync();
        await cluster.AnnotateAsync("rotate-gossip-key", "now");
        await cluster.ReconcileAsync();

        Assert.Equal(("True", "ServersUnhealthy"), (cluster.Condition("Degraded").Status, cluster.Condition("Degraded").Reason));
        Assert.Equal(("True", Operations.ChangeGossip), (cluster.Condition("Progressing").Status, cluster.Condition("Progressing").Reason));
    }

    [Fact]
    public async Task A_failing_registrator_degrades_the_cluster_and_the_condition_Ready_stays_true()
    {
        using TestCluster cluster = await TestCluster.RunningAsync();
        var reader = new ClusterReader(cluster.Api, cluster.Consul, cluster.Time);
        ClusterState state = await reader.ReadAsync(cluster.Entity, Platform.Default, isCached: false, default);
        var failing = new Problem("RegistratorFailing", "node2: It fails.");

        ConsulClusterStatus status =
            StatusWriter.Of(new ReconcileContext(state, "k8s-consul") { Reports = { FailingController = failing } });

        Assert.Equal(("Degraded", failing.Message), (status.Phase, status.Message));
        Assert.Contains(status.Conditions!, found => found is { Type: "Degraded", Status: "True", Reason: "RegistratorFailing" });
        Assert.Contains(status.Conditions!, found => found is { Type: "Ready", Status: "True" });
    }

    [Fact]
    public async Task A_missing_server_hides_neither_a_failing_sync_nor_a_change_that_waits()
    {
        using TestCluster cluster = await TestCluster.RunningAsync();
        const string Unready = """status: {conditions: [{type: Ready, status: "False"}]}""";
        await cluster.PatchAsync(KubeResources.Pods, "consul-server-2", Unready, "status");
        cluster.Time.Advance(TimeSpan.FromMinutes(10));
        var reader = new ClusterReader(cluster.Api, cluster.Consul, cluster.Time);
        ClusterState state = await reader.ReadAsync(cluster.Entity, Platform.Default, isCached: false, default);

        var context = new ReconcileContext(state, "k8s-consul");
        context.Reports.FailingController = new Problem("ServiceSyncFailing", "Sync fails.");
        context.WaitFor(new Wait(Operations.ChangeAcl, "ACLs are turned on"));
        ConsulClusterStatus status = StatusWriter.Of(context);

        Assert.EndsWith("A change is waiting: ACLs are turned on", status.Message, StringComparison.Ordinal);
        Assert.Contains(status.Conditions!, found => found is { Type: "Progressing", Status: "True", Reason: Operations.ChangeAcl });
        V1Condition degraded = Assert.Single(status.Conditions!, found => found.Type == "Degraded");
        Assert.Equal(("ServersMissing", "Sync fails."), (degraded.Reason, degraded.Message.Split('\n')[^1]));
    }

    [Fact]
    public async Task A_server_that_lags_after_the_first_election_gives_a_Warning_only_if_it_stays_behind()
    {
        using TestCluster cluster = await TestCluster.CreateAsync();
        cluster.Consul.Unreachable.Add("consul-server-2");
        await cluster.RunAsync(5);

        Assert.Equal(("Bootstrap", "consul-server-0"), (cluster.Status.Phase, cluster.Status.Leader));
        Assert.DoesNotContain(
            await cluster.ListAsync(KubeResources.Events),
            found => found is { Type: "Warning", Source.Component: OperatorIdentity.Name });

        cluster.Time.Advance(TimeSpan.FromMinutes(10));
        await cluster.ReconcileAsync();
        Assert.Equal("Degraded", cluster.Status.Phase);
    }

    [Fact]
    public async Task A_server_near_its_memory_limit_gives_a_Warning_and_one_that_refuses_writes_degrades_the_cluster()
    {
        using TestCluster cluster = await TestCluster.RunningAsync("servers: {replicas: 1}");
        cluster.Consul.Capacities.Add(new ServerCapacity { Name = "consul-server-0", DataBytes = 95, DataBytesMax = 100 });
        await cluster.ReconcileAsync();
        Assert.Equal("Ready", cluster.Status.Phase);
        await cluster.AssertWarnsAsync("MemoryLow", "servers.resources.limits.memory");

        cluster.Consul.Capacities[0] = cluster.Consul.Capacities[0] with { LastRefusal = cluster.Time.GetUtcNow().UtcDateTime };
        await cluster.ReconcileAsync();
        Assert.Equal(("Degraded", "MemoryFull"), (cluster.Status.Phase, cluster.Condition("Degraded").Reason));
        Assert.Contains("servers.resources.limits.memory", cluster.Status.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Readiness_gates_with_an_image_that_cannot_open_them_are_reported()
    {
        using TestCluster cluster = await TestCluster.RunningAsync("servers: {replicas: 1}");
        cluster.Consul.ServersWithoutRelease.Add("consul-server-0");
        await cluster.ReconcileAsync();
        Assert.DoesNotContain(await cluster.ListAsync(KubeResources.Events), found => found.Reason == "ImageTooOld");

        await cluster.ChangeAsync("registrator: {readinessGate: true}");
        await cluster.ReconcileAsync();
        await cluster.AssertWarnsAsync("ImageTooOld", "version 2.1 or later");
    }

    [Theory]
    [InlineData("{reason: OOMKilled, exitCode: 137}", "raise servers.resources.limits.memory")]
    [InlineData("{exitCode: 1, message: \"started\\nConsensus has run out of memory\\n\"}", "crashes (Consensus has run out of memory)")]
    [InlineData("{exitCode: 137, message: \"2026-01-01T00:00:00.000Z [INFO]  agent: Synced node info\"}", "crashes; see")]
    [InlineData("{reason: Unknown, exitCode: 255, message: started}", "starts again after a restart of the node node1")]
    public async Task The_end_of_a_server_is_explained(string terminated, string expected)
    {
        using TestCluster cluster = await TestCluster.RunningAsync();
        await cluster.PatchAsync(KubeResources.Pods, "consul-server-2", $$"""
            status:
              conditions: [{type: Ready, status: "False"}]
              containerStatuses: [{name: consul, state: {terminated: {{terminated}} } }]
            """, "status");
        await cluster.ReconcileAsync();
        Assert.Contains(expected, cluster.Status.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Sidecars_of_an_earlier_image_are_counted_until_their_pods_are_gone()
    {
        using TestCluster cluster = await TestCluster.CreateAsync("image: first, servers: {replicas: 1}, mesh: {enabled: true}");
        cluster.RestartOperator(platform: new Platform { Webhook = new WebhookEndpoint("webhook") });
        await CreateMeshPodAsync("web", owner: "consul");
        await CreateMeshPodAsync("foreign", owner: "another");
        await cluster.SettleAsync();
        Assert.Equal((0, null), (cluster.Status.OutdatedSidecars, cluster.Status.Message));

        await cluster.ChangeAndSettleAsync("image: second");
        Assert.Equal(1, cluster.Status.OutdatedSidecars);
        Assert.Contains("restart them", cluster.Status.Message, StringComparison.Ordinal);

        await cluster.DeleteAsync(KubeResources.Pods, "web");
        cluster.Time.Advance(TimeSpan.FromSeconds(30));
        await cluster.ReconcileAsync();
        Assert.Equal((0, null), (cluster.Status.OutdatedSidecars, cluster.Status.Message));

        Task CreateMeshPodAsync(string name, string owner) => cluster.CreateAsync(KubeResources.Pods, $$"""
            metadata:
              name: {{name}}
              labels: {consul.hashicorp.com/connect-inject-status: injected}
              annotations:
                consul.hashicorp.com/connect-inject-status: injected
                k8sconsul.io/mesh-cluster: {{cluster.Namespace}}/{{owner}}
            spec: {containers: [{name: consul-dataplane, image: first}]}
            """);
    }

    [Fact]
    public async Task Metrics_get_a_token_that_can_only_read_agents()
    {
        using TestCluster cluster = await TestCluster.RunningAsync("servers: {replicas: 1}, acl: {enabled: true}");
        await cluster.ChangeAndSettleAsync("metrics: {enabled: true}");
        TokenPolicy policy = cluster.Consul.Tokens[await cluster.SecretEntryAsync("consul-acl", "metrics")];
        Assert.Equal("""agent_prefix "" { policy = "read" }""", policy.Rules);
    }

    [Fact]
    public async Task A_prepared_Secret_needs_no_token_for_metrics()
    {
        using TestCluster cluster = await TestCluster.CreateAsync("servers: {replicas: 1}, acl: {enabled: true}, metrics: {enabled: true}");
        string[] entries = ["bootstrap", "agent", "registrator", "dns"];
        await cluster.SetSecretAsync("consul-acl", [.. entries.Select(entry => (entry, Guid.NewGuid().ToString()))]);
        await cluster.SettleAsync();
        Assert.DoesNotContain("metrics", (await cluster.GetAsync(KubeResources.Secrets, "consul-acl")).Data.Keys);
    }

    [Fact]
    public async Task The_TCP_probes_of_another_field_manager_are_replaced()
    {
        using TestCluster cluster = await TestCluster.RunningAsync("servers: {replicas: 1}");
        V1StatefulSet servers = await cluster.GetAsync(KubeResources.StatefulSets, "consul-server");
        V1Container container = servers.Spec.Template.Spec.Containers[0];
        container.StartupProbe = new V1Probe { TcpSocket = new V1TCPSocketAction { Port = "http" } };
        container.LivenessProbe = container.StartupProbe;
        await cluster.ReplaceAsync(KubeResources.StatefulSets, servers);

        cluster.RestartOperator(await KubeconfigWithoutUpdateAsync(cluster));
        await cluster.ReconcileAsync();
        Assert.Equal("True", cluster.Condition("SpecApplied").Status);
        V1Container applied = (await cluster.ServerTemplateAsync()).Spec.Containers[0];
        Assert.All([applied.StartupProbe, applied.LivenessProbe], probe => Assert.Null(probe.TcpSocket));
    }

    /// <summary>The chart does not let the operator update a workload.</summary>
    private static async Task<string> KubeconfigWithoutUpdateAsync(TestCluster cluster)
    {
        await cluster.Server.ApplyAsync(cluster.Namespace, $$"""
            apiVersion: v1
            kind: List
            items:
              - {apiVersion: v1, kind: ServiceAccount, metadata: {name: operator} }
              - apiVersion: rbac.authorization.k8s.io/v1
                kind: ClusterRole
                metadata: {name: {{cluster.Namespace}} }
                rules: [{apiGroups: ["*"], resources: ["*"], verbs: [get, list, watch, create, patch, delete]}]
              - apiVersion: rbac.authorization.k8s.io/v1
                kind: ClusterRoleBinding
                metadata: {name: {{cluster.Namespace}} }
                roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{cluster.Namespace}} }
                subjects: [{kind: ServiceAccount, name: operator, namespace: {{cluster.Namespace}} }]
            """);
        string[] question = ["auth", "can-i", "patch", "statefulsets", $"--as=system:serviceaccount:{cluster.Namespace}:operator"];
        await Eventually.TrueAsync("the role applies", async () => (await cluster.Server.TryKubectlAsync(question)).ExitCode == 0);
        return await cluster.Server.KubeconfigOfAsync(cluster.Namespace, "operator");
    }
}
