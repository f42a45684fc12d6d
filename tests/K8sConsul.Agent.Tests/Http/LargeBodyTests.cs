using System.IO.Compression;
using System.Net;
using System.Security.Cryptography;
using System.Text.Json;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Http;

/// <summary>Bodies and responses on the HTTP port that are large enough for the memory budget.</summary>
public sealed class LargeBodyTests
{
    [Fact]
    public async Task Large_values_arrive_whole_in_every_framing_and_encoding()
    {
        await using OurAgent agent = await OurAgent.StartAsync("""telemetry { prometheus_retention_time = "1h" disable_hostname = true }""");
        byte[] value = RandomNumberGenerator.GetBytes(400_000);
        for (int i = 0; i < 4; i++)
        {
            using var put = new HttpRequestMessage(HttpMethod.Put, $"/v1/kv/large/{i}") { Content = new ByteArrayContent(value) };
            put.Headers.TransferEncodingChunked = i % 2 == 0;
            using HttpResponseMessage stored = await agent.Http.SendAsync(put);
            Assert.Equal(HttpStatusCode.OK, stored.StatusCode);
        }

        using var get = new HttpRequestMessage(HttpMethod.Get, "/v1/kv/large/?recurse") { Headers = { { "Accept-Encoding", "gzip" } } };
        using HttpResponseMessage packed = await agent.Http.SendAsync(get);
        await using var unpacked = new GZipStream(await packed.Content.ReadAsStreamAsync(), CompressionMode.Decompress);
        JsonElement[][] lists =
        [
            (await JsonSerializer.DeserializeAsync<JsonElement[]>(unpacked))!,
            (await agent.Http.GetFromJsonAsync<JsonElement[]>("/v1/kv/large/?recurse"))!,
        ];

        Assert.All(lists, list => Assert.Equal(4, list.Count(key => value.SequenceEqual(key.GetProperty("Value").GetBytesFromBase64()))));
        Assert.Equal(value, await agent.Http.GetByteArrayAsync("/v1/kv/large/0?raw"));
        await agent.UntilAsync("all memory is given back", async () =>
        {
            string metrics = await agent.Http.GetStringAsync("/v1/agent/metrics?format=prometheus");
            return metrics.Contains("consul_memory_used_bytes{share=\"reads\"} 0\n", StringComparison.Ordinal)
                && metrics.Contains("consul_memory_used_bytes{share=\"writes\"} 0\n", StringComparison.Ordinal);
        });
    }
}
