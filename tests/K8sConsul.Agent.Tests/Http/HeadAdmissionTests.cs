using System.Net.Sockets;
using System.Text;
using K8sConsul.Agent.Http;
using K8sConsul.Agent.Tests.Http.Reads;
using K8sConsul.Agent.Tests.Requests;
using K8sConsul.Api.Memory;
using Microsoft.AspNetCore.Http.Features;

namespace K8sConsul.Agent.Tests.Http;

/// <summary>The ports admit what a request holds, and a refusal affects that request alone.</summary>
public sealed class HeadAdmissionTests
{
    private const string Watch = "/v1/catalog/service/web?index=99999999&wait=10m&tag=";

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false, 3_000)]
    [InlineData(false, 900_000)]
    [InlineData(true, 900_000)]
    public async Task A_long_URL_is_refused_while_the_share_is_full_and_other_requests_go_on(bool usesClient, int length)
    {
        await using ReadAgent server = await ReadAgent.StartServerAsync();
        await using ReadAgent? client = usesClient ? await server.StartClientAsync() : null;
        ReadAgent agent = client ?? server;
        string url = "/v1/catalog/service/web?tag=" + new string('a', length);

        using (server.Budget.Heads.Pool.Charge(long.MaxValue / 4))
        {
            Reply refused = await agent.GetAsync(url);
            Assert.Equal(429, refused.Status);
            Assert.StartsWith("Not enough memory: other requests with long URLs", refused.Text, StringComparison.Ordinal);
            await agent.WriteAsync("/v1/kv/a", new string('a', 200_000));
            Assert.Equal(200, (await agent.GetAsync("/v1/catalog/service/web?index=1&filter=ServiceMeta.v+matches+a")).Status);
        }

        Assert.Equal(200, (await agent.GetAsync(url)).Status);
    }

    [Theory]
    [InlineData(0, 500_000)]
    [InlineData(20_000, 0)]
    public async Task A_head_is_counted_before_its_end_arrives(int headers, int urlLength)
    {
        await using ReadAgent server = await ReadAgent.StartServerAsync();
        RequestPool heads = server.Budget.Heads.Pool;
        string lines = string.Concat(Enumerable.Range(0, headers).Select(i => $"h{i}: a\r\n"));

        using (await server.SendAsync($"GET /v1/kv/{new string('a', urlLength)} HTTP/1.1\r\n{lines}"))
        {
            // How much more than this is admitted depends on the pieces in which the head arrives.
            await Eventually.TrueAsync(() => heads.UsedBytes >= 2_000_000 - HeadMemory.FreeBytes, "the head is counted");
        }

        await Eventually.TrueAsync(() => heads.UsedBytes == 0, "the memory is given back");
    }

    /// <summary>Kestrel reads that body after the handler has ended, as it reads a head.</summary>
    [Fact]
    public async Task A_body_that_is_discarded_does_not_count_as_the_next_head()
    {
        await using ReadAgent server = await ReadAgent.StartServerAsync();
        int refusals = 0;
        server.Budget.Heads.Pool.OnRefused = () => Interlocked.Increment(ref refusals);
        using MemoryLease all = server.Budget.Heads.Pool.Charge(long.MaxValue / 4);

        using Socket socket = await server.SendAsync(
            $"PUT /v1/none HTTP/1.1\r\nHost: consul\r\nContent-Length: 1000000\r\n\r\n{new string('a', 1_000_000)}"
            + "GET /v1/status/leader HTTP/1.1\r\nHost: consul\r\nConnection: close\r\n\r\n");

        Assert.Contains("HTTP/1.1 200 OK", await ReadAllAsync(socket), StringComparison.Ordinal);
        Assert.Equal(0, refusals);
    }

    [Fact]
    public async Task The_connection_of_a_large_head_is_closed_after_the_response()
    {
        await using ReadAgent server = await ReadAgent.StartServerAsync();
        using Socket socket = await server.BeginAsync("/v1/status/leader?a=" + new string('a', 100_000));
        Assert.StartsWith("HTTP/1.1 200 OK", await ReadAllAsync(socket), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_proxy_with_many_upstreams_needs_no_share_of_heads_and_keeps_its_connection()
    {
        await using ReadAgent server = await ReadAgent.StartServerAsync();
        using MemoryLease all = server.Budget.Heads.Pool.Charge(long.MaxValue / 4);
        static string UrlOf(int targets) => "/v1/agent/connect/proxy-health?"
            + string.Join('&', Enumerable.Range(0, targets).Select(i => $"target=service%3D{new string('a', 80)}{i}"));

        // The second head exceeds what a connection may receive before its token is known.
        using Socket socket = await server.SendAsync(
            $"GET {UrlOf(250)} HTTP/1.1\r\nHost: consul\r\nX-Consul-Token: {ReadAgent.Token}\r\n\r\n"
            + $"GET {UrlOf(900)} HTTP/1.1\r\nHost: consul\r\nX-Consul-Token: {ReadAgent.Token}\r\nConnection: close\r\n\r\n");

        Assert.Equal(2, (await ReadAllAsync(socket)).AsSpan().Count("HTTP/1.1 200 OK"));
    }

    [Fact]
    public async Task Without_the_token_of_a_service_the_watch_of_a_proxy_needs_the_share_of_heads()
    {
        await using ReadAgent server = await ReadAgent.StartServerAsync();
        using (await server.SendAsync(
            $"GET /v1/agent/connect/proxy-health?a={new string('a', 20_000)} HTTP/1.1\r\nHost: consul\r\nContent-Length: 10\r\n\r\n"))
        {
            await Eventually.TrueAsync(() => server.Budget.Heads.Pool.UsedBytes > 200_000, "the head is counted");
            Assert.Equal(0, server.Budget.ProxyWatches.UsedBytes);
        }
    }

    [Theory]
    [InlineData("Cookie", 4)]
    [InlineData("Accept", 6)]
    public void A_header_counts_more_only_if_it_is_forwarded(string name, int bytesPerChar)
    {
        var request = new HttpRequestFeature { RawTarget = "/" };
        request.Headers[name] = new string('a', 8_000);
        Assert.InRange(RequestReader.HeadBytes(request), 8_000 * bytesPerChar, (8_000 * bytesPerChar) + 200);
    }

    [Theory]
    [InlineData(200_000, 0)]
    [InlineData(0, 200_000)]
    public async Task A_blocking_query_takes_nothing_from_writes(int urlLength, int bodyLength)
    {
        await using ReadAgent server = await ReadAgent.StartServerAsync();
        await using ReadAgent client = await server.StartClientAsync();

        using Socket watch = await client.SendAsync(
            $"GET {Watch}{new string('a', urlLength)} HTTP/1.1\r\nHost: consul\r\nContent-Length: {bodyLength}\r\n\r\n"
            + new string('a', bodyLength));

        foreach (MemoryBudget budget in new[] { server.Budget, client.Budget })
        {
            await Eventually.TrueAsync(() => budget.Heads.Pool.UsedBytes > 300_000 && budget.BodyBytes == 0, "only the heads count it");
        }
    }

    [Theory]
    [InlineData("/v1/health/service/web?cached&filter=Service.ID+!%3D+x")]
    [InlineData("/v1/catalog/service/web?cached&filter=ServiceID+!%3D+x")]
    [InlineData("/v1/agent/connect/proxy-health?target=service%3Dweb%26plain%26peer%3D")]
    public async Task A_body_that_a_slow_reader_keeps_alive_is_counted(string url)
    {
        const int BodyBytes = 3_000_000;
        await using ReadAgent server = await ReadAgent.StartServerAsync();
        await using ReadAgent client = await server.StartClientAsync();
        for (int i = 0; i < 10; i++)
        {
            string service = $$"""{"ID": "web{{i}}", "Service": "web", "Tags": ["{{new string('a', BodyBytes / 10)}}"]}""";
            await server.WriteAsync("/v1/catalog/register", $$"""{"Node": "big", "Address": "127.0.0.1", "Service": {{service}} }""");
        }

        using (Socket reader = await client.BeginAsync(url))
        {
            await Eventually.TrueAsync(() => reader.Available > 0, "the response has begun");
            Assert.InRange(client.Budget.Reads.UsedBytes, BodyBytes, 2 * BodyBytes);
        }

        await Eventually.TrueAsync(() => client.Budget.Reads.UsedBytes == 0, "the memory is given back");
    }

    private static async Task<string> ReadAllAsync(Socket socket)
    {
        using var reader = new StreamReader(new NetworkStream(socket), Encoding.ASCII);
        return await reader.ReadToEndAsync(Stop).InTimeAsync();
    }
}
