using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Catalog;

/// <summary>One agent with ACLs for all tests of a class. JSON is written with single quotes here, in both directions.</summary>
public sealed class CatalogAgent : IAsyncLifetime
{
    public const string Management = "11111111-1111-1111-1111-111111111111";

    private OurAgent _agent = null!;

    public async ValueTask InitializeAsync() => _agent = await OurAgent.StartAsync(
        $$"""
        acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Management}}" agent = "{{Management}}" } }
        locality { region = "eu" }
        services { name = "filed" ports = [{ name = "a" port = 1 }, { name = "b" port = 2 default = true }] }
        """,
        Management);

    public ValueTask DisposeAsync() => _agent.DisposeAsync();

    public async Task<(int Status, string Body)> SendAsync(string path, string body = "", string token = Management)
    {
        using var request = new HttpRequestMessage(path == "query" ? HttpMethod.Post : HttpMethod.Put, "/v1/" + path);
        request.Content = new StringContent(body.Replace('\'', '"'));
        request.Headers.Add("X-Consul-Token", token);
        using HttpResponseMessage response = await _agent.Http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public async Task<JsonNode> WriteAsync(string path, string body = "", string token = Management)
    {
        (int status, string text) = await SendAsync(path, body, token);
        Assert.True(status == 200, $"{path} {body}: {status} {text}");
        return JsonNode.Parse(text.Length == 0 ? "{}" : text)!;
    }

    public async Task<JsonNode> ReadAsync(string path, string token = Management) =>
        JsonNode.Parse(await _agent.Http.GetStringAsync($"/v1/{path}{(path.Contains('?', StringComparison.Ordinal) ? '&' : '?')}token={token}"))!;

    /// <param name="writable">Such as <c>service:web node:a</c>.</param>
    public async Task<string> TokenAsync(string writable)
    {
        string rules = string.Concat(writable.Split(' ').Select(w => w.Split(':')).Select(w => $@"{w[0]} \'{w[1]}\' {{ policy = \'write\' }} "));
        JsonNode policy = await WriteAsync("acl/policy", $"{{'Name':'{Guid.NewGuid():N}','Rules':'{rules}'}}");
        return (string)(await WriteAsync("acl/token", $"{{'Policies':[{{'ID':'{policy["ID"]}'}}]}}"))["SecretID"]!;
    }

    public static void Shows(string expected, JsonNode json) =>
        Assert.Contains(expected.Replace('\'', '"'), json.ToJsonString(), StringComparison.Ordinal);
}
