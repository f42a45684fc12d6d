using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests;

/// <summary>Random wishes, an operator that is killed anywhere, an API server that fails, nodes that die: what must hold all the same.</summary>
public sealed class PlanPropertyTests
{
    private const int Seeds = 200;
    private const int TroubledSeconds = 400;
    private const int QuietSeconds = 1500;

    [Fact]
    [CiTier]
    [Searched]
    public void Quorum_is_kept_and_the_wish_is_reached()
    {
        foreach (int seed in FreshSeed.RangeOr(0, count: Seeds))
        {
            Run(seed);
        }
    }

    private static void Run(int seed)
    {
        var random = new Random(seed);
        var servers = new SimulatedServers(seed);
        var wanted = new Wanted { Replicas = random.Next(1, 8), VolumeSize = 1 };
        for (int second = 0; second < TroubledSeconds + QuietSeconds; second++)
        {
            bool isTroubled = second < TroubledSeconds;
            if (isTroubled && random.Next(60) == 0)
            {
                wanted = wanted with { Replicas = random.Next(1, 8), VolumeSize = wanted.VolumeSize + random.Next(2), DeletesVolumes = random.Next(2) == 0 };
            }

            if (isTroubled && random.Next(80) == 0)
            {
                servers.Revision++;
            }

            if (isTroubled && random.Next(50) == 0)
            {
                servers.Fail();
            }

            servers.WantedVolumeSize = wanted.VolumeSize;
            Step step = VolumePlan.Next(wanted, servers.Look()) ?? ServerPlan.Next(wanted, new(servers.Look()));
            bool isLost = isTroubled && random.Next(10) == 0;
            if (!isLost)
            {
                Act(seed, second, servers, step, isCutShort: isTroubled && random.Next(10) == 0);
            }

            servers.Tick();
        }

        Step last = VolumePlan.Next(wanted, servers.Look()) ?? ServerPlan.Next(wanted, new(servers.Look()));
        Assert.True(last is Rest, $"seed {seed}: after the troubles it does not come to rest: {last}");
        Assert.True(servers.Replicas == wanted.Replicas && servers.IsUpToDate, $"seed {seed}: {servers.Replicas} servers, {wanted.Replicas} were wanted");
    }

    private static void Act(int seed, int second, SimulatedServers servers, Step step, bool isCutShort)
    {
        bool hadQuorum = servers.HasQuorum;
        int voters = servers.Voters;
        int stopped = servers.StoppedByOperator(step is RemoveServer remove ? remove.Name : string.Empty);
        servers.Execute(step, isCutShort);
        string where = $"seed {seed}, second {second}: {step}";

        // One or two voters tolerate no loss: their restart is a pause, and known as such.
        Assert.True(!hadQuorum || voters <= 2 || servers.HasQuorum, $"{where} took the quorum away");
        Assert.True(!step.IsDisruptive || stopped == 0 || step is RestartServer { Reason: var reason } && reason.Contains("does not work", StringComparison.Ordinal), $"{where} came while another server was stopped");
    }
}
