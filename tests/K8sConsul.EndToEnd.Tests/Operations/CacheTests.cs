using System.Diagnostics;
using System.Globalization;

namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary>A client's cache with real processes: one query for all who ask, and an answer when nobody is left to ask.</summary>
public sealed class CacheTests : IAsyncDisposable
{
    private const string Question = "/v1/health/service/web?cached";

    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-cache-").FullName;
    private readonly AgentProcess _server;
    private readonly AgentProcess _client;

    public CacheTests()
    {
        _server = new AgentProcess("server", _folder, "-server", "-bootstrap");
        _client = new AgentProcess("client", _folder, "-retry-join=" + _server.LanAddress, "-hcl=dns_config { use_cache = true }");
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _server.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact]
    public async Task Answers_follow_the_cluster_and_outlive_it()
    {
        Testbed.Program("dig");
        await _server.StartWithLeaderAsync();
        await _client.StartWithLeaderAsync();
        await RegisterAsync("10.0.0.1");
        (string first, _) = await AskAsync(Question);
        Assert.Equal("MISS", first);
        (string second, string index) = await AskAsync(Question);
        Assert.Equal("HIT", second);

        // What waits at the client is woken by the one query that waits at the server.
        Task<string> change = _client.Http.GetStringAsync($"{Question}&index={index}&wait=60s");
        await RegisterAsync("10.0.0.2");
        Assert.Contains("10.0.0.2", await change, StringComparison.Ordinal);
        Assert.Equal("10.0.0.2\n", await DigAsync());

        await _server.KillAsync();
        await Eventually.TrueAsync(
            "the answer tells its age",
            async () =>
            {
                using HttpResponseMessage answer = await _client.Http.GetAsync(Question);
                return answer.IsSuccessStatusCode && answer.Headers.Age > TimeSpan.Zero;
            },
            () => _client.Log);
        Assert.Contains("10.0.0.2", await _client.Http.GetStringAsync(Question), StringComparison.Ordinal);
        Assert.Equal("10.0.0.2\n", await DigAsync());
    }

    private async Task RegisterAsync(string address)
    {
        using HttpResponseMessage answer = await _server.Http.PutAsync("/v1/catalog/register", new StringContent(
            $$$"""{"Node":"outside","Address":"{{{address}}}","Service":{"Service":"web","Port":80}}"""));
        answer.EnsureSuccessStatusCode();
    }

    private async Task<(string Cache, string Index)> AskAsync(string question)
    {
        using HttpResponseMessage answer = await _client.Http.GetAsync(question);
        answer.EnsureSuccessStatusCode();
        return (answer.Headers.GetValues("X-Cache").Single(), answer.Headers.GetValues("X-Consul-Index").Single());
    }

    private async Task<string> DigAsync()
    {
        var start = new ProcessStartInfo("dig", ["@127.0.0.1", "-p", _client.DnsPort.ToString(CultureInfo.InvariantCulture), "+short", "web.service.consul"])
        {
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        using Process dig = Process.Start(start)!;
        string said = await dig.StandardOutput.ReadToEndAsync();
        await dig.WaitForExitAsync();
        return said;
    }
}
