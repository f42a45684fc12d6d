using System.Net;
using System.Net.Sockets;
using System.Text;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Proxies;

public sealed class ProxyConnectionTests : IDisposable
{
    private const string Roots = "/v1/agent/connect/ca/roots";
    private const string Token = "0b6f1c7e-52d4-4a38-9e0a-7c3d5f8b2a61";
    private const string Leader = "/v1/status/leader";

    private readonly List<TcpClient> _open = [];
    private readonly int[] _ports = Ports.Take(4);

    public void Dispose() => _open.ForEach(client => client.Dispose());

    [Fact]
    public async Task The_connections_of_250_sidecars_leave_local_callers_their_limit_and_no_more()
    {
        await using OurAgent agent = await OurAgent.StartAsync(string.Empty, ports: _ports);

        Assert.Equal(1000, await OpenAsync(Roots, 1000));

        // The test's agent may have a connection of its own.
        Assert.InRange(await OpenAsync(Leader, 201), 198, 200);
    }

    [Theory]
    [InlineData(Roots, 198, 200)]
    [InlineData(Roots + "?token=unknown", 198, 200)]
    [InlineData("/v1/agent/connect/ca/leaf/web", 198, 200)]
    [InlineData(Roots + "?token=" + Token, 300, 300)]
    public async Task Only_a_token_that_may_act_as_a_service_gets_the_allowance(string path, int least, int most)
    {
        const string Acls = $$"""acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Token}}" } }""";
        await using OurAgent agent = await OurAgent.StartAsync(Acls, Token, _ports);

        Assert.InRange(await OpenAsync(path, 300), least, most);
    }

    [Fact]
    public async Task A_configured_limit_includes_proxies()
    {
        await using OurAgent agent = await OurAgent.StartAsync("limits { http_max_conns_per_client = 200 }", ports: _ports);

        Assert.InRange(await OpenAsync(Roots, 201), 198, 200);
    }

    /// <returns>The number of connections that were served, and stay open, before the first that was closed.</returns>
    private async Task<int> OpenAsync(string path, int countMax)
    {
        for (int count = 0; count < countMax; count++)
        {
            if (!await IsServedAsync(path))
            {
                return count;
            }
        }

        return countMax;
    }

    private async Task<bool> IsServedAsync(string path)
    {
        var client = new TcpClient();
        _open.Add(client);
        try
        {
            await client.ConnectAsync(IPAddress.Loopback, _ports[0]);
            await client.GetStream().WriteAsync(Encoding.ASCII.GetBytes($"GET {path} HTTP/1.1\r\nHost: agent\r\n\r\n"));
            return await client.GetStream().ReadAsync(new byte[1]).InTimeAsync() > 0;
        }
        catch (Exception failure) when (failure is IOException or SocketException)
        {
            return false;
        }
    }
}
