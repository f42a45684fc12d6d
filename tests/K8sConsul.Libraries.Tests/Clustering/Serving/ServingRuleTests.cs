using K8sConsul.Clustering.Serving;
using K8sConsul.Raft;

namespace K8sConsul.Clustering.Tests.Serving;

/// <summary>The verdict for each need on each kind of server, and the guarantees that hold in every combination.</summary>
public sealed class ServingRuleTests
{
    private static readonly Term _term = new(5);
    private static readonly ServerCondition _follower = new(IsLeader: false, KnowsLeader: true, _term, StateOrigin.Log, StateFault.None);
    private static readonly ServerCondition _pausedLeader = _follower with { IsLeader = true };
    private static readonly ServerCondition _leader = _pausedLeader with { HoldsLease = true };

    /// <summary>The columns of the tables.</summary>
    private static readonly ServerCondition[] _servers =
    [
        _leader,
        _leader with { Committed = new LogIndex(9), Applied = new LogIndex(8) },
        _pausedLeader,
        _follower,
        _follower with { KnowsLeader = false },
        _follower with { KnowsLeader = false, Origin = StateOrigin.Disk },
        _follower with { Origin = StateOrigin.NotLoaded },
        _follower with { Fault = StateFault.Behind },
        _follower with { Fault = StateFault.Behind, Origin = StateOrigin.NotLoaded },
        _follower with { Fault = StateFault.Quarantined },
        _follower with { Fault = StateFault.Quarantined, Origin = StateOrigin.NotLoaded },
        _leader with { Fault = StateFault.Quarantined },
    ];

    /// <summary>
    /// S is serve, F is forward, and the waits are a for the applier, i for a read index, and w for a change. The groups of columns are
    /// three leaders, two followers, two servers that have just started, two that are behind, and three that are quarantined.
    /// </summary>
    [Theory]
    [InlineData(Need.Nothing, "SSS SS SS SS SSS", "SSS SS SS FF FFw")]
    [InlineData(Need.AnyServer, "SSS SS SS SS FFw", "SSS SS SS FF FFw")]
    [InlineData(Need.Inspection, "SSS SS SS SS SSS", "SSS SS SS FF SSS")]
    [InlineData(Need.StaleSnapshot, "SSS SS Sw SF SwS", "SSS SS Sw FF SwS")]
    [InlineData(Need.StaleRead, "SSS SS Sw SF FFw", "SSS SS Sw FF FFw")]
    [InlineData(Need.StaleWatch, "SSS SS Sw FF FFw", "SSS SS Sw FF FFw")]
    [InlineData(Need.DefaultRead, "Sai ii ii FF FFw", "Sai ii ii FF FFw")]
    [InlineData(Need.ConsistentRead, "iii ii ii FF FFw", "iii ii ii FF FFw")]
    [InlineData(Need.Leader, "SSi Fw wF FF FFw", "SSi Fw wF FF FFw")]
    [InlineData(Need.LeaderRepair, "SSi Fw wF FF FFS", "SSi Fw wF FF FFS")]
    [InlineData(Need.LeaderReport, "SSS Fw wF FF FFw", "SSS Fw wF FF FFw")]
    [InlineData(Need.LeaderTransfer, "SSS Fw wF FF FFS", "SSS Fw wF FF FFS")]
    public void Each_need_has_its_verdicts(Need need, string withoutToken, string withToken)
    {
        Assert.Equal(withoutToken.Replace(" ", "", StringComparison.Ordinal), Row(new Demand(need) { MayForward = true }));
        Assert.Equal(withToken.Replace(" ", "", StringComparison.Ordinal), Row(new Demand(need) { MayForward = true, ChecksToken = true }));
    }

