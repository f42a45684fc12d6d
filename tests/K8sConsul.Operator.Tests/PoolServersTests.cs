using K8sConsul.Contracts.Model;
using K8sConsul.Operator.Execution;

namespace K8sConsul.Operator.Tests;

public sealed class PoolServersTests
{
    private static readonly RaftConfiguration _raft = new() { Servers = [new() { Node = "s-0" }, new() { Node = "s-1" }] };

    [Fact]
    public void Servers_of_HashiCorp_are_neither_forgotten_nor_taken_for_an_earlier_release()
    {
        AgentMember[] members =
        [
            Server("s-0", MemberStatus.Alive, "2.4.0"), Server("s-1", MemberStatus.Alive), Server("s-2", MemberStatus.Left, "2.4.0"),
            Server("theirs-7", MemberStatus.Alive), Server("theirs-8", MemberStatus.Failed),
        ];

        var pool = new PoolServers(members, _raft);

        Assert.Equal(["s-2"], pool.Gone);
        Assert.Equal(["s-0", "s-1"], pool.Live);
        Assert.Equal(["s-1"], pool.WithoutRelease);
        Assert.True(pool.HasForeign);
    }

    [Fact]
    public void A_removed_server_of_a_release_without_the_tag_is_forgotten()
    {
        var pool = new PoolServers([Server("s-0", MemberStatus.Alive), Server("s-2", MemberStatus.Failed)], _raft);

        Assert.Equal(["s-2"], pool.Gone);
        Assert.False(pool.HasForeign);
    }

    private static AgentMember Server(string name, MemberStatus status, string? release = null)
    {
        var member = new AgentMember { Name = name, Status = (int)status, Tags = new() { ["role"] = "consul" } };
        if (release is not null)
        {
            member.Tags["release"] = release;
        }

        return member;
    }
}
