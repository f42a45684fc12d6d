using System.Net;
using System.Net.Sockets;
using K8sConsul.Gossip;
using K8sConsul.Server.Overview;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Tests.Server.Overview;

public sealed class MemberProbesTests
{
    /// <summary>A port whose owner accepts nothing is what a frozen process leaves. A bound port that does not listen refuses.</summary>
    [Fact]
    public async Task A_frozen_process_and_a_stopped_one_differ()
    {
        using Socket frozen = Bound();
        using Socket stopped = Bound();
        frozen.Listen();

        Dictionary<string, string> probes = await MemberProbes.RunAsync(
            [MemberAt("frozen", frozen), MemberAt("stopped", stopped)], StoppedClock.Instance, TestContext.Current.CancellationToken);

        Assert.Equal((MemberProbes.Accepted, MemberProbes.Refused), (probes["frozen"], probes["stopped"]));
    }

    [Fact]
    public async Task A_large_outage_costs_a_bounded_number_of_connections()
    {
        using Socket stopped = Bound();
        IEnumerable<Member> lost = Enumerable.Range(0, 1000).Select(number => MemberAt($"node-{number}", stopped));

        Dictionary<string, string> probes = await MemberProbes.RunAsync(lost, StoppedClock.Instance, TestContext.Current.CancellationToken);

        Assert.Equal(MemberProbes.MembersMax, probes.Count);
    }

    private static Socket Bound()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket;
    }

    private static Member MemberAt(string name, Socket socket) =>
        new() { Name = name, Address = MemberAddress.From((IPEndPoint)socket.LocalEndPoint!) };
}
