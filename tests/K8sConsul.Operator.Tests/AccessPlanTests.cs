using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Tests;

/// <summary>Access control is turned on while the members of a cluster restart one after the other.</summary>
public sealed class AccessPlanTests
{
    [Theory]
    [InlineData(true, AccessStage.Off, AccessStage.Servers)]
    [InlineData(true, AccessStage.Servers, AccessStage.Agents)]
    [InlineData(true, AccessStage.Agents, AccessStage.On)]
    [InlineData(true, AccessStage.On, AccessStage.On)]
    [InlineData(false, AccessStage.Off, AccessStage.Off)]
    [InlineData(false, AccessStage.On, AccessStage.On)]
    public void The_next_stage_follows_when_the_present_one_is_reached(bool isWanted, AccessStage present, AccessStage expected)
    {
        Assert.Equal(expected, AccessPlan.Next(isWanted, present, isNew: false, isReached: true));
        Assert.Equal(present, AccessPlan.Next(isWanted, present, isNew: false, isReached: false));
        Assert.Equal(isWanted ? AccessStage.On : AccessStage.Off, AccessPlan.Next(isWanted, present, isNew: true, isReached: false));
    }

    /// <summary>Who changes the mind in the middle gets what was begun: half of it would be neither open nor closed.</summary>
    [Fact]
    public void What_was_begun_is_finished()
    {
        Assert.Equal(AccessStage.Agents, AccessPlan.Next(isWanted: false, AccessStage.Servers, isNew: false, isReached: true));
        Assert.Equal(AccessStage.On, AccessPlan.Next(isWanted: false, AccessStage.Agents, isNew: false, isReached: true));
    }

    [Theory]
    [InlineData(AccessStage.Off)]
    [InlineData(AccessStage.Servers)]
    [InlineData(AccessStage.Agents)]
    [InlineData(AccessStage.On)]
    public void Pods_tell_the_stage(AccessStage stage)
    {
        Assert.Equal(stage, AccessPlan.StageOf(AccessPlan.OfServers(stage), AccessPlan.OfAgents(stage)));

        // Where there are no agents nobody waits for them.
        AccessStage alone = AccessPlan.StageOf(AccessPlan.OfServers(stage), agents: null);
        Assert.Equal(stage == AccessStage.Servers ? AccessStage.Agents : stage, alone);
    }

    /// <summary>Nobody who has no token is refused before all agents have one, and an agent that has one is never asked by servers that know none.</summary>
    [Fact]
    [Searched]
    public void Requests_of_agents_are_answered_at_every_moment()
    {
        foreach (int seed in FreshSeed.RangeOr(0, count: 500))
        {
            var random = new Random(seed);
            AccessStage present = AccessStage.Off;
            AccessMode[] servers = new AccessMode[3];
            AccessMode[] agents = new AccessMode[3];
            for (int turn = 0; turn < 300; turn++)
            {
                bool isReached = servers.All(mode => mode == AccessPlan.OfServers(present)) && agents.All(mode => mode == AccessPlan.OfAgents(present));
                present = AccessPlan.Next(isWanted: true, present, isNew: false, isReached);
                servers[random.Next(servers.Length)] = AccessPlan.OfServers(present);
                agents[random.Next(agents.Length)] = AccessPlan.OfAgents(present);
                bool isAnswered = agents.All(agent => agent == AccessMode.On ? !servers.Contains(AccessMode.Off) : !servers.Contains(AccessMode.On));
                Assert.True(isAnswered, $"seed {seed}, turn {turn}: servers {string.Join(' ', servers)}, agents {string.Join(' ', agents)}");
            }

            Assert.All(servers.Concat(agents), mode => Assert.Equal(AccessMode.On, mode));
        }
    }
}
