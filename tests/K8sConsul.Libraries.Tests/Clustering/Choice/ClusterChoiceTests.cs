using K8sConsul.Clustering.Choice;
using K8sConsul.Raft;

namespace K8sConsul.Clustering.Tests.Choice;

/// <summary>
/// A step is the servers in gossip, in the <see cref="ServerNotation"/>, or an event. After an arrow come the servers that the client then
/// uses. The events "leader", "no leader" and "silence" are the answers of all servers that it asks. "restart" keeps only what it has
/// stored, and "boot" does so before the join addresses have been tried, which "joined" then reports.
/// </summary>
public sealed class ClusterChoiceTests
{
    private ClusterChoice _choice = new(ClusterMemory.Empty);

    [Theory]
    [InlineData("a new client takes the larger cluster", "a:A b:A x:B > a b")]
    [InlineData("a new client takes the recovered cluster", "a:R b:A c:A > a")]
    [InlineData("empty servers are no cluster", "a:A x:0 y:0 > a")]
    [InlineData("a larger stranger", "a:A > a", "a:A x:B y:B z:B > a")]
    [InlineData("a stranger of an earlier release", "a:A > a", "a:A x: y: > a")]
    [InlineData("an upgrade", "a: b: > a b", "a:0 b: x:B > a b", "a:A b:0 x:B > a b", "a:A b:A x:B > a b")]
    [InlineData("a stray is upgraded first", "a: b: x: > a b x", "a: b: x:B > a b", "a:0 b:0 x:B > a b", "a:A b:A x:B > a b")]
    [InlineData("a stray is not upgraded", "a: b: x: > a b x", "a:A b:A x: > a b")]
    [InlineData("the survivor restarts", "a:A b:A > a b", "a:R -b:A > a", "-a:R b:A >", "a:R b:A > a")]
    [InlineData("a rollback", "a:A b:A > a b", "a: b:A > a b", "a: b: x:B > a b")]
    [InlineData("a recovery", "a:A b:A c:A > a b c", "a:R b:A c:A > a", "leader", "-a:R b:A c:A >")]
    [InlineData("a recovery before the cluster had an ID", "a: b: c: > a b c", "a:R b: c: > a")]
    [InlineData("a rebuilt cluster", "a:A > a", "-a:A x:0 > x", "-a:A x:B > x", "leader", "a:A x:B > x")]
    [InlineData("rebuilt while a server without a quorum runs", "a:A > a", "a:A x:B > a", "no leader", "-a:A x:B >", "leader > x")]
    [InlineData("an outage beside a stranger", "a:A x:B y:A > a y", "leader", "-a:A x:B -y:A >", "a:A x:B -y:A > a")]
    [InlineData("servers without an ID only stand in", "a:A > a", "-a:A x: > x", "a:A x: > a")]
    [InlineData("an outage beside a stray of an earlier release", "a:A > a", "a:A x: > a", "leader", "-a:A x: >", "-a:A x:B >")]
    [InlineData("a rollback beside a stray", "a:A b:A > a b", "a:A b:A x: > a b", "leader", "a: b: x: > a b", "-a: -b: x: >")]
    [InlineData("a rollback by replacement", "a:A > a", "a:A x: > a", "leader", "~a:A x: > x")]
    [InlineData("two replaced in a rollback", "a:A b:A c:A > a b c", "a:A b:A c:A x: y: > a b c", "leader", "~a:A ~b:A -c:A x: y: > x y")]
    [InlineData("a server that is added after a rollback", "a:A > a", "a: x: > a", "leader", "-a: x: > x")]
    [InlineData("a new server joins", "a:A > a", "a:A x:0 > a", "leader", "a:A x:A > a x", "-a:A x: > x")]
    [InlineData("a repeated recovery", "a:A b:A > a b", "a:R -b:A > a", "-a:R b:S >", "leader > b", "a:R b:S > b")]
    [InlineData("a stranger that is recovered", "a:A > a", "a:A x:B > a", "leader", "-a:A x:Q >", "leader >")]
    [InlineData("a new cluster without a leader", "a:A > a", "-a:A x:B >", "no leader >", "silence >", "a:A x:B > a")]
    [InlineData("the larger of two new clusters", "a:A > a", "-a:A x:C y:B z:B >", "leader > y z")]
    [InlineData("rebuilt on the same machines", "a:A b:A > a b", "a:0 b:0 > a b", "a:B b:0 > b", "leader", "a:B b:B > a b")]
    [InlineData("rebuilt before gossip tells", "a:A b:A > a b", "a:A b:B > a", "leader", "a:B b:B > a b", "leader", "a:B c:A > a")]
    [InlineData("rebuilt at the same address", "a:A > a", "a:A x:B@a > a", "leader", "-a:A x:B@a >", "leader > x")]
    [InlineData("a rebuild is undone", "a:A > a", "~a:A x:B >", "leader > x", "a:A -x:B >", "leader > a", "a:A x:B > a", "leader > x")]
    public void The_client_uses(string scenario, params string[] steps) => Run(scenario, steps);

