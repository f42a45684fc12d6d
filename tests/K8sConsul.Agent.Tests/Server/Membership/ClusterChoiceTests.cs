using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Membership;
using K8sConsul.Server.Tests.Support;

namespace K8sConsul.Server.Tests.Membership;

/// <summary>
/// Each step is the servers in gossip, an arrow, and those that the client uses. A server is its name, a colon and its cluster: A, B, R
/// for a recovery of A, 0 for no ID yet, or nothing for an earlier release. A leading minus marks a failed server, a leading tilde one
/// that has left, and the step "leader" is a response that needed one.
/// </summary>
public sealed class ClusterChoiceTests
{
    private static readonly Dictionary<string, string?> _tags = new(StringComparer.Ordinal)
    {
        ["A"] = "000000000000000a",
        ["B"] = "000000000000000b",
        ["R"] = "000000000000000a.1.00000001",
        ["0"] = ConsulTags.NoCluster,
        [string.Empty] = null,
    };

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
    [InlineData("a rebuilt cluster", "a:A > a", "-a:A x:0 > x", "-a:A x:B > x", "a:A x:B > x")]
    [InlineData("rebuilt while a server without a quorum runs", "a:A > a", "a:A x:B > a", "-a:A x:B > x")]
    [InlineData("an outage beside a stranger", "a:A x:B y:A > a y", "leader", "-a:A x:B -y:A >", "a:A x:B -y:A > a")]
    [InlineData("servers without an ID only stand in", "a:A > a", "-a:A x: > x", "a:A x: > a")]
    [InlineData("an outage beside a stray of an earlier release", "a:A > a", "a:A x: > a", "leader", "-a:A x: >", "-a:A x:B >")]
    [InlineData("a rollback beside a stray", "a:A b:A > a b", "a:A b:A x: > a b", "leader", "a: b: x: > a b", "-a: -b: x: >")]
    [InlineData("a rollback by replacement", "a:A > a", "a:A x: > a", "leader", "~a:A x: > x")]
    [InlineData("two replaced in a rollback", "a:A b:A c:A > a b c", "a:A b:A c:A x: y: > a b c", "leader", "~a:A ~b:A -c:A x: y: > x y")]
    [InlineData("a server that is added after a rollback", "a:A > a", "a: x: > a", "leader", "-a: x: > x")]
    [InlineData("a new server joins", "a:A > a", "a:A x:0 > a", "leader", "a:A x:A > a x", "-a:A x: > x")]
    public void The_client_uses(string scenario, params string[] steps)
    {
        var choice = new ClusterChoice(remembered: null);
        foreach (string step in steps)
        {
            if (step.Split('>') is [var servers, var expected])
            {
                Assert.Equal($"{scenario}: {servers}> {expected.Trim()}", $"{scenario}: {servers}> {Choose(choice, servers)}");
            }
            else
            {
                choice.NoteLeader();
            }
        }
    }

    [Theory]
    [InlineData("a:A x:B y:B", "a")]
    [InlineData("-a:A x:B", "x")]
    [InlineData("a:A b:A c:R", "c")]
    public void A_restarted_client_prefers_the_cluster_that_it_remembers(string servers, string expected) =>
        Assert.Equal(expected, Choose(new ClusterChoice(ClusterId.Parse(_tags["A"])), servers));

    [Fact]
    public void A_client_that_restarts_during_a_rollback_keeps_the_servers_that_have_the_quorum()
    {
        var choice = new ClusterChoice(ClusterId.Parse(_tags["A"]));
        Assert.Equal("c", Choose(choice, "a: b: c:A"));
        choice.NoteLeader();
        Assert.Equal("a b", Choose(choice, "a: b: -c:A"));
    }

    private static string Choose(ClusterChoice choice, string servers)
    {
        var known = new List<ServerParts>();
        foreach (string[] server in servers.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(static text => text.Split(':')))
        {
            MemberStatus status = server[0][0] switch
            {
                '-' => MemberStatus.Failed,
                '~' => MemberStatus.Left,
                _ => MemberStatus.Alive,
            };
            Member member = Members.ServerOf(_tags[server[1]], server[0].TrimStart('-', '~'), status);
            Assert.True(ServerParts.TryParse(member, out ServerParts parts));
            known.Add(parts);
        }

        return string.Join(' ', choice.Choose(known).Select(static server => server.Name));
    }
}
