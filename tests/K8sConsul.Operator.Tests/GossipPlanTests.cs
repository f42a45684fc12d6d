using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests;

/// <summary>A rotation with members that miss an operation and pods that start in the middle of it.</summary>
public sealed class GossipPlanTests
{
    [Theory]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public void The_key_changes_only_while_each_server_is_both_ready_and_healthy(bool isReady, bool isHealthy, bool expected)
    {
        var observed = new Observed
        {
            Replicas = 1,
            Pods = [new ServerPod { Name = "server", IsReady = isReady }],
            Consensus = new Consensus { Peers = [new Peer { Name = "server", IsHealthy = isHealthy }] },
        };

        Assert.Equal(expected, ClusterPlan.Of(new Wanted { Replicas = 1 }, observed, new()).Keyring == KeyringAccess.Change);
    }

    /// <summary>Hibernation or an edit has scaled the StatefulSet down. The operator will bring those servers back.</summary>
    [Theory]
    [InlineData(0, true, false)]
    [InlineData(0, false, false)]
    [InlineData(2, false, false)]
    [InlineData(3, false, true)]
    public void No_key_changes_and_no_recovery_ends_while_servers_are_scaled_away(int replicas, bool isHibernated, bool expected)
    {
        ServerPod PodOf(int number) => new()
        {
            Number = number,
            Name = $"s-{number}",
            IsReady = number < replicas,
            IsDeleting = number >= replicas,
            HasRecovery = true,
        };
        ServerPod[] pods = [PodOf(0), PodOf(1), PodOf(2)];
        var observed = new Observed
        {
            IsBootstrapped = true,
            Replicas = replicas,
            KnownReplicas = 3,
            Pods = pods,
            Volumes = [.. pods.Select(pod => new Volume { Number = pod.Number })],
            Consensus = new Consensus { Peers = [.. pods.Select(pod => new Peer { Name = pod.Name, IsVoter = true, IsHealthy = true })] },
        };

        var plan = ClusterPlan.Of(new Wanted { IsHibernated = isHibernated }, observed, new());

        Assert.Equal(expected, plan.Keyring == KeyringAccess.Change);
        Assert.Equal(expected, plan.EndsRecovery);
    }

    /// <summary>A new server starts with the key of the user's Secret, so the members must be able to get that key first.</summary>
    [Fact]
    public void The_key_may_change_while_a_new_server_waits_to_be_added()
    {
        var observed = new Observed
        {
            Replicas = 1,
            NextServerLacks = "a certificate",
            Pods = [new ServerPod { Name = "server", IsReady = true }],
            Volumes = [new Volume()],
            Consensus = new Consensus { Peers = [new Peer { Name = "server", IsVoter = true, IsHealthy = true }] },
        };

        Assert.Equal(KeyringAccess.Change, ClusterPlan.Of(new Wanted { Replicas = 3 }, observed, new()).Keyring);
    }

    [Fact]
    [Searched]
    public void Every_member_can_always_read_every_other()
    {
        foreach (int seed in FreshSeed.RangeOr(0, count: 500))
        {
            Run(new Random(seed), seed);
        }
    }

    [Fact]
    public void Nothing_happens_without_a_wish() =>
        Assert.Equal(GossipStep.None, GossipPlan.Next(isWanted: false, new GossipKeys("a", null, null, 3, new Dictionary<string, int>(), new Dictionary<string, int>())));

    private static void Run(Random random, int seed)
    {
        string key = "old";
        string? next = null;
        string? former = null;
        bool isWanted = true;
        List<(HashSet<string> Known, string Primary)> members = [(["old"], "old"), (["old"], "old"), (["old"], "old")];
        for (int turn = 0; turn < 200; turn++)
        {
            Dictionary<string, int> installed = members.SelectMany(member => member.Known).GroupBy(name => name).ToDictionary(group => group.Key, group => group.Count());
            Dictionary<string, int> primary = members.GroupBy(member => member.Primary).ToDictionary(group => group.Key, group => group.Count());
            GossipStep step = GossipPlan.Next(isWanted, new GossipKeys(key, next, former, members.Count, installed, primary));
            if (step == GossipStep.None)
            {
                Assert.Equal("new", key);
                Assert.All(members, member => Assert.Equal(["new"], member.Known));
                return;
            }

            switch (step)
            {
                case GossipStep.Begin:
                    (next, isWanted) = ("new", false);
                    break;
                case GossipStep.Store:
                    (former, key) = (key, next!);
                    break;
                case GossipStep.Finish:
                    (next, former) = (null, null);
                    break;
            }

            for (int i = 0; i < members.Count; i++)
            {
                // One in five misses what it is told.
                if (random.Next(5) > 0)
                {
                    members[i] = Tell(members[i], step, next, former);
                }
            }

            // A pod starts with the stored key. Where the others have gone on from it, it cannot join, and is restarted at the end.
            if (turn < 100 && random.Next(6) == 0 && members.All(member => member.Known.Contains(key) && member.Primary == key))
            {
                members.Add(([key], key));
            }

            Assert.True(
                members.All(reader => members.All(writer => reader.Known.Contains(writer.Primary))),
                $"seed {seed}, turn {turn}, {step}: a member cannot read another");
        }

        Assert.Fail($"seed {seed}: the rotation does not end");
    }

    private static (HashSet<string> Known, string Primary) Tell((HashSet<string> Known, string Primary) member, GossipStep step, string? next, string? former) => step switch
    {
        GossipStep.Install => ([.. member.Known, next!], member.Primary),
        GossipStep.Use when member.Known.Contains(next!) => (member.Known, next!),
        GossipStep.Remove when member.Primary != former => ([.. member.Known.Where(name => name != former)], member.Primary),
        _ => member,
    };
}
