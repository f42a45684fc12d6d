using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Tests.Support;
using static K8sConsul.Proxy.Tests.ApiGateway.Models;

namespace K8sConsul.Proxy.Tests.ApiGateway;

/// <summary>What happens to clients while the gateway fills up or stops.</summary>
[CiTier]
public sealed class ClosingTests() : GatewayTest(Bound)
{
    private const int Bound = 8;

    [Fact]
    public async Task A_drain_answers_the_next_request_of_a_busy_client_and_then_closes_idle_ones()
    {
        await AddBackendAsync("a");
        Serve(Rule("a"));
        using RawPeer busy = await UsedConnectionAsync();
        using RawPeer idle = await UsedConnectionAsync();

        Task drained = Web.Plane.DrainAsync(inboundOnly: true);
        await busy.SendAsync("GET / HTTP/1.1\r\nHost: h\r\n\r\n");

        Assert.Matches("(?s)^HTTP/1.1 200.*Connection: close.*a GET /$", await busy.ReadThroughAsync(end: null));
        Assert.Equal("closed", await GetAsync());
        await Time.AdvanceThroughTimersAsync(ServerTimeouts.DrainNotice, idle.ReadThroughAsync(end: null));
        await Time.AdvanceThroughTimersAsync(ServerTimeouts.DrainNotice, drained);
    }

    [Fact]
    public async Task Near_the_bound_the_oldest_connection_makes_room_and_at_the_bound_new_ones_are_refused()
    {
        await AddBackendAsync("a");
        Serve(Rule("a"));
        List<RawPeer> clients = [];
        for (int i = 0; i < Bound; i++)
        {
            clients.Add(await UsedConnectionAsync());
        }

        Assert.Equal("closed", await GetAsync());
        await Time.AdvanceThroughTimersAsync(ServerTimeouts.DrainNotice, clients[0].ReadThroughAsync(end: null));
        clients[0].Dispose();

        await Eventually.TrueAsync("there is room", async () => await GetAsync() == "200 a GET /");
        Assert.Contains("cause='connection_limit_reached'", await MetricsAsync());
        clients.ForEach(client => client.Dispose());
    }

    private async Task<RawPeer> UsedConnectionAsync()
    {
        RawPeer client = await RawPeer.ConnectAsync(Port);
        await client.SendAsync("GET / HTTP/1.1\r\nHost: h\r\n\r\n");
        await client.ReadThroughAsync("a GET /");
        return client;
    }
}