    [Fact]
    public void A_request_that_needs_a_current_state_is_served_only_with_a_lease_or_a_confirmation()
    {
        foreach ((ServerCondition server, Demand demand, Term? confirmedIn) in Combinations(Verdict.Serve))
        {
            bool isSafe = demand.Need switch
            {
                Need.DefaultRead => confirmedIn is not null || (server.HoldsLease && server.Applied >= server.Committed),
                Need.ConsistentRead => confirmedIn is not null,
                Need.Leader or Need.LeaderRepair => server.IsLeader && (server.HoldsLease || confirmedIn == server.Term),
                Need.StaleSnapshot or Need.StaleRead or Need.StaleWatch => server.Origin != StateOrigin.NotLoaded,
                _ => server.IsLeader || !demand.NeedsLeader,
            };
            Assert.True(isSafe, $"{server} serves {demand}, confirmed in {confirmedIn}");
        }
    }

    [Fact]
    public void A_quarantined_state_and_its_tokens_serve_only_inspection_and_repair()
    {
        IEnumerable<Need> served = Combinations(Verdict.Serve)
            .Where(static row => row.Server.Fault == StateFault.Quarantined && (row.Demand.ChecksToken || row.Demand.Need != Need.Nothing))
            .Select(static row => row.Demand.Need);

        Assert.Equal([Need.Inspection, Need.StaleSnapshot, Need.LeaderRepair, Need.LeaderTransfer], served.Distinct().Order());
    }

    [Fact]
    public void A_server_without_a_state_serves_only_what_needs_none() => Assert.All(
        Combinations(Verdict.Serve).Where(static row => row.Server.Fault == StateFault.Unloaded),
        static row => Assert.True(row.Demand is { Need: Need.Nothing, ChecksToken: false }));

    [Fact]
    public void A_server_that_is_behind_checks_no_token() =>
        Assert.DoesNotContain(Combinations(Verdict.Serve), static row => row.Server.Fault == StateFault.Behind && row.Demand.ChecksToken);

    [Fact]
    public void A_request_is_forwarded_once_and_to_a_known_leader()
    {
        Assert.All(Combinations(Verdict.Forward), static row =>
            Assert.True(row is { Demand.MayForward: true, Server: { KnowsLeader: true, IsLeader: false } }));
        Assert.DoesNotContain(Combinations(Verdict.Refuse), static row => row.Demand.MayForward);
    }

    [Fact]
    public void A_confirmation_is_not_repeated_within_its_term() => Assert.DoesNotContain(
        Combinations(Verdict.AwaitApplied).Concat(Combinations(Verdict.AwaitReadIndex)), static row => row.ConfirmedIn == row.Server.Term);

    private static string Row(Demand demand) => string.Concat(_servers.Select(server => ServingRule.Decide(server, demand, null) switch
    {
        Verdict.Serve => 'S',
        Verdict.Forward => 'F',
        Verdict.AwaitApplied => 'a',
        Verdict.AwaitReadIndex => 'i',
        Verdict.AwaitChange => 'w',
        _ => '?',
    }));

    private static List<(ServerCondition Server, Demand Demand, Term? ConfirmedIn)> Combinations(Verdict verdict)
    {
        bool[] both = [false, true];
        Term?[] confirmations = [null, new Term(4), _term];
        IEnumerable<ServerCondition> servers =
            from isLeader in both
            from knowsLeader in both
            from origin in Enum.GetValues<StateOrigin>()
            from fault in Enum.GetValues<StateFault>()
            from holdsLease in both
            from isApplied in both
            select new ServerCondition(isLeader, knowsLeader, _term, origin, fault)
            {
                HoldsLease = holdsLease,
                Committed = new LogIndex(9),
                Applied = new LogIndex(isApplied ? 9UL : 8UL),
            };
        List<(ServerCondition, Demand, Term?)> rows =
        [
            .. from server in servers
               from need in Enum.GetValues<Need>()
               from checksToken in both
               from mayForward in both
               from confirmedIn in confirmations
               let demand = new Demand(need) { ChecksToken = checksToken, MayForward = mayForward }
               where ServingRule.Decide(server, demand, confirmedIn) == verdict
               select (server, demand, confirmedIn),
        ];
        Assert.NotEmpty(rows);
        return rows;
    }
}
