using K8sConsul.Cli.Commands.Migration;
using K8sConsul.Server.Relaying;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Tests.Migration;

public sealed class ReadinessTests
{
    private const string SerfHealth = "0 {'Node':'n','Check':{'CheckID':'serfHealth'}}";
    private const string Pending = "0 {'Node':'n','Check':{'CheckID':'_migration'}}";
    private const string Session = "5ad0c7a1-3c0e-4f6b-9d51-0a6f6f1d2b77";

    private static readonly SourceStatus _healthy = new("a:8501", "a:8300", Error: "");
    private static readonly MigrationStatus _relaying = new("relaying", 1, 0, [_healthy], RemainingClients: [], UnpreparedServers: []);
    private static readonly MigrationStatus _own = _relaying with { Mode = "own" };
    private static readonly MigrationFacts _ready = new() { Relay = _relaying, TheirPeers = ["a:8300"] };
    private static readonly MigrationChoices _late = new() { LateNodes = ["N"] };

    [Fact]
    public void A_switch_needs_the_right_mode_and_cluster_and_every_server()
    {
        Assert.Empty(Check(_relaying));
        Assert.StartsWith("Blocker: the mode is", Check(_relaying, MigrationStep.Return));
        Assert.StartsWith("Blocker: client \"c\"", Check(_relaying with { RemainingClients = ["c"] }));
        Assert.StartsWith("Blocker: server \"s\"", Check(_relaying with { UnpreparedServers = ["s"] }));
        Assert.StartsWith("Blocker: another switch", Check(_relaying with { Mode = "switching" }));
        Assert.StartsWith("Blocker: migration.source differs", Check(_relaying with { SourcesDiffer = true }));
        Assert.StartsWith("Blocker: deleted\n", Check(_own with { TokenError = "deleted" }, MigrationStep.Return));
        Assert.Contains("another cluster", Check(_relaying with { Sources = [_healthy with { Leader = "z:8300" }] }));
        Assert.Contains("another cluster", Check(_relaying with { Sources = [_healthy, new("b:8501", "z:8300", Error: "x")] }));
    }

    [Fact]
    public void One_failed_source_blocks_only_the_way_back()
    {
        List<SourceStatus> sources = [_healthy, new("b:8501", Leader: "", "refused")];
        Assert.Equal("Note: migration.source b:8501: refused", Check(_relaying with { Sources = sources }));
        Assert.StartsWith("Blocker: migration.source b:8501: refused\n", Check(_own with { Sources = sources }, MigrationStep.Return));
    }

    /// <summary>Each side may list the member differently.</summary>
    [Theory]
    [InlineData("alive ours", "", "")]
    [InlineData("failed ours", "", "")]
    [InlineData("failed,alive ours", "", "")]
    [InlineData("failed server", "", "")]
    [InlineData("alive", "Blocker: client \"n\" still runs", "Blocker: client \"n\" still runs")]
    [InlineData("failed", "Blocker: client \"n\" is off", "Blocker: node \"n\" has not joined")]
    [InlineData("failed ours,failed", "Blocker: client \"n\" is off", "Blocker: node \"n\" has not joined")]
    [InlineData("", "Blocker: client \"n\" is off", "Blocker: node \"n\" has not joined")]
    [InlineData("left", "Loss: client \"n\" has left", "Note: these HashiCorp clients have left")]
    public void The_switch_and_finish_agree_on_who_has_not_moved(string views, string atSwitch, string atFinish)
    {
        MigrationFacts facts = _ready.With(
            Archives.Of(SerfHealth), views.Split(',', StringSplitOptions.RemoveEmptyEntries).Select(view => Members.Of("n", view)));

        AssertBegins(atSwitch, Judge(MigrationStep.Switch, facts));
        Assert.Empty(Judge(MigrationStep.Switch, facts, _late));
        AssertBegins(atFinish, Judge(MigrationStep.Finish, facts with { Relay = _own }));
    }

    [Fact]
    public void Finish_waits_for_a_node_with_the_placeholder_but_not_for_one_that_never_had_an_agent()
    {
        AssertBegins("Blocker: node \"n\" has not joined", Finish(Pending));
        Assert.Empty(Finish(Pending, SerfHealth));
        Assert.Empty(Finish("0 {'Node':'external'}"));

        static string Finish(params string[] state) => Judge(MigrationStep.Finish, new MigrationFacts().With(Archives.Of(state), []));
    }

    [Fact]
    public void The_old_servers_must_run_while_they_have_the_data_a_new_session_or_a_write()
    {
        MigrationFacts switched = _ready with { Relay = _own };
        Assert.Empty(Judge(MigrationStep.Finish, switched));
        AssertBegins("Blocker: the mode is \"relaying\"", Judge(MigrationStep.Finish, _ready));
        AssertBegins("Blocker: session s on", Judge(MigrationStep.Finish, switched with { Sessions = [new("s", "n", default, [])] }));
        AssertBegins(
            "Loss: Deleted at the old servers after the switch: key \"k\"",
            Judge(MigrationStep.Finish, switched with { LaterWrites = [new(new(ItemId.Key, "k"), LaterChange.Deleted)] }));
        Assert.Equal(IdOf(LaterChange.Written), IdOf(LaterChange.WrittenOrReleased));

        string IdOf(LaterChange change) =>
            Readiness.Judge(MigrationStep.Finish, switched with { LaterWrites = [new(new(ItemId.Key, "k"), change)] }, new()).Single().Id;
    }

