using K8sConsul.Clustering.Bootstrap;
using K8sConsul.Gossip;

namespace K8sConsul.Clustering.Tests.Bootstrap;

/// <summary>Whether an empty server founds a cluster alone: by table, and for servers that meet in seeded orders.</summary>
public sealed class FoundingRuleTests
{
    [Theory]
    [InlineData("a", FoundingState.HasCluster, null, FoundingStep.Join)]
    [InlineData("z", FoundingState.HasCluster, null, FoundingStep.Join)]
    [InlineData("a", FoundingState.Looking, "a m", FoundingStep.Wait)]
    [InlineData("z", FoundingState.Looking, "m z", FoundingStep.Found)]
    [InlineData("z", FoundingState.Looking, "z", FoundingStep.Wait)] // It could found a cluster without asking m.
    [InlineData("z", FoundingState.Looking, "b m z", FoundingStep.Wait)] // It may be waiting for b.
    [InlineData("a", FoundingState.Empty, "a m", FoundingStep.Found)]
    [InlineData("a", FoundingState.Empty, "a b m", FoundingStep.Wait)]
    [InlineData("a", FoundingState.Empty, null, FoundingStep.Found)] // An earlier release.
    [InlineData("z", null, null, FoundingStep.Wait)]
    public void The_report_of_the_only_other_server_decides(string other, FoundingState? state, string? known, FoundingStep expected)
    {
        var reports = new Dictionary<string, FoundingReport>();
        if (state is { } reported)
        {
            reports[other] = new FoundingReport(reported, known?.Split(' '));
        }

        Assert.Equal(expected, FoundingRule.Decide("m", ["m", other], reports, hasSearched: true).Step);
    }

    [Theory]
    [InlineData(true, true, FoundingStep.Found)]
    [InlineData(true, false, FoundingStep.Wait)]
    [InlineData(false, true, FoundingStep.Wait)]
    public void Alone_it_founds_a_cluster_after_the_search_unless_it_has_left(bool isAlive, bool hasSearched, FoundingStep expected) =>
        Assert.Equal(expected, FoundingRule.Decide("m", isAlive ? ["m"] : [], new Dictionary<string, FoundingReport>(), hasSearched).Step);

    [Fact]
    public void One_cluster_is_enough_to_join_while_the_search_runs_and_another_server_is_silent()
    {
        var reports = new Dictionary<string, FoundingReport> { ["z"] = new(FoundingState.HasCluster, KnownServers: null) };
        Assert.Equal(FoundingStep.Join, FoundingRule.Decide("m", ["a", "m", "z"], reports, hasSearched: false).Step);
    }

    [Fact]
    public void The_report_of_a_server_that_has_failed_since_does_not_count()
    {
        var reports = new Dictionary<string, FoundingReport> { ["a"] = new(FoundingState.Looking, ["a", "m"]) };
        Assert.Equal(FoundingStep.Found, FoundingRule.Decide("m", ["m"], reports, hasSearched: true).Step);
    }

    /// <summary>
    /// Each server has joined one other, which may not have noticed yet. Then servers learn of each other, ask, and decide in a random
    /// order, so that decisions rest on reports that are out of date. Some servers only wait to be added.
    /// </summary>
    [Fact]
    [Searched]
    public void Of_servers_that_meet_exactly_one_founds_a_cluster()
    {
        foreach (ulong seed in FreshSeed.RangeOr(1, count: 5000))
        {
            var random = new SeededRandom(seed);
            List<Server> servers = Meet(random);
            for (int step = 0; servers.Exists(server => server.State == FoundingState.Looking); step++)
            {
                Assert.True(step < 20_000, $"seed {seed}: some servers never decide");
                Step(servers, random);
            }

            int founders = servers.Count(server => server.State == FoundingState.HasCluster);
            Assert.True(founders == 1, $"seed {seed}: {founders} clusters");
        }
    }

    private static List<Server> Meet(SeededRandom random)
    {
        List<Server> servers = [.. Enumerable.Range(0, 2 + random.Next(4)).Select(number => new Server("s" + number))];
        random.Shuffle(servers);
        for (int i = 1; i < servers.Count; i++)
        {
            servers[i].Known.Add(servers[random.Next(i)].Name);
        }

        // The first server has joined nobody. If it is looking, somebody has reached it before its search ended.
        if (random.Next(2) == 0)
        {
            servers[0].State = FoundingState.Empty;
        }
        else
        {
            servers[0].Known.Add(servers[1].Name);
        }

        return servers;
    }

    private static void Step(List<Server> servers, SeededRandom random)
    {
        Server server = servers[random.Next(servers.Count)];
        Server other = servers[random.Next(servers.Count)];
        switch (random.Next(8))
        {
            case 0 when other.Known.Contains(server.Name):
                server.Known.Add(other.Known.ElementAt(random.Next(other.Known.Count)));
                break;
            case >= 1 and <= 4 when server != other && server.Known.Contains(other.Name):
                server.Reports[other.Name] = new FoundingReport(other.State, [.. other.Known]);
                break;
            case >= 5 when server.State == FoundingState.Looking:
                server.State = FoundingRule.Decide(server.Name, [.. server.Known], server.Reports, hasSearched: true).Step switch
                {
                    FoundingStep.Found => FoundingState.HasCluster,
                    FoundingStep.Join => FoundingState.Empty,
                    _ => FoundingState.Looking,
                };
                break;
            default:
                break;
        }
    }

    private sealed class Server(string name)
    {
        public string Name => name;

        public FoundingState State { get; set; } = FoundingState.Looking;

        public SortedSet<string> Known { get; } = new(StringComparer.Ordinal) { name };

        public Dictionary<string, FoundingReport> Reports { get; } = [];
    }
}
