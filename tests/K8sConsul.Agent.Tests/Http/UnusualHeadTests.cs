using System.Net.Sockets;
using System.Text;
using K8sConsul.Agent.Tests.Http.Reads;

namespace K8sConsul.Agent.Tests.Http;

/// <summary>The heads that Kestrel would refuse without a text, at the port of a whole agent.</summary>
public sealed class UnusualHeadTests
{
    private const string Token = $"X-Consul-Token: {ReadAgent.Token}\r\n";
    private const string Leader = "GET /v1/status/leader HTTP/1.1\r\nHost: consul\r\n\r\n";

    [Fact]
    public async Task A_PUT_of_HTTP_1_0_without_a_length_has_an_empty_body_and_is_the_last_request_of_its_connection()
    {
        await using ReadAgent agent = await ReadAgent.StartServerAsync();

        string response = await ExchangeAsync(
            agent,
            $"{Leader}\r\nPUT /v1/kv/a HTTP/1.0\r\nConnection: keep-alive\r\n{Token}\r\n"
            + $"PUT /v1/kv/next HTTP/1.1\r\nHost: consul\r\n{Token}\r\n");

        Assert.Equal(2, response.AsSpan().Count("HTTP/1.1 200 OK"));
        Assert.Equal(0, await agent.GetLengthAsync("/v1/kv/a?raw"));
        Assert.Equal(404, (await agent.GetAsync("/v1/kv/next")).Status);
    }

    [Fact]
    public async Task Raw_UTF_8_in_a_target_means_the_same_as_its_encoding_and_a_body_keeps_its_bytes()
    {
        const string Body = "PUT /ö HTTP/1.0\r\n\r\n";
        await using ReadAgent agent = await ReadAgent.StartServerAsync();

        string response = await ExchangeAsync(
            agent,
            $"PUT /v1/kv/größe北京 HTTP/1.1\r\nHost: consul\r\n{Token}Content-Length: {Encoding.UTF8.GetByteCount(Body)}\r\n\r\n{Body}"
            + $"GET /v1/kv/?keys&separator=ß HTTP/1.1\r\nHost: consul\r\n{Token}\r\n"
            + $"GET /v1/kv/{Uri.EscapeDataString("größe北京")}?raw HTTP/1.0\r\n{Token}\r\n");

        Assert.Contains("\"größ\"", response, StringComparison.Ordinal);
        Assert.EndsWith("\r\n\r\n" + Body, response, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_raw_number_sign_in_a_target_means_the_same_as_its_encoding()
    {
        await using ReadAgent agent = await ReadAgent.StartServerAsync();

        string response = await ExchangeAsync(
            agent,
            $"PUT /v1/kv/c#/9 HTTP/1.1\r\nHost: consul\r\n{Token}Content-Length: 1\r\n\r\nx"
            + $"GET /v1/kv/?separator=#&keys HTTP/1.0\r\n{Token}\r\n");

        Assert.Contains("\"c#\"", response, StringComparison.Ordinal);
        Assert.Equal(1, await agent.GetLengthAsync("/v1/kv/c%23/9?raw"));
    }

    [Theory]
    [InlineData("GET /?token=secret\r\n\r\n", "400 Bad Request: Invalid request line")]
    [InlineData("GET /%00?token=secret HTTP/1.1\r\n\r\n", "400 Bad Request: Invalid request target")]
    [InlineData("GET / HTTP/1.1\r\n\r\n", "400 Bad Request: Request is missing Host header")]
    [InlineData("GET / HTTP/1.1\r\nHost: localhost:\r\n\r\n", "400 Bad Request: Invalid Host header")]
    [InlineData("GET / HTTP/1.1\r\nX-Consul-Token secret\r\n\r\n", "400 Bad Request: Invalid request header")]
    [InlineData("PUT / HTTP/1.0\r\nContent-Length : 1\r\n\r\n", "400 Bad Request: Invalid request header")]
    [InlineData("PUT / HTTP/1.0\r\nContent-Length: x\r\n\r\n", "400 Bad Request: Invalid content length")]
    [InlineData("PUT / HTTP/1.0\r\nTransfer-Encoding: x\r\n\r\n", "400 Bad Request: The message body length cannot be determined")]
    [InlineData("GET / HTTP/3.0\r\n\r\n", "505 HTTP Version Not Supported: Unrecognized HTTP version")]
    public async Task A_refusal_says_why_and_quotes_nothing(string head, string text)
    {
        await using ReadAgent agent = await ReadAgent.StartServerAsync();

        foreach (string before in (string[])[string.Empty, Leader])
        {
            string response = await ExchangeAsync(agent, before + head);

            Assert.Contains($"HTTP/1.1 {text.Split(':')[0]}\r\n", response, StringComparison.Ordinal);
            Assert.EndsWith($"Content-Length: {text.Length}\r\nConnection: close\r\n\r\n{text}", response, StringComparison.Ordinal);
        }
    }

    /// <returns>All that arrives until the agent closes the connection.</returns>
    private static async Task<string> ExchangeAsync(ReadAgent agent, string requests)
    {
        using Socket socket = await agent.SendAsync(string.Empty);
        await socket.SendAsync(Encoding.UTF8.GetBytes(requests), TestContext.Current.CancellationToken);
        using var reader = new StreamReader(new NetworkStream(socket), Encoding.UTF8);
        return await reader.ReadToEndAsync(TestContext.Current.CancellationToken).InTimeAsync();
    }
}