    /// <summary>Before the restart, the client has seen B beside its own cluster A.</summary>
    [Theory]
    [InlineData("both are up", "a:A x:B y:B > a", "no leader > a")]
    [InlineData("the stranger boots first", "x:B >", "leader > x", "a:A x:B > x", "no leader > x", "leader > a", "-a:A x:B >", "leader >")]
    [InlineData("the stranger has no leader", "x:B >", "no leader >")]
    [InlineData("the stranger fails", "x:B >", "leader > x", "a:A -x:B > a", "a:A x:B > a")]
    [InlineData("the stranger restarts", "x:B >", "leader > x", "-x:B >", "x:B > x")]
    [InlineData("the stranger was recovered", "x:Q >", "leader > x", "a:A x:Q > x", "leader > a")]
    [InlineData("its own servers refuse it", "x:B >", "leader > x", "a:A x:B > x", "silence > a")]
    [InlineData("a second restart", "x:B >", "leader > x", "restart", "a:A x:B > a")]
    [InlineData("a recovery needs no leader", "x:B >", "leader > x", "a:R x:B > a")]
    [InlineData("a rollback needs no leader", "x:B y:B >", "leader > x y", "a: x:B y:B > a")]
    [InlineData("a restart during a rollback", "a: b: c:A > c", "leader", "a: b: -c:A > a b")]
    [InlineData("empty servers are no cluster", "n:0 x:B > n", "leader > x")]
    [InlineData("a rebuilt cluster", "x:B >", "leader > x", "n:C x:B > x", "leader > n", "a:A n:C x:B > n")]
    [InlineData("the old servers boot first", "n:C >", "leader > n", "restart", "a:A >", "leader > a", "a:A n:C", "leader > n")]
    [InlineData("the given-up servers boot first", "a:R > a", "restart", "b:A >", "leader > b", "a:R b:A > b", "leader > a")]
    [InlineData("a new cluster is heard before the joins", "boot", "n:C >", "leader > n", "a:A n:C", "joined", "leader > a")]
    [InlineData("the joins find no own server", "boot", "n:C >", "leader > n", "joined", "leader", "a:A n:C", "leader > n")]
    public void After_a_restart_the_client_uses(string scenario, params string[] steps) =>
        Run(scenario, ["a:A > a", "a:A x:B > a", "leader", "restart", .. steps]);

    [Theory]
    [InlineData("a:A b:A", "")]
    [InlineData("a:A b:A x:B", "a b")]
    [InlineData("a:A b:A x:", "a b")]
    [InlineData("-a:A x:B y:C", "x y")]
    public void It_asks_only_until_the_answer_is_known(string servers, string asked)
    {
        Run("setup", ["a:A", servers]);
        Assert.Equal(asked, ServerNotation.NamesOf(_choice.Questions));

        // A rebuilt cluster is asked once more, about the other one.
        Run("answers", ["leader", "leader"]);
        Assert.Empty(_choice.Questions);
    }

    [Fact]
    public void It_stores_a_stranger_once_and_keeps_its_own_cluster_during_provisional_use()
    {
        Run("setup", ["a:A", "a:A x:B", "leader"]);
        ClusterMemory stored = _choice.Memory;
        Assert.Equal(IdOf("A"), stored.Cluster);
        Assert.Equal([IdOf("B")], stored.Beside);

        Run("provisional use", ["restart", "x:B", "leader > x"]);
        Assert.Equal(IdOf("B"), _choice.InUse);
        Run("return", ["a:A x:B", "leader > a"]);

        Assert.Equal(IdOf("A"), _choice.InUse);
        Assert.Same(stored, _choice.Memory);
    }

    [Fact]
    public void It_forgets_the_oldest_stranger_beyond_the_limit()
    {
        ClusterId[] earlier = [.. Enumerable.Range(100, ClusterMemory.BesideMax).Select(static origin => new ClusterId((ulong)origin))];
        _choice = new ClusterChoice(new ClusterMemory(IdOf("A"), earlier));

        Run("one more", ["a:A x:B", "leader"]);

        Assert.Equal([.. earlier[1..], IdOf("B")], _choice.Memory.Beside);
    }

    private static ClusterId IdOf(string cluster) => ClusterId.Parse(ServerNotation.TagOf(cluster))!;

    private void Run(string scenario, string[] steps)
    {
        _choice.NoteJoinsTried();
        foreach ((int index, string step) in steps.Index())
        {
            string[] sides = step.Split('>', StringSplitOptions.TrimEntries);
            Take(sides[0]);
            if (sides is [var given, var expected])
            {
                string place = $"{scenario}, step {index}: {given} >";
                Assert.Equal($"{place} {expected}", $"{place} {ServerNotation.NamesOf(_choice.Servers)}");
            }
        }
    }

    private void Take(string step)
    {
        switch (step)
        {
            case "leader" or "no leader" or "silence":
                bool? hasLeader = step == "silence" ? null : step == "leader";
                _choice.Answer([.. _choice.Questions.Select(server => new LeaderAnswer(server, hasLeader))]);
                break;
            case "boot":
                _choice = new ClusterChoice(_choice.Memory);
                break;
            case "joined":
                _choice.NoteJoinsTried();
                break;
            case "restart":
                Take("boot");
                Take("joined");
                break;
            default:
                _choice.Choose(ServerNotation.Parse(step));
                break;
        }
    }
}
