using System.Text.Json;
using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Agent.Tests.Acl;

/// <summary>Requests with a token of their own. A body is a string, or an object that is sent as JSON.</summary>
internal static class AclHttp
{
    public const string Root = "11111111-1111-1111-1111-111111111111";

    public static async Task<(int Status, string Body)> SendAsync(this OurAgent agent, string token, string line, object? body = null)
    {
        string[] parts = line.Split(' ', 2);
        using var request = new HttpRequestMessage(new HttpMethod(parts[0]), "/v1/" + parts[1]);
        request.Content = body is null ? null : new StringContent(body as string ?? JsonSerializer.Serialize(body));
        request.Headers.Add("X-Consul-Token", token);
        using HttpResponseMessage response = await agent.Http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public static async Task<int> StatusAsync(this OurAgent agent, string token, string line, object? body = null) =>
        (await agent.SendAsync(token, line, body)).Status;

    /// <summary>A request that must succeed.</summary>
    public static async Task<JsonNode> JsonAsync(this OurAgent agent, string line, object? body = null, string token = Root)
    {
        (int status, string text) = await agent.SendAsync(token, line, body);
        Assert.True(status == 200, $"{line}: {status} {text}");
        return JsonNode.Parse(text.Length == 0 ? "{}" : text)!;
    }

    /// <returns>The value of a <c>Policies</c> field that links a new policy.</returns>
    public static async Task<object[]> LinkAsync(this OurAgent agent, string rules) =>
        [new { ID = (await agent.JsonAsync("PUT acl/policy", new { Name = Guid.NewGuid(), Rules = rules })).Text("ID") }];

    /// <returns>The secret.</returns>
    public static async Task<string> TokenAsync(this OurAgent agent, string rules, bool isLocal = false) =>
        (await agent.JsonAsync("PUT acl/token", new { Policies = await agent.LinkAsync(rules), Local = isLocal })).Text("SecretID");

    public static string Text(this JsonNode? node, string name) => node![name]!.GetValue<string>();
}
