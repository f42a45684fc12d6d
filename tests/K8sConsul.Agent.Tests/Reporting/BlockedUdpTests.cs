using System.Net;
using K8sConsul.Agent.Reporting;
using K8sConsul.Gossip;

namespace K8sConsul.Agent.Tests.Reporting;

public sealed class BlockedUdpTests
{
    private static readonly MemberList _wan = MemberList.From(
        1,
        [
            Server(1, "dc1"), Server(2, "dc1"),
            Server(3, "dc2"), Server(4, "dc2"), Server(5, "dc2") with { Status = MemberStatus.Failed },
            Server(6, "dc3"),
        ]);

    [Theory]
    [InlineData("s3 s4", "the servers of dc2, such as 10.0.0.3:8302, respond over TCP but not over UDP")]
    [InlineData("s3", null)] // That server is blocked, and reports it itself.
    [InlineData("s6", null)]
    [InlineData("s2 s5", null)]
    public void A_datacenter_is_named_if_none_of_its_several_live_servers_responds_over_UDP(string tcpOnly, string? error) =>
        Assert.Equal(error, BlockedUdp.FindDatacenterError(_wan, tcpOnly.Split(' ').ToHashSet(StringComparer.Ordinal)));

    private static Member Server(int number, string datacenter) => new()
    {
        Name = $"s{number}",
        Address = new MemberAddress(IPAddress.Parse($"10.0.0.{number}"), 8302),
        Tags = GossipTags.Empty.Add("dc", datacenter),
        Status = MemberStatus.Alive,
    };
}
