using System.Text.Json.Nodes;
using K8sConsul.Agent.Tests.Acl;

namespace K8sConsul.Agent.Tests.Audit;

/// <summary>The audit file of an agent under test.</summary>
internal sealed class AuditTrail(string directory, string name)
{
    public const string Acls = $$"""
        acl { enabled = true default_policy = "deny" tokens { initial_management = "{{AclHttp.Root}}" agent = "{{AclHttp.Root}}" } }
        """;

    private readonly string _path = Path.Combine(directory, name + ".json");

    public string Excluded { get; init; } = "GET /v1/kv/excluded";

    public string Settings => $$"""audit { enabled = true sink "file" { path = "{{_path}}" exclude = ["{{Excluded}}"] } }""";

    public string Text => File.Exists(_path) ? File.ReadAllText(_path) : string.Empty;

    /// <summary>The payloads with this endpoint. The last line may still be in the making.</summary>
    public JsonNode[] Of(string endpoint) =>
    [
        .. Text.Split('\n').SkipLast(1)
            .Select(static line => JsonNode.Parse(line)!["payload"]!)
            .Where(payload => (string?)payload["request"]?["endpoint"] == endpoint),
    ];

    /// <summary>Waits for the second event of the only request to an endpoint.</summary>
    public async Task<JsonNode> CompletionAsync(string endpoint)
    {
        await Eventually.TrueAsync(() => Of(endpoint).Length >= 2, $"{name} has logged {endpoint}");
        JsonNode[] pair = Of(endpoint);
        Assert.Equal(["OperationStart", "OperationComplete"], pair.Select(static one => one.Text("stage")));
        Assert.Equal(pair[0].Text("request_id"), pair[1].Text("request_id"));
        Assert.Equal(pair[0]["auth"]!.ToJsonString(), pair[1]["auth"]!.ToJsonString());
        return pair[1];
    }
}
