using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Tests.Reconciliation;
using static K8sConsul.Operator.Tests.Simulation.Script;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>An unproven change stays on the one pod that was chosen for it.</summary>
public sealed class CanaryTests
{
    private const string LateServers = $"servers: {{config: {{{BadTemplates.LateSetting}: once}}}}";
    private const string LateAgents = $"agents: {{config: {{{BadTemplates.LateSetting}: always}}}}";

    [Fact]
    public async Task A_server_that_is_evicted_after_a_failed_change_returns_without_it()
    {
        await using World world = await StartAsync();
        world.Change(LateServers);
        await RunAsync(world, minutes: 4);
        AssertDegraded(world, "RolloutStopped", "liveness probe");
        SimulatedPod evicted = world.ServerPods.First(static pod => pod.LateFailure is null);

        world.Evict(evicted);
        await RunAsync(world, minutes: 4);

        Assert.DoesNotContain(evicted, world.Pods);
        Assert.Equal(2, world.ServerPods.Count(static pod => pod is { Works: true, LateFailure: null }));
        AssertDegraded(world, "RolloutStopped", "Set the change back");
    }

    [Fact]
    public async Task A_server_that_is_deleted_during_the_turn_of_another_is_taken_back()
    {
        await using World world = await StartAsync("servers: {replicas: 5}", nodes: 5);
        world.Change("logLevel: debug, rollout: {canarySeconds: 600}");
        await world.RunUntilAsync(() => world.ServerPods.Any(static pod => pod.DeletedAt is not null));

        world.Delete(world.ServerPods.First(pod => pod.DeletedAt is null && pod != world.Consul.Leader!.Pod), "USER");
        await RunAsync(world, minutes: 2);

        Assert.Contains("returns to the last proven template", world.History, StringComparison.Ordinal);
        Assert.Single(world.Consul.Servers, static server => server.LogLevel.Equals("debug", StringComparison.OrdinalIgnoreCase));
    }