    /// <param name="age">The seconds since our leader saw the session; negative for never.</param>
    [Theory]
    [InlineData("15s", true, "alive server", 7, "")]
    [InlineData("1h", true, "alive server", 7000, "")]
    [InlineData("15s", true, "alive server", -1, $"Blocker: session {Session} on node \"n\" holds the lock \"k\"")]
    [InlineData("15s", true, "alive ours", -1, "Blocker: session")]
    [InlineData("15s", true, "alive ours", 60, "Blocker: session")]
    [InlineData("", true, "alive ours", -1, "")]
    [InlineData("0s", true, "failed ours", -1, "")]
    [InlineData("", true, "alive server", 99_999, "")]
    [InlineData("", true, "alive server", -1, "Blocker: session")]
    [InlineData("15s", false, "alive server", -1, $"Blocker: session {Session} on node \"n\" may be waiting")]
    [InlineData("30s", false, "alive server", -1, $"Loss: session {Session} on node \"n\" holds no lock")]
    [InlineData("30s", false, "alive server", 9, "")]
    [InlineData("", false, "alive server", -1, "Loss: session")]
    [InlineData("", false, "alive ours", -1, "")]
    public void A_session_must_be_known_to_use_our_servers(string ttl, bool holdsLock, string member, int age, string expected)
    {
        MigrationFacts facts = WithSession(ttl, holdsLock, member) with
        {
            SessionAges = age < 0 ? [] : new Dictionary<string, TimeSpan> { [Session] = TimeSpan.FromSeconds(age) },
        };

        AssertBegins(expected, Judge(MigrationStep.Switch, facts));
        Assert.Empty(Judge(MigrationStep.Switch, facts, _late));
    }

    [Fact]
    public void Servers_that_record_no_renewals_can_be_accepted_only_for_nodes_that_have_moved()
    {
        AssertBegins("Loss: our servers run release 2.4", Judge(MigrationStep.Switch, WithSession("15s", holdsLock: true, "alive ours")));
        AssertBegins("Blocker: session", Judge(MigrationStep.Switch, WithSession("15s", holdsLock: true, "alive server")));
    }

    [Fact]
    public void A_repeated_switch_says_only_that_it_is_done()
    {
        MigrationFacts facts = WithSession("15s", holdsLock: true, "alive server") with { Relay = _own };

        Assert.Matches("^Blocker: .* have the data already.*finish'$", Judge(MigrationStep.Switch, facts));
    }

    [Fact]
    public void Servers_that_never_relayed_are_not_said_to_have_switched() =>
        Assert.Matches("^Blocker: .* never relayed.*empty data directories$", Check(_own with { Stage = 0 }));

    [Fact]
    public void The_check_names_a_server_with_sessions() =>
        AssertBegins("Note: node \"n\": programs have", Judge(MigrationStep.Check, WithSession("15s", holdsLock: true, "alive server")));

    [Theory]
    [InlineData(30, "")]
    [InlineData(31, "raise -hold-timeout")]
    [InlineData(56, "no hold may exceed 55s")]
    public void A_hold_that_would_time_out_does_not_begin(int seconds, string advice)
    {
        MigrationFacts facts = _ready with { HoldEstimate = TimeSpan.FromSeconds(seconds) };
        string found = Judge(MigrationStep.Switch, facts, new MigrationChoices { HoldMax = TimeSpan.FromSeconds(30) });

        AssertBegins(advice.Length > 0 ? "Blocker: the copy would take" : "", found);
        Assert.Contains(advice, found);
        Assert.Empty(Judge(MigrationStep.Switch, facts));
    }

    [Theory]
    [InlineData(true, "Note: node \"native\": cannot move")]
    [InlineData(false, "Loss: node \"native\": its proxies")]
    public void What_a_client_loses_behind_the_relay_is_named_in_both_directions(bool isCheck, string mesh)
    {
        StateArchive state = Archives.Of(
            "0 {'Node':'plain','Service':{'ID':'a'}}", "0 {'Node':'native','Service':{'ID':'a','Connect':{'Native':true}}}");
        DatacenterSettings theirs =
            new("dc1", HasAcls: false, "allow", "allow") { PlainRequestsMax = 200, RpcRate = 2.5, AllowsAutoEncrypt = true };

        MigrationFacts facts = _ready.With(state, []) with { Relay = _own, Theirs = theirs };
        string found = Judge(isCheck ? MigrationStep.Check : MigrationStep.Return, facts);

        Assert.All([mesh, "only 200 requests", "rpc_rate of 2.5", "its HTTPS port, give"], text => Assert.Contains(text, found));
        Assert.DoesNotContain("\"plain\"", found);
        Assert.Equal(!isCheck, found.Contains("retry_join names HashiCorp's servers (a)", StringComparison.Ordinal));
    }

    private static MigrationFacts WithSession(string ttl, bool holdsLock, string member) => _ready.With(
        Archives.Of($"3 {{'ID':'{Session}','Node':'n','TTL':'{ttl}'}}", $"2 {{'Key':'k','Session':'{(holdsLock ? Session : "")}'}}"),
        [Members.Of("n", member)]);

    /// <param name="start">Empty if nothing may be found.</param>
    private static void AssertBegins(string start, string found) =>
        Assert.True(start.Length == 0 ? found.Length == 0 : found.StartsWith(start, StringComparison.Ordinal), found);

    private static string Check(MigrationStatus status, MigrationStep step = MigrationStep.Switch) =>
        Judge(step, _ready with { Relay = status });

    private static string Judge(MigrationStep step, MigrationFacts facts, MigrationChoices? choices = null)
    {
        var findings = new Findings();
        findings.Add(Readiness.Judge(step, facts, choices ?? new MigrationChoices()));
        return string.Join('\n', findings.Lines);
    }
}
