using K8sConsul.Controllers.Api;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>The operator against random changes and failures. A failure shows its seed and its history.</summary>
public sealed class OperatorSimulationTests
{
    private const int MoreSeeds = 100;

    /// <summary>Seeds that have found a fault, and those that find the planted ones below.</summary>
    [Theory]
    [SearchedData(1, Count = 20)]
    [InlineData(2)]
    [InlineData(3)]
    [CiTierData(5)]
    [CiTierData(13)]
    [CiTierData(16)]
    [CiTierData(38)]
    [CiTierData(63)]
    [CiTierData(83)]
    [CiTierData(105)]
    [CiTierData(109)]
    [CiTierData(131)]
    [CiTierData(2033)]
    public Task Every_change_reaches_the_healthy_nodes_and_no_invariant_breaks(int seed) => RunAsync(seed);

    [Theory]
    [FullTier(Part.Faults)]
    [InlineData(600059)]
    [InlineData(700169)]
    [InlineData(700375)]
    [InlineData(710120)]
    [InlineData(710207)]
    [InlineData(710257)]
    [InlineData(710285)]
    [InlineData(720229)]
    [InlineData(720264)]
    [InlineData(730078)]
    [InlineData(730081)]
    [InlineData(730134)]
    [InlineData(740215)]
    [InlineData(750149)]
    [InlineData(810114)]
    [InlineData(820274)]
    [InlineData(830131)]
    [InlineData(860036)]
    [InlineData(870294)]
    [InlineData(890247)]
    [InlineData(890548)]
    [InlineData(920081)]
    [InlineData(930283)]
    [InlineData(7310158)]
    [InlineData(7310208)]
    [InlineData(9530020)]
    [InlineData(9540423)]
    [InlineData(9540493)]
    [InlineData(9540502)]
    [InlineData(9540505)]
    [InlineData(9541136)]
    [InlineData(39842485)]
    [InlineData(189538436)]
    [InlineData(217547939)]
    public Task No_invariant_breaks_with_further_seeds_that_have_found_a_fault(int seed) => RunAsync(seed);

    [Fact]
    [FullTier(Part.Faults)]
    public async Task The_operator_keeps_its_invariants_with_more_seeds()
    {
        int first = FreshSeed.Take(fallback: 1).Value;
        for (int seed = first; seed < first + MoreSeeds; seed++)
        {
            await RunAsync(seed);
        }
    }

    [Fact]
    [CiTier]
    public Task It_finds_that_one_absent_agent_stops_a_rollout_that_is_left_to_Kubernetes() =>
        AssertFindsAsync(seed: 38, LeaveAgentsToKubernetes, "a change does not reach the healthy nodes");

    [Fact]
    public Task It_finds_that_a_bad_change_reaches_more_servers_without_a_canary() =>
        AssertFindsAsync(seed: 16, SkipCanary, "a bad change costs a second server");

    [Fact]
    public Task It_finds_that_an_operator_which_overlooks_a_deleted_claim_destroys_the_data() =>
        AssertFindsAsync(seed: 63, HideDeletedClaims, "destroys the last copy");

    [Fact]
    [CiTier]
    public Task It_finds_that_an_evicted_server_returns_with_a_change_that_has_failed() =>
        AssertFindsAsync(seed: 2, ForgetServersRollout, "an unproven template stays on consul-server-");

    [Fact]
    [CiTier]
    public Task It_finds_that_a_change_which_kills_agents_late_spreads_without_their_canary() =>
        AssertFindsAsync(seed: 2033, ForgetAgentsRollout, "an unproven template stays on consul-client-");

    [Fact]
    [CiTier]
    public Task It_finds_that_a_rollout_goes_on_after_a_server_has_exited_with_zero() =>
        AssertFindsAsync(seed: 131, HideExitsWithZero, "an unproven template stays on consul-server-");

    private static void SkipCanary(World world) => world.Change("rollout: {canarySeconds: 0}");

    private static void ForgetAgentsRollout(World world) => HideRollout(world, KubeResources.DaemonSets.Kind);

    private static void ForgetServersRollout(World world) => HideRollout(world, KubeResources.StatefulSets.Kind);

    /// <summary>Without its record, the workload gets the new template for all pods, as in release 2.4.</summary>
    private static void HideRollout(World world, string kind) => world.Api.Distort = text =>
        text.Contains($"\"kind\":\"{kind}\"", StringComparison.Ordinal)
            ? text.Replace("\"k8sconsul.io/rollout\"", "\"hidden\"", StringComparison.Ordinal)
            : text;

    /// <summary>Release 2.4 took a container that had exited with 0 for one that had never ended, and counted no restarts.</summary>
    private static void HideExitsWithZero(World world) => world.Api.Distort = static text => text
        .Replace("\"terminated\":{\"exitCode\":0,\"finishedAt", "\"hidden\":{\"exitCode\":0,\"finishedAt", StringComparison.Ordinal)
        .Replace("\"restartCount\"", "\"hiddenCount\"", StringComparison.Ordinal);

    private static void HideDeletedClaims(World world) => world.Api.Distort = static text =>
        text.Contains("pvc-protection", StringComparison.Ordinal)
            ? text.Replace("deletionTimestamp", "hidden", StringComparison.Ordinal)
            : text;

    private static async Task AssertFindsAsync(ulong seed, Action<World> plant, string violation)
    {
        await using var scenario = new Scenario(seed);
        plant(scenario.World);

        ViolationException found = await Assert.ThrowsAsync<ViolationException>(scenario.RunAsync);

        Assert.Contains(violation, found.Message, StringComparison.Ordinal);
    }

    /// <summary>Plants the fault of release 2.2, whose operator replaced no working agent.</summary>
    private static void LeaveAgentsToKubernetes(World world)
    {
        // A watch would wait for the deletions that are dropped here, on a clock that stands still.
        world.Operator.WatchesAgents = false;
        Action<string> delete = world.Api.OnPodDeletion;
        world.Api.OnPodDeletion = name =>
        {
            if (!world.AgentPods.Any(pod => pod.Name == name && pod.IsReady))
            {
                delete(name);
            }
        };
    }

    private static async Task RunAsync(int seed)
    {
        await using var scenario = new Scenario((ulong)seed);
        try
        {
            await scenario.RunAsync();
        }
        catch (Exception failure)
        {
            string replay = $"K8SCONSUL_SEED={seed} dotnet test K8sConsul.sln "
                + $"--filter {nameof(The_operator_keeps_its_invariants_with_more_seeds)}";
            Assert.Fail($"Seed {seed}: {failure}\nTo repeat it: {replay}\n{scenario.World.History}");
        }
    }
}
