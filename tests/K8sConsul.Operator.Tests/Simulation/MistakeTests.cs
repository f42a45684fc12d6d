using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Tests.Reconciliation;
using static K8sConsul.Operator.Tests.Simulation.Script;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>One mistake at a time, and its undoing. <see cref="Invariants"/> are checked at every step.</summary>
public sealed class MistakeTests
{
    [Fact]
    public async Task A_template_that_fails_late_stops_at_one_server_and_setting_it_back_restarts_only_that_one()
    {
        await using World world = await StartAsync();
        SimulatedPod[] before = [.. world.ServerPods];

        world.Change($"image: {BadTemplates.LeakingImage}");
        await RunAsync(world, minutes: 10);
        AssertDegraded(world, "RolloutStopped", "runs out of memory");

        world.Change("image: v1");
        await SettleAsync(world);
        Assert.Equal(2, world.ServerPods.Intersect(before).Count());
    }

    [Theory]
    [InlineData("agents: {config: {unknown_setting: true}}", "agents: {config: null}", "unknown_setting")]
    [InlineData("servers: {config: {unknown_setting: true}}", "servers: {config: null}", "unknown_setting")]
    [InlineData("image: missing", "image: v1", "missing cannot be pulled")]
    [InlineData(
        "servers: {podTemplate: {spec: {volumes: [{name: a, secret: {secretName: b}}]}}}", "servers: {podTemplate: null}", "Secret b")]
    public async Task A_change_that_cannot_start_stops_no_pod(string mistake, string correction, string cause)
    {
        await using World world = await StartAsync();
        SimulatedPod[] before = [.. world.Pods];

        world.Change(mistake);
        await RunAsync(world, minutes: 5);
        AssertDegraded(world, "TrialFailed", cause);

        world.Change(correction);
        await SettleAsync(world);
        Assert.Equal(before, world.Pods);
        Assert.Empty(world.Api.NamesOf(KubeResources.Jobs));
    }

    [Fact]
    public async Task Neither_a_crash_of_another_server_nor_hibernation_spreads_a_template_that_has_failed()
    {
        await using World world = await StartAsync();
        world.Change($"image: {BadTemplates.CrashingImage}");
        await RunAsync(world, minutes: 2);
        SimulatedPod old = world.ServerPods.First(static pod => pod.Works);

        world.Crash(old);
        await RunAsync(world, minutes: 2);
        world.Change("hibernated: true");
        await RunAsync(world, minutes: 2);

        Assert.True(old.Works, world.History);
    }

    [Fact]
    public async Task The_dedicated_port_of_peers_exposes_no_API_while_the_servers_lack_it()
    {
        await using World world = await StartAsync();

        world.Change("peering: {enabled: true, expose: NodePort, dedicatedPort: true}, image: missing");
        await RunAsync(world, minutes: 2);
        Assert.Equal("peering", world.Api.Find(KubeResources.Services, "consul-peering")!.Spec.Ports.Single().TargetPort.Value);

        world.Change("image: v2");
        await SettleAsync(world);
        SimulatedPod leader = world.Consul.Leader!.Pod;
        Assert.Contains(leader.Container.Ports, static port => port is { Name: "peering", ContainerPort: 8505 });
        Assert.Equal(8505, (int?)world.ConfigurationOf(leader.Content.Spec)!["ports"]!["peering"]);
    }

    [Fact]
    public async Task A_refusal_holds_when_the_workload_is_deleted_and_when_the_trial_cannot_run_again()
    {
        await using World world = await StartAsync();
        world.Change("agents: {config: {unknown_setting: true}}");
        await RunAsync(world, minutes: 1);

        world.Api.Remove(KubeResources.DaemonSets, World.Agents);
        await RunAsync(world, minutes: 1);
        world.Jobs.IsBlocked = true;
        world.Api.Remove(KubeResources.Pods, "consul-client-trial");
        await RunAsync(world, minutes: 5);

        AssertDegraded(world, "TrialFailed", "unknown_setting");
    }

    [Fact]
    public async Task A_change_goes_on_with_a_warning_if_no_trial_can_run_and_leaves_no_ConfigMap_behind()
    {
        await using World world = await StartAsync();
        world.Jobs.IsBlocked = true;

        world.Change("logLevel: debug");
        await SettleAsync(world);

        Assert.Contains("TrialSkipped", world.History, StringComparison.Ordinal);
        string names = string.Join(' ', world.Api.NamesOf(KubeResources.ConfigMaps));
        Assert.Matches("^consul-client-config-[0-9a-f]+ consul-server-config-[0-9a-f]+$", names);
    }

    [Fact]
    public async Task No_server_stops_for_a_pod_that_its_quota_would_refuse()
    {
        await using World world = await StartAsync("servers: {replicas: 1}");
        world.Jobs.IsBlocked = true;
        const string Quota = "{metadata: {name: q}, spec: {hard: {limits.memory: 800Mi}}, status: {used: {limits.memory: 512Mi}}}";
        world.Api.Put(NamespacePolicies.Quotas, Yaml.To<V1ResourceQuota>(Quota));

        world.Change("servers: {resources: {limits: {memory: 1Gi}}}");
        await RunAsync(world, minutes: 2);
        AssertDegraded(world, "TrialFailed", "the ResourceQuota q");

        world.Change("servers: {resources: {limits: {memory: 800Mi}}}");
        await SettleAsync(world);
        Assert.Equal("800Mi", world.ServerPods.Single().Container.Resources.Limits["memory"].ToString());
    }