    [Fact]
    public async Task A_server_below_the_partition_keeps_its_version_through_an_eviction_and_two_changes()
    {
        await using World world = await StartAsync("servers: {updatePartition: 2}");
        foreach (string image in (string[])["v2", "v3"])
        {
            world.Change("image: " + image);
            await RunAsync(world, minutes: 5);
            world.Evict(world.ServerPods.Single(static pod => pod.Name == "consul-server-0"));
            await RunAsync(world, minutes: 2);

            Assert.Equal(["v1", "v1", image], world.ServerPods.OrderBy(static pod => pod.Name).Select(static pod => pod.Container.Image));
            Assert.Equal("Ready", world.Cluster.Status!.Phase);
        }

        world.Change("servers: {updatePartition: 0}");
        await SettleAsync(world);
        Assert.DoesNotContain("k8sconsul.io/rollout", world.Api.Find(KubeResources.StatefulSets, World.Servers)!.Metadata.Annotations.Keys);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_change_that_kills_the_first_agent_reaches_no_other_and_is_taken_back(int pace)
    {
        await using World world = await StartAsync(nodes: 6);
        world.Change($"agents: {{maxUnavailable: {pace}}}");
        SimulatedPod[] before = [.. world.AgentPods];

        world.Change(LateAgents);
        await RunAsync(world, minutes: 5);

        Assert.Equal(5, world.AgentPods.Intersect(before).Count());
        Assert.All(world.AgentPods, static agent => Assert.True(agent is { Works: true, LateFailure: null }));
        AssertDegraded(world, "RolloutStopped", "liveness probe");
        world.Change("agents: {config: null}");
        await SettleAsync(world);
        Assert.Equal(5, world.AgentPods.Intersect(before).Count());
    }

    [Fact]
    public async Task A_failed_change_of_the_agents_is_taken_back_while_a_later_one_is_refused()
    {
        await using World world = await StartAsync();
        world.Change(LateAgents);
        await world.RunUntilAsync(() => world.AgentPods.Any(static agent => agent.LateFailure is not null));

        world.Change("agents: {config: {unknown_setting: true}}");
        await RunAsync(world, minutes: 3);

        Assert.All(world.AgentPods, static agent => Assert.True(agent is { Works: true, LateFailure: null }));
    }

    [Fact]
    public async Task An_agent_that_never_becomes_ready_is_taken_back_while_a_partition_holds_the_servers()
    {
        await using World world = await StartAsync("servers: {updatePartition: 3}");

        world.Change($"image: {BadTemplates.IdleImage}");
        await RunAsync(world, minutes: 8);

        Assert.All(world.AgentPods, static agent => Assert.True(agent is { Works: true, Container.Image: "v1" }));
        AssertDegraded(world, "RolloutStopped", "the agents do not get the change");
    }

    [Fact]
    public async Task Agents_return_from_a_failed_change_with_the_gossip_key_that_it_has_brought()
    {
        await using World world = await StartAsync(nodes: 6);
        var key = new V1Secret { Metadata = new() { Name = "own" }, Data = Secrets.Data(("key", Convert.ToBase64String(new byte[32]))) };
        world.Api.Put(KubeResources.Secrets, key);

        world.Change("gossip: {secretName: own}, " + LateAgents);
        await RunAsync(world, minutes: 10);

        Assert.All(world.AgentPods, static agent => Assert.True(agent is { Works: true, LateFailure: null }));
        AssertDegraded(world, "RolloutStopped", "liveness probe");
    }

    [Fact]
    public async Task A_server_that_is_evicted_during_a_change_of_only_the_gossip_key_stays()
    {
        await using World world = await StartAsync("servers: {updatePartition: 2}");
        var key = new V1Secret { Metadata = new() { Name = "own" }, Data = Secrets.Data(("key", Convert.ToBase64String(new byte[32]))) };
        world.Api.Put(KubeResources.Secrets, key);
        world.Change("gossip: {secretName: own}");
        await RunAsync(world, minutes: 8);

        world.Evict(world.ServerPods.Single(static pod => pod.Name == "consul-server-0"));
        await RunAsync(world, minutes: 3);

        Assert.DoesNotContain("returns to the last proven template", world.History, StringComparison.Ordinal);
        Assert.Equal(3, world.ServerPods.Count(static pod => pod.Works));
    }

    [Theory]
    [InlineData("statefulsets.apps consul-server is forbidden: ValidatingAdmissionPolicy 'freeze' denied request", "v2")]
    [InlineData("StatefulSet.apps consul-server is invalid: spec.template: Invalid value", "v1")]
    public async Task An_invalid_change_is_refused_at_once_but_a_policy_for_new_workloads_stops_none(string refusal, string image)
    {
        await using World world = await StartAsync();
        world.Api.CreationRefusal = refusal;

        world.Change("image: v2");
        await RunAsync(world, minutes: 10);

        Assert.All(world.Pods, pod => Assert.Equal(image, pod.Container.Image));
    }

    [Theory]
    [InlineData("agents: {labels: {a: b}}")]
    [InlineData("agents: {labels: {a: b}, maxUnavailable: 2}")]
    [InlineData("logLevel: debug")]
    public async Task A_refusal_that_begins_during_the_agents_rollout_pauses_it(string change)
    {
        await using World world = await StartAsync();
        SimulatedPod[] before = [.. world.AgentPods];
        world.Change(change);
        await world.RunUntilAsync(() => world.AgentPods.Except(before).Any(static agent => agent.Works));

        world.Policy = "pods are frozen";
        await RunAsync(world, minutes: 5);

        AssertDegraded(world, "PodRefused", "pods are frozen");
        Assert.Equal((3, 1), (world.AgentPods.Count(static agent => agent.Works), world.AgentPods.Except(before).Count()));
        world.Policy = null;
        await SettleAsync(world);
        Assert.Empty(world.AgentPods.Intersect(before));
    }

    [Theory]
    [InlineData("servers")]
    [InlineData("agents")]
    public async Task No_second_pod_stops_if_the_quota_had_room_only_for_the_first(string pods)
    {
        await using World world = await StartAsync($"{pods}: {{maxUnavailable: 1, resources: {{limits: {{memory: 512Mi}}}}}}");
        SimulatedPod[] before = [.. world.Pods];
        world.Change($"{pods}: {{resources: {{limits: {{memory: 1Gi}}}}}}");
        await world.RunUntilAsync(() => world.ServerPods.Concat(world.AgentPods).Except(before).Any(static pod => pod.Works));

        world.Jobs.IsBlocked = true;
        const string Quota = "{metadata: {name: q}, spec: {hard: {limits.memory: 8Gi}}, status: {used: {limits.memory: 8000Mi}}}";
        world.Api.Put(NamespacePolicies.Quotas, Yaml.To<V1ResourceQuota>(Quota));
        await RunAsync(world, minutes: 5);

        AssertDegraded(world, "PodRefused", "the ResourceQuota q");
        Assert.Equal(5, world.Pods.Intersect(before).Count());
    }

    [Fact]
    public async Task No_agent_stops_for_a_change_that_is_set_back_after_its_room_in_a_quota_was_taken()
    {
        await using World world = await StartAsync("agents: {maxUnavailable: 1, resources: {limits: {memory: 1Gi}}}");
        SimulatedPod[] before = [.. world.AgentPods];
        world.Change("agents: {resources: {limits: {memory: 512Mi}}}, rollout: {canarySeconds: 600}");
        await world.RunUntilAsync(() => world.AgentPods.Except(before).Any(static agent => agent.Works));
        SimulatedPod[] running = [.. world.AgentPods];

        world.Jobs.IsBlocked = true;
        const string Quota = "{metadata: {name: q}, spec: {hard: {limits.memory: 8Gi}}, status: {used: {limits.memory: 8Gi}}}";
        world.Api.Put(NamespacePolicies.Quotas, Yaml.To<V1ResourceQuota>(Quota));
        world.Change("agents: {resources: {limits: {memory: 1Gi}}}");
        await RunAsync(world, minutes: 15);

        AssertDegraded(world, "PodRefused", "the ResourceQuota q");
        Assert.Equal(running, world.AgentPods);
    }

    [Fact]
    public async Task An_only_server_does_not_wait_for_agents_that_may_need_its_share_of_a_quota()
    {
        await using World world = await StartAsync("servers: {replicas: 1, resources: {limits: {memory: 1Gi}}}");
        SimulatedPod[] before = [.. world.AgentPods];
        world.Change("servers: {resources: {limits: {memory: 512Mi}}}, agents: {resources: {limits: {memory: 1Gi}}}");
        await world.RunUntilAsync(() => world.AgentPods.Except(before).Any(static agent => agent.Works));

        world.Jobs.IsBlocked = true;
        const string Quota = "{metadata: {name: q}, spec: {hard: {limits.memory: 8Gi}}, status: {used: {limits.memory: 8Gi}}}";
        world.Api.Put(NamespacePolicies.Quotas, Yaml.To<V1ResourceQuota>(Quota));
        await RunAsync(world, minutes: 5);

        Assert.Equal("512Mi", world.ServerPods.Single().Container.Resources.Limits["memory"].ToString());
    }

    [Fact]
    public async Task A_paused_change_is_not_the_one_to_fall_back_to()
    {
        await using World world = await StartAsync();
        SimulatedPod[] before = [.. world.AgentPods];
        world.Change("agents: {labels: {a: refused}}");
        await world.RunUntilAsync(() => world.AgentPods.Except(before).Any(static agent => agent.Works));
        world.Policy = "pods are frozen";
        await RunAsync(world, minutes: 3);

        world.Change("agents: {labels: {a: corrected}}, rollout: {trial: false}");
        await world.RunUntilAsync(() => Stored().Next.Metadata.Labels["a"] == "corrected");

        Assert.DoesNotContain("a", Stored().Proven.Metadata.Labels.Keys);

        StoredRollout Stored() => StoredRollout.Of(world.Api.Find(KubeResources.DaemonSets, World.Agents)!.Metadata)!;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_failing_agent_is_not_stopped_for_a_proven_template_that_is_refused(bool setsBack)
    {
        await using World world = await StartAsync();
        world.Change(LateAgents);
        await world.RunUntilAsync(() => world.AgentPods.Any(static agent => agent is { Works: true, LateFailure: not null }));

        world.Policy = "pods are frozen";
        await RunAsync(world, minutes: 3);
        if (setsBack)
        {
            world.Change("agents: {config: null}");
            await RunAsync(world, minutes: 2);
        }

        AssertDegraded(world, "PodRefused", "pods are frozen");
        Assert.Equal(3, world.AgentPods.Count(static agent => agent.DeletedAt is null));
        world.Policy = null;
        await RunAsync(world, minutes: 3);
        Assert.All(world.AgentPods, static agent => Assert.True(agent is { Works: true, LateFailure: null }));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_agent_stops_for_a_change_that_is_set_back_to_a_refused_template(bool isWantedAgain)
    {
        await using World world = await StartAsync();
        SimulatedPod[] before = [.. world.AgentPods];
        world.Change("agents: {labels: {a: b}}, rollout: {canarySeconds: 600}");
        await world.RunUntilAsync(() => world.AgentPods.Except(before).Any(static agent => agent.Works));

        world.Policy = "pods need the label a";
        world.Change("agents: {labels: null}");
        await RunAsync(world, minutes: 15);

        AssertDegraded(world, "PodRefused", "pods need the label a");
        Assert.Equal(3, world.AgentPods.Count(static agent => agent.Works));

        if (isWantedAgain)
        {
            world.Change("agents: {labels: {a: b}}, rollout: {canarySeconds: 60}");
        }

        world.Policy = null;
        await SettleAsync(world);
        Assert.All(world.AgentPods, agent => Assert.Equal(isWantedAgain, agent.Content.Metadata.Labels.ContainsKey("a")));
    }

    [Fact]
    public async Task Servers_keep_their_proven_template_if_they_wake_during_an_outage_of_a_webhook()
    {
        await using World world = await StartAsync();
        world.Change("hibernated: true");
        await world.RunUntilAsync(() => !world.ServerPods.Any());

        world.Policy = "failed calling webhook";
        world.Change($"hibernated: null, rollout: {{trial: false}}, {LateServers}");
        await world.RunUntilAsync(() => world.Api.Find(KubeResources.StatefulSets, World.Servers)!.Spec.Replicas == 3);
        world.Policy = null;
        await RunAsync(world, minutes: 4);

        Assert.InRange(world.ServerPods.Count(static pod => pod.LateFailure is null), 2, 3);
    }

    [Fact]
    public async Task A_change_that_was_given_up_for_an_unrelated_crash_is_tried_again_on_request()
    {
        await using World world = await StartAsync();
        SimulatedPod[] before = [.. world.AgentPods];
        world.Change("agents: {labels: {a: b}}");
        await world.RunUntilAsync(() => world.AgentPods.Except(before).Any(static agent => agent.Works));
        world.Crash(world.AgentPods.Except(before).Single());
        await RunAsync(world, minutes: 3);
        AssertDegraded(world, "RolloutStopped", "k8sconsul.io/retry-rollout");

        world.Annotate("retry-rollout", "now");
        await SettleAsync(world);

        Assert.All(world.AgentPods, static agent => Assert.Contains("a", agent.Content.Metadata.Labels.Keys));
    }

    [Fact]
    public async Task Agents_that_are_younger_than_a_long_period_are_not_replaced_at_once()
    {
        await using World world = await StartAsync("rollout: {canarySeconds: 400}", nodes: 5);
        SimulatedPod[] before = [.. world.AgentPods];

        world.Change("agents: {labels: {a: b}}");
        await RunAsync(world, minutes: 6);

        Assert.Equal(4, world.AgentPods.Intersect(before).Count());
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(1, false)]
    public async Task Agents_get_an_image_after_a_server_has_proven_it_unless_there_is_only_one(int servers, bool isServerFirst)
    {
        await using World world = await StartAsync($"servers: {{replicas: {servers}}}");

        world.Change("image: v2");
        await world.RunUntilAsync(() => world.AgentPods.Any(static agent => agent.Container.Image == "v2"));

        DateTime? proven = world.ServerPods.Where(static pod => pod.Container.Image == "v2").Min(static pod => pod.ReadySince);
        Assert.Equal(isServerFirst, world.Now - proven >= TimeSpan.FromMinutes(1));
        await SettleAsync(world);
    }

    [Fact]
    public async Task An_image_that_has_crashed_a_server_reaches_no_agent_while_a_later_one_is_refused()
    {
        await using World world = await StartAsync();
        SimulatedPod[] before = [.. world.AgentPods];
        world.Change($"image: {BadTemplates.LeakingImage}");
        await RunAsync(world, minutes: 3);

        world.Change($"image: {BadTemplates.MissingImage}");
        await RunAsync(world, minutes: 3);

        Assert.Equal(before, world.AgentPods);
    }

    [Theory]
    [InlineData("image: forbidden", "a policy denies the registry")]
    [InlineData("agents: {priorityClassName: misspelt}", "no PriorityClass with name misspelt")]
    public async Task No_pod_stops_for_one_that_the_API_server_refuses(string mistake, string refusal)
    {
        await using World world = await StartAsync("servers: {replicas: 1}");
        SimulatedPod[] before = [.. world.Pods];

        world.Change(mistake);
        await RunAsync(world, minutes: 4);

        AssertDegraded(world, "TrialFailed", refusal);
        Assert.Equal(before, world.Pods);
    }

    [Fact]
    public async Task A_policy_that_appears_during_a_rollout_stops_no_further_pod()
    {
        await using World world = await StartAsync();
        SimulatedPod[] before = [.. world.Pods];
        world.Change("image: v2");
        await world.RunUntilAsync(() => world.ServerPods.Except(before).Any(static server => server.Works));

        world.Policy = "pods are frozen";
        await RunAsync(world, minutes: 3);

        AssertDegraded(world, "PodRefused", "pods are frozen");
        Assert.Equal(5, world.Pods.Intersect(before).Count());
    }

    [Theory]
    [InlineData("servers")]
    [InlineData("agents")]
    public async Task With_the_role_of_the_previous_release_a_refused_pod_returns_with_the_proven_template(string pods)
    {
        await using World world = await StartAsync();
        world.Api.HasOldRole = true;
        SimulatedPod[] before = [.. world.Pods];

        world.Change($"{pods}: {{priorityClassName: misspelt}}");
        await RunAsync(world, minutes: 8);

        Assert.Contains("AdmissionUnchecked", world.History, StringComparison.Ordinal);
        AssertDegraded(world, "RolloutStopped", "created no pod");
        Assert.Equal((6, 5), (world.Pods.Count(static pod => pod.Works), world.Pods.Intersect(before).Count()));
    }

    [Fact]
    public async Task A_pod_that_stays_missing_is_reported_with_the_refusal()
    {
        await using World world = await StartAsync();
        world.Policy = "pods are frozen";

        world.Delete(world.AgentPods.First(), "USER");
        await RunAsync(world, minutes: 2);

        AssertDegraded(world, "PodsMissing", "pods are frozen");
    }
}
