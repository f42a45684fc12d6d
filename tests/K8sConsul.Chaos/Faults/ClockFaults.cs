using K8sConsul.Chaos.Cluster;

namespace K8sConsul.Chaos.Faults;

/// <summary>The wall clock of one agent jumps by two hours, and later jumps back. A token with an hour to live must survive.</summary>
internal static class ClockFaults
{
    private const string AsManager = "?token=" + AgentSetup.ManagementToken;

    private static readonly TimeSpan _jump = TimeSpan.FromHours(2);

    /// <summary>Added to the schedule's duration, so that the agent sees the jump and the leader looks for expired tokens.</summary>
    private static readonly TimeSpan _durationMin = TimeSpan.FromSeconds(4);

    public static IEnumerable<Fault> All { get; } =
    [
        new("clock-ahead-leader", s => JumpAsync(s, s.Leader, _jump)) { Needs = Facilities.Faketime, RunsAlone = true },
        new("clock-behind-leader", s => JumpAsync(s, s.Leader, -_jump)) { Needs = Facilities.Faketime, RunsAlone = true },
        new("clock-any-agent", AnyAsync) { Needs = Facilities.Faketime, RunsAlone = true },
    ];

    private static Task AnyAsync(Scene scene)
    {
        var random = new Random(scene.Draw);
        AgentProcess agent = scene.Cluster.Agents[random.Next(scene.Cluster.Agents.Length)];
        return JumpAsync(scene, agent, random.Next(2) == 0 ? _jump : -_jump);
    }

    private static async Task JumpAsync(Scene scene, AgentProcess agent, TimeSpan offset)
    {
        AgentCluster cluster = scene.Cluster;
        HttpAnswer token = await cluster.InsistAsync(scene.Leader, "PUT", "/v1/acl/token" + AsManager, """{"ExpirationTTL":"1h"}""");
        cluster.ClockChanges++;
        await SetAsync(cluster, agent, offset);
        await Task.Delay(_durationMin + scene.Duration);
        await SetAsync(cluster, agent, TimeSpan.Zero);
        cluster.ClockChanges++;

        // Only a majority can contradict a clock, and release 2.1 does not compare clocks.
        if (scene.Count < 3 || cluster.Outdated.Any(outdated => outdated.Setup.IsServer))
        {
            return;
        }

        string path = $"/v1/acl/token/{token.Json.GetProperty("AccessorID").GetString()}{AsManager}&consistent";
        await cluster.UntilAsync("the token is read", async () =>
        {
            HttpAnswer answer = await scene.Leader.SendAsync("GET", path);
            if (answer.Status is 403 or 404)
            {
                throw new ChaosException($"a token was deleted an hour early, while the clock of {agent.Name} was wrong");
            }

            return answer.IsOk;
        });
    }

    /// <summary>Returns when the agent's <c>Date</c> header shows the new time.</summary>
    private static Task SetAsync(AgentCluster cluster, AgentProcess agent, TimeSpan offset)
    {
        agent.Clock!.Set(offset);
        return cluster.UntilAsync($"the clock of {agent.Name} is off by {offset}", async () =>
        {
            HttpAnswer answer = await agent.SendAsync("GET", "/v1/status/leader");
            return (answer.Date - (DateTimeOffset.UtcNow + offset))?.Duration() < _jump / 2;
        });
    }
}
