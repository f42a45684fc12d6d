using System.Diagnostics;
using System.Text.Json;

namespace K8sConsul.EndToEnd.Tests.Datacenters;

/// <summary>Two datacenters of three servers and a client each, 40 ms apart there and back: they work together, alone, and together again.</summary>
[FullTier(Part.Faults)]
public sealed class DatacentersTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Servers = 3;

    private static readonly TimeSpan RoundTrip = TimeSpan.FromMilliseconds(40);

    /// <summary>How long one datacenter is cut off. The scenario wants it, nothing is waited for.</summary>
    private static readonly TimeSpan Silence = TimeSpan.FromMinutes(1);

    private readonly string _directory = Directory.CreateTempSubdirectory("k8sconsul-datacenters-").FullName;
    private readonly List<AgentProcess>[] _agents = [[], []];
    private TwoPlaces? _places;

    private AgentProcess Here => _agents[0][Servers];

    private AgentProcess There => _agents[1][Servers];

    public async ValueTask InitializeAsync()
    {
        if (TwoPlaces.WhyAbsent() is { } reason)
        {
            Assert.Skip(reason);
        }

        _places = await TwoPlaces.CreateAsync(RoundTrip / 2);
        for (int place = 0; place < _agents.Length; place++)
        {
            string[] common =
            [
                $"-datacenter=dc{place + 1}", "-retry-interval=1s", "-retry-join=" + _places.Address(place, 1),
            ];
            for (int number = 1; number <= Servers + 1; number++)
            {
                string[] role = number > Servers ? []
                    : ["-server", $"-bootstrap-expect={Servers}", .. place == 1 && number == 1 ? new[] { "-retry-join-wan=" + _places.Address(0, 1) } : []];
                _agents[place].Add(AgentProcess.At(
                    _places.Address(place, number), AgentProcess.Program, $"dc{place + 1}-{number}", _directory, [.. common, .. role], TwoPlaces.Inside(place)));
            }
        }

        foreach (AgentProcess agent in _agents.SelectMany(static agents => agents))
        {
            agent.Start();
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (AgentProcess agent in _agents.SelectMany(static agents => agents))
        {
            await agent.DisposeAsync();
        }

        if (_places is not null)
        {
            await _places.DisposeAsync();
        }

        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Two_datacenters_work_together_and_each_works_alone_while_they_are_cut_off()
    {
        Testbed.Program("dig");

        // One server was told to join; the others follow.
        await Eventually.TrueAsync(
            "all servers are in the WAN pool",
            async () => await WanMembersAsync(_agents[0][2]) == 2 * Servers && await WanMembersAsync(_agents[1][2]) == 2 * Servers,
            () => _agents[1][0].Log);
        await Eventually.TrueAsync("calls are answered there", async () => (await Here.Http.GetStringAsync("/v1/status/leader?dc=dc2")).Length > 2);
        await WorkTogetherAsync();
        output.WriteLine("together");

        _places!.Link.IsCut = true;
        var silence = Stopwatch.StartNew();
        await WorkAloneAsync();
        await Task.Delay(TimeSpan.FromTicks(Math.Max(0, (Silence - silence.Elapsed).Ticks)));
        _places.Link.IsCut = false;

        var mending = Stopwatch.StartNew();
        await Eventually.TrueAsync("calls are answered there again", async () => (await Here.Http.GetStringAsync("/v1/kv/a?raw&dc=dc2")) == "there");
        output.WriteLine($"calls work again after {mending.Elapsed.TotalSeconds:0.0} s");
        await WorkTogetherAsync();
    }

    private async Task WorkTogetherAsync()
    {
        await PutAsync(Here, "/v1/kv/a?dc=dc2", "there");
        await PutAsync(There, "/v1/kv/a?dc=dc1", "here");
        var call = Stopwatch.StartNew();
        Assert.Equal("there", await Here.Http.GetStringAsync("/v1/kv/a?raw&dc=dc2"));
        Assert.True(call.Elapsed >= RoundTrip, $"the answer came from dc2 after {call.Elapsed}");
        Assert.Equal("here", await Here.Http.GetStringAsync("/v1/kv/a?raw"));
        Assert.Equal(["dc1", "dc2"], await Here.Http.GetFromJsonAsync<string[]>("/v1/catalog/datacenters") ?? []);

        await PutAsync(There, "/v1/agent/service/register", """{"Name":"web","Port":80}""");
        await Eventually.TrueAsync("the service is seen from here", async () => (await Here.Http.GetStringAsync("/v1/health/service/web?passing&dc=dc2")).Contains("\"Port\":80", StringComparison.Ordinal));
        Assert.Equal(There.Address, await DigAsync(Here, "web.service.dc2.consul"));

        // The service runs in the other datacenter only: the query finds it there.
        await PostQueryAsync();
        await Eventually.TrueAsync("the query falls back on dc2", async () =>
        {
            using JsonDocument found = JsonDocument.Parse(await Here.Http.GetStringAsync("/v1/query/web/execute"));
            return found.RootElement.GetProperty("Datacenter").GetString() == "dc2" && found.RootElement.GetProperty("Nodes").GetArrayLength() == 1;
        });
        Assert.Equal(There.Address, await DigAsync(Here, "web.query.consul"));

        string name = "deploy-" + Guid.NewGuid().ToString("N")[..8];
        await PutAsync(Here, $"/v1/event/fire/{name}?dc=dc2", string.Empty);
        await Eventually.TrueAsync("the event arrives there", async () => (await There.Http.GetStringAsync("/v1/event/list?name=" + name)).Contains(name, StringComparison.Ordinal));
        Assert.Equal("[]", await Here.Http.GetStringAsync("/v1/event/list?name=" + name));
    }

    private async Task WorkAloneAsync()
    {
        foreach (AgentProcess agent in new[] { Here, There })
        {
            await agent.PutKeyAsync("alone", agent.Name);
            Assert.Equal(agent.Name, await agent.Http.GetStringAsync("/v1/kv/alone?raw"));
        }

        // The link stays cut until this call has ended, so a call that waits for the link fails the test.
        var call = Stopwatch.StartNew();
        using HttpResponseMessage refused = await Here.Http.GetAsync("/v1/kv/a?raw&dc=dc2");
        string reason = await refused.Content.ReadAsStringAsync();
        output.WriteLine($"cut off: {reason} (after {call.Elapsed.TotalSeconds:0.0} s)");
        Assert.Equal(500, (int)refused.StatusCode);
    }

    private async Task PostQueryAsync()
    {
        if (await Here.Http.GetStringAsync("/v1/query") is "[]")
        {
            using HttpResponseMessage made = await Here.Http.PostAsync(
                "/v1/query", new StringContent("""{"Name":"web","Service":{"Service":"web","Failover":{"Datacenters":["dc2"]}}}"""));
            made.EnsureSuccessStatusCode();
        }
    }

    private static async Task PutAsync(AgentProcess agent, string path, string body)
    {
        using HttpResponseMessage answer = await agent.Http.PutAsync(path, new StringContent(body));
        Assert.True(answer.IsSuccessStatusCode, $"{path}: {await answer.Content.ReadAsStringAsync()}");
    }

    private static async Task<int> WanMembersAsync(AgentProcess server) =>
        (await server.Http.GetFromJsonAsync<List<Cluster.Member>>("/v1/agent/members?wan=1") ?? []).Count(static member => member.Status == 1);

    private static async Task<string> DigAsync(AgentProcess agent, string name)
    {
        using Process dig = Process.Start(new ProcessStartInfo("dig", ["@" + agent.Address, "-p", "8600", "+short", name]) { RedirectStandardOutput = true, UseShellExecute = false })!;
        string answer = await dig.StandardOutput.ReadToEndAsync();
        await dig.WaitForExitAsync();
        return answer.Trim();
    }
}
