using System.Globalization;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using static K8sConsul.EndToEnd.Tests.Migration.MigrationSite;

namespace K8sConsul.EndToEnd.Tests.Migration;

/// <summary>An application at one client agent. It writes, watches, resolves a name and holds a lock, and tolerates no failure.</summary>
internal sealed class ClientLoad(AgentProcess agent)
{
    private static readonly TimeSpan _pace = TimeSpan.FromMilliseconds(500);

    /// <summary>A DNS query for the A records of web.service.consul.</summary>
    private static readonly byte[] _question =
        [0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 3, .. "web"u8, 7, .. "service"u8, 6, .. "consul"u8, 0, 0, 1, 0, 1];

    private string? _session;
    private long _index;
    private Task _running = Task.CompletedTask;
    private volatile bool _isStopping;

    public AgentProcess Agent => agent;

    public int Writes { get; private set; }

    public int Lookups { get; private set; }

    private string Folder => $"kv/load/{agent.Name}/";

    public async Task StartAsync()
    {
        if (_session is null)
        {
            _session = (string)JsonNode.Parse(await PutAsync(agent, "session/create", """{"TTL":"120s"}"""))!["ID"]!;
            Assert.Equal("true", await PutAsync(agent, $"{Folder}lock?acquire={_session}"));
        }

        _isStopping = false;
        _running = Task.WhenAll(RepeatAsync(WriteAsync), RepeatAsync(ResolveAsync));
    }

    /// <summary>Throws the first failure, and checks that every write and the lock are there.</summary>
    public async Task StopAsync()
    {
        _isStopping = true;
        await _running;
        Assert.Equal(Writes + 1, (await GetAsync(agent, Folder + "?keys")).AsArray().Count);
        Assert.Equal(_session, (string?)(await GetAsync(agent, Folder + "lock"))[0]!["Session"]);
    }

    private async Task RepeatAsync(Func<Task> step)
    {
        using var timer = new PeriodicTimer(_pace);
        do
        {
            await step();
        }
        while (await timer.WaitForNextTickAsync() && !_isStopping);
    }

    private async Task WriteAsync()
    {
        Task watch = WatchAsync($"/{Writes}\"");
        Assert.Equal("true", await PutAsync(agent, $"{Folder}{Writes}?cas=0"));
        Writes++;
        await watch;
    }

    private async Task WatchAsync(string awaited)
    {
        string keys = string.Empty;
        while (!keys.Contains(awaited, StringComparison.Ordinal))
        {
            using HttpResponseMessage response = await agent.Http.GetAsync($"/v1/{Folder}?keys&index={_index}");
            keys = await response.Content.ReadAsStringAsync();
            Assert.True(response.IsSuccessStatusCode, keys);
            long index = long.Parse(response.Headers.GetValues("X-Consul-Index").Single(), CultureInfo.InvariantCulture);
            Assert.InRange(index, _index, long.MaxValue);
            _index = index;
        }
    }

    private async Task ResolveAsync()
    {
        await PutAsync(agent, "session/renew/" + _session);
        using var dns = new UdpClient(agent.Address, agent.DnsPort);
        await dns.SendAsync(_question);
        byte[] response = (await dns.ReceiveAsync().InTimeAsync()).Buffer;
        (int code, int answers) = (response[3] & 0xf, response[7]);
        Assert.True(code == 0 && answers > 0, $"{agent.Name} responds with the code {code} and {answers} answers");
        Lookups++;
    }
}