    [Fact]
    public async Task A_template_that_fits_no_node_stays_at_one_server_through_an_outage()
    {
        await using World world = await StartAsync();
        world.Change($"servers: {{resources: {{requests: {{cpu: '{BadTemplates.TooManyCpus}'}}}}}}");
        await RunAsync(world, minutes: 2);
        SimulatedNode rebooted = world.ServerPods.First(static pod => pod.Works).Node!;

        world.Stop(rebooted);
        await RunAsync(world, minutes: 2);
        world.Heal(rebooted);
        await RunAsync(world, minutes: 2);

        Assert.Equal(2, world.ServerPods.Count(static pod => pod.Works));
    }

    [Fact]
    public async Task A_container_that_restarts_in_an_old_pod_reads_its_old_configuration()
    {
        await using World world = await StartAsync("rollout: {trial: false}");
        world.Change("servers: {config: {unknown_setting: true}}");
        await RunAsync(world, minutes: 2);
        SimulatedPod old = world.ServerPods.First(static pod => pod.Works);

        world.Stop(old.Node!);
        world.Heal(old.Node!);
        await RunAsync(world, minutes: 3);

        Assert.True(old.Works, world.History);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task The_data_outlasts_the_deletion_of_all_claims_and_a_change(int servers)
    {
        await using World world = await StartAsync($"servers: {{replicas: {servers}}}");
        SimulatedConsul consul = world.Consul;

        world.Volumes.ForEach(new SimulatedUser(world).DeleteClaim);
        await world.StepAsync();
        AssertDegraded(world, "ClaimDeleted", "data-consul-server-0");

        world.Change("logLevel: debug, hibernated: true");
        await SettleAsync(world);
        Assert.DoesNotContain(world.Volumes, world.IsDeleted);
        Assert.Same(consul, world.Consul);
    }

    [Theory]
    [InlineData(2, "recover-quorum")]
    [InlineData(3, "restore a snapshot")]
    public async Task A_recovery_is_offered_only_while_a_server_has_data(int destroyed, string advice)
    {
        await using World world = await StartAsync();

        world.ServerPods.Take(destroyed).ToList().ForEach(new SimulatedUser(world).Destroy);
        await RunAsync(world, minutes: 3);

        AssertDegraded(world, "Stuck", advice);
        await SettleAsync(world);
    }

    [Theory]
    [InlineData("consul-acl")]
    [InlineData("consul-ca-key consul-ca-cert consul-server-cert consul-client-cert")]
    public async Task Lost_credentials_stay_missing_until_all_pods_have_stopped(string names)
    {
        await using World world = await StartAsync(Secured);
        string[] secrets = names.Split(' ');
        SimulatedPod[] before = [.. world.Pods];

        Array.ForEach(secrets, name => world.Api.Remove(KubeResources.Secrets, name));
        world.Change("logLevel: debug");
        await RunAsync(world, minutes: 5);

        AssertDegraded(world, "SecretLost", secrets[0]);
        Assert.Empty(world.Api.NamesOf(KubeResources.Secrets).Intersect(secrets));
        Assert.Equal(before, world.Pods);
        await SettleAsync(world);
    }

    [Theory]
    [InlineData("consul-client-cert")]
    [InlineData("consul-server-cert")]
    [InlineData("consul-server-cert consul-client-cert consul-ca-cert")]
    public async Task Lost_certificates_are_not_issued_by_a_CA_that_the_pods_do_not_trust_yet(string names)
    {
        await using World world = await StartAsync(Secured);
        string[] secrets = names.Split(' ');
        world.Api.Remove(KubeResources.Secrets, "consul-ca-key");
        await world.StepAsync();

        Array.ForEach(secrets, name => world.Api.Remove(KubeResources.Secrets, name));
        await RunAsync(world, minutes: 2);

        AssertDegraded(world, "SecretLost", secrets[0]);
        Assert.DoesNotContain(secrets[0], world.Api.NamesOf(KubeResources.Secrets));
        await SettleAsync(world);
        Assert.Null(world.SecretEntry("consul-ca-key", "former.crt"));
    }

    [Fact]
    public async Task No_token_is_added_to_a_Secret_whose_management_token_does_not_work()
    {
        await using World world = await StartAsync(Secured);

        world.Api.Patch(KubeResources.Secrets, "consul-acl", Yaml.ToJson("data: {bootstrap: d3Jvbmc=, dns: null}"));
        await RunAsync(world, minutes: 2);

        AssertDegraded(world, "SecretLost", "consul-acl");
        Assert.Null(world.SecretEntry("consul-acl", "dns"));
        Assert.Contains(world.Cluster.Status!.Conditions!, static found => found is { Type: "QuorumHealthy", Status: "Unknown" });
    }

    [Fact]
    public async Task A_cluster_over_kept_volumes_gets_their_gossip_key_back()
    {
        await using World world = await StartAsync();
        string? key = world.SecretEntry("consul-gossip", "key");

        world.Api.Remove(KubeResources.Secrets, "consul-gossip");
        world.Recreate(keepsVolumes: true);
        await SettleAsync(world);

        Assert.Equal(key, world.SecretEntry("consul-gossip", "key"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Stopped_servers_return_with_their_volumes_and_peers(bool hibernates)
    {
        await using World world = await StartAsync(Secured + ", servers: {storage: {retention: Delete}}");
        RaftPeer[] peers = [.. world.Consul.Peers];
        if (hibernates)
        {
            world.Change("hibernated: true");
            await RunAsync(world, minutes: 10);
            Assert.Equal(("Hibernated", 0), (world.Cluster.Status!.Phase, world.Pods.Count));
        }
        else
        {
            new SimulatedUser(world).Scale(0);
        }

        await SettleAsync(world);

        Assert.Equal(peers, world.Consul.Peers);
        Assert.Equal(peers.Select(static peer => peer.Data), world.Volumes.Select(static volume => volume.Data));
        Assert.DoesNotContain("QuorumLost", world.History, StringComparison.Ordinal);
    }
}
