using K8sConsul.Cli.Commands.Migration;
using K8sConsul.Server.Relaying;
using K8sConsul.State.Commands;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Tests.Migration;

public sealed class SwitchRulesTests
{
    private static readonly SourceStatus _healthy = new("a:8501", "a:8300", Error: "");
    private static readonly MigrationStatus _ready = new("relaying", 1, 0, [_healthy], RemainingClients: ["late"], UnpreparedServers: []);

    [Fact]
    public void A_switch_needs_the_right_mode_and_cluster_and_every_agent()
    {
        Assert.Empty(Check(_ready));
        Assert.StartsWith("Blocker: the mode is", Check(_ready, isBack: true));
        Assert.StartsWith("Blocker: client \"c\"", Check(_ready with { RemainingClients = ["c"] }));
        Assert.StartsWith("Blocker: server \"s\"", Check(_ready with { UnpreparedServers = ["s"] }));
        Assert.StartsWith("Blocker: another switch", Check(_ready with { Mode = "switching" }));
        Assert.StartsWith("Blocker: migration.source differs", Check(_ready with { SourcesDiffer = true }));
        Assert.Equal("Blocker: deleted", Check(_ready with { Mode = "own", TokenError = "deleted" }, isBack: true));
        Assert.Contains("another cluster", Check(_ready with { Sources = [_healthy with { Leader = "z:8300" }] }));
        Assert.Contains("another cluster", Check(_ready with { Sources = [_healthy, _healthy with { Leader = "z:8300", Error = "x" }] }));
    }

    [Fact]
    public void One_failed_source_blocks_only_the_way_back()
    {
        MigrationStatus status = _ready with { Sources = [_healthy, new("b:8501", Leader: "", "refused")] };
        Assert.Equal("Note: migration.source b:8501: refused", Check(status));
        Assert.Equal("Blocker: migration.source b:8501: refused", Check(status with { Mode = "own" }, isBack: true));
    }

    [Fact]
    public void Nodes_in_the_mesh_and_a_low_limit_of_connections_are_named()
    {
        var findings = new Findings();
        StateArchive state = Archives.Of(
            "0 {'Node':'plain','Service':{'ID':'a'}}", "0 {'Node':'native','Service':{'ID':'a','Connect':{'Native':true}}}");

        SwitchRules.Advise(new("dc1", HasAcls: false, "allow", "allow") { PlainRequestsMax = 200 }, state.ToInventory(), findings);

        Assert.Collection(
            findings.Lines, line => Assert.Contains("\"native\": cannot move", line), line => Assert.Contains("only 200 requests", line));
    }

    [Fact]
    public void Later_writes_leave_out_what_the_old_servers_do_by_themselves()
    {
        StateArchive state = Archives.Of(
            "2 {'Key':'copied','ModifyIndex':7}",
            "2 {'Key':'released','ModifyIndex':8,'LockIndex':1}",
            "0 {'Node':'client','Check':{'CheckID':'serfHealth','ModifyIndex':8}}",
            "2 {'Key':'written','ModifyIndex':8}",
            "5 {'Key':'deleted','ModifyIndex':8}",
            "0 {'Node':'external','Service':{'ID':'db','ModifyIndex':8}}");

        Assert.Equal(["written", "deleted", "db"], LaterWrites.In(state, 7).Select(id => id.Name));
    }

    [Fact]
    public void A_session_that_the_source_has_ended_stays_only_if_the_switch_may_be_the_cause()
    {
        StateArchive state = Archives.Of(
            "3 {'ID':'alive','TTL':'60s'}", "3 {'ID':'overdue','TTL':'60s'}", "3 {'ID':'destroyed'}", "3 {'ID':'short','TTL':'10s'}");

        Assert.Equal(["overdue", "destroyed"], SwitchRules.EndedSessions(state, ["alive"], TimeSpan.FromSeconds(25)));
    }

    [Fact]
    public void The_copy_raises_the_indexes_of_reads_and_no_counter()
    {
        StateArchive copy = ReadIndexes.Raise(Archives.Of(
            "0 {'Node':'n','Service':{'ID':'a','Service':'web'}}",
            "16 {'Key':'nodes','Value':5}",
            "16 {'Key':'acl-token-bootstrap','Value':5}"));

        Dictionary<string, string> rows = copy.All(CommandType.Index).ToDictionary(row => row.Text("Key"), row => $"{row["Value"]}");
        Assert.Equal(($"{copy.LastIndex}", $"{copy.LastIndex}", "5"), (rows["nodes"], rows["service.web"], rows["acl-token-bootstrap"]));
    }

    private static string Check(MigrationStatus status, bool isBack = false)
    {
        var findings = new Findings();
        SwitchRules.Check(status, isBack, ["a:8300"], ["late"], findings);
        return string.Join('\n', findings.Lines);
    }
}
