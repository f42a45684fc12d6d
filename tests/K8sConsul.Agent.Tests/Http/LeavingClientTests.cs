using System.Net;
using System.Net.Sockets;
using System.Text;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Logging;

namespace K8sConsul.Agent.Tests.Http;

/// <summary><c>consul status</c> counts logged errors against the agent, so no client may be able to cause one by leaving.</summary>
public sealed class LeavingClientTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("/v1/kv/key")]
    [InlineData("/v1/snapshot")]
    public async Task A_reset_in_the_middle_of_a_body_is_not_an_error_of_the_agent(string path)
    {
        await using OurAgent agent = await OurAgent.StartAsync(string.Empty);
        using LogSubscription errors = agent.SubscribeToErrors();
        byte[] head = Encoding.ASCII.GetBytes($"PUT {path} HTTP/1.1\r\nHost: a\r\nContent-Length: 10\r\nExpect: 100-continue\r\n\r\n");

        for (int i = 0; i < 20; i++)
        {
            using var client = new Socket(SocketType.Stream, ProtocolType.Tcp) { LingerState = new LingerOption(enable: true, 0) };
            await client.ConnectAsync(IPAddress.Loopback, agent.Http.BaseAddress!.Port, Token);
            await client.SendAsync(head, Token);

            // The agent asks for the body when it begins to read.
            byte[] response = new byte[100];
            int length = await client.ReceiveAsync(response, Token).AsTask().InTimeAsync();
            Assert.StartsWith("HTTP/1.1 100 ", Encoding.ASCII.GetString(response, 0, length), StringComparison.Ordinal);
        }

        await agent.StopAsync();
        Assert.False(errors.Lines.TryRead(out string? line), line);
    }
}
