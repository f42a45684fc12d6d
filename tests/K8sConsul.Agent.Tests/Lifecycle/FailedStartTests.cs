using System.Globalization;
using System.Net;
using System.Net.Sockets;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Lifecycle;

/// <summary>An agent that cannot start says why, and holds nothing of what it had begun.</summary>
public sealed class FailedStartTests
{
    /// <summary>Each of the four ports is taken in turn; the ones before it in the order of the start are open by then.</summary>
    [Theory]
    [InlineData(0, "listen tcp 127.0.0.1:{0}: bind: address already in use")]
    [InlineData(1, "1 error occurred:\n\t* listen tcp 127.0.0.1:{0}: bind: address already in use\n\n")]
    [InlineData(2, "Failed to start Consul server: Failed to start RPC layer: listen tcp 127.0.0.1:{0}: bind: address already in use")]
    [InlineData(3, "Failed to start Consul server: Failed to start LAN Serf: Failed to create memberlist: Could not set up network transport: "
        + "failed to obtain an address: Failed to start TCP listener on \"127.0.0.1\" port {0}: listen tcp 127.0.0.1:{0}: bind: address already in use")]
    public async Task A_port_that_is_taken_ends_the_start_and_the_others_are_free_again(int taken, string told)
    {
        int[] ports = Ports.Take(4);
        using (var other = new TcpListener(IPAddress.Loopback, ports[taken]))
        {
            other.Start();
            AgentFailedException failure = await Assert.ThrowsAsync<AgentFailedException>(() => OurAgent.StartAsync(string.Empty, ports: ports));
            Assert.Equal(string.Format(CultureInfo.InvariantCulture, told, ports[taken]), failure.Message);
        }

        await using OurAgent agent = await OurAgent.StartAsync(string.Empty, ports: ports);
    }
}
