using System.Text.Json;
using K8sConsul.Agent.Tests.Requests;

namespace K8sConsul.Agent.Tests.Http.Reads;

/// <summary>Stores records of every kind that a read lists. Their number, and the lists inside of them, grow with one size.</summary>
internal sealed class ReadData(ReadAgent server)
{
    /// <summary>One instance of <c>web</c> has this many tags for each unit of the size.</summary>
    public const int TagsPerUnit = 10;

    private const int OperationsMax = 64;

    private int _size;

    /// <summary>The placeholders of <see cref="ReadTargets"/> with their values.</summary>
    public Dictionary<string, string> Ids { get; } = [];

    public async Task GrowAsync(int size)
    {
        int[] added = [.. Enumerable.Range(_size, size - _size)];
        if (_size == 0)
        {
            await WriteSinglesAsync();
        }

        _size = size;
        foreach (string[] operations in added.SelectMany(CatalogAndKeys).Chunk(OperationsMax))
        {
            await server.WriteAsync("/v1/txn", $"[{string.Join(',', operations)}]");
        }

        await Parallel.ForEachAsync(added, new ParallelOptions { MaxDegreeOfParallelism = 16 }, WriteRecordsAsync);
        await WriteLongListsAsync(size);
    }

    public async Task WriteIntentionAsync()
    {
        const string Intention = """{"SourceName": "web", "DestinationName": "db", "Action": "deny"}""";
        Ids["[intention]"] = IdOf(await server.WriteAsync("/v1/connect/intentions", Intention, "POST"));
    }

    private static string List(int count, Func<int, string> item) => $"[{string.Join(',', Enumerable.Range(0, count).Select(item))}]";

    /// <summary>Many nodes have one instance of <c>web</c> each, and the node <c>big</c> has many services.</summary>
    private static string[] CatalogAndKeys(int i) =>
    [
        $$"""{"Node": {"Verb": "set", "Node": {"Node": "node{{i}}", "Address": "127.0.0.1", "Meta": {"t0": ""} } } }""",
        $$"""{"Service": {"Verb": "set", "Node": "node{{i}}", "Service": {"ID": "web", "Service": "web", "Tags": ["t0", "t{{i}}"]} } }""",
        $$"""{"Check": {"Verb": "set", "Check": {"Node": "node{{i}}", "CheckID": "c", "Name": "c", "ServiceID": "web"} } }""",
        $$"""{"Service": {"Verb": "set", "Node": "big", "Service": {"ID": "s{{i}}", "Service": "s{{i}}"} } }""",
        $$"""{"Check": {"Verb": "set", "Check": {"Node": "big", "CheckID": "c{{i}}", "Name": "c", "ServiceID": "s{{i}}"} } }""",
        $$"""{"KV": {"Verb": "set", "Key": "web/{{i}}/key", "Value": "AQ=="} }""",
    ];

    private async Task WriteSinglesAsync()
    {
        await server.WriteAsync("/v1/catalog/register", """{"Node": "big", "Address": "127.0.0.1"}""");
        await server.WriteAsync("/v1/kv-retention/web", """{"Versions": 10}""");
        await server.WriteAsync("/v1/kv/web", "1");
        await server.WriteAsync("/v1/agent/service/register", """{"Name": "web", "Port": 1, "Connect": {"SidecarService": {} } }""");
        await server.WriteAsync("/v1/config", """{"Kind": "service-defaults", "Name": "web"}""");
        await server.WriteAsync("/v1/peering/token", """{"PeerName": "web"}""", "POST");
        Ids["[policy]"] = IdOf(await server.WriteAsync("/v1/acl/policy", """{"Name": "web"}"""));
        Ids["[role]"] = IdOf(await server.WriteAsync("/v1/acl/role", """{"Name": "web"}"""));
        Ids["[token]"] = IdOf(await server.WriteAsync("/v1/acl/token", "{}"), "AccessorID");
        Ids["[session]"] = IdOf(await server.WriteAsync("/v1/session/create", """{"Node": "big", "NodeChecks": []}"""));
        Ids["[query]"] = IdOf(await server.WriteAsync("/v1/query", """{"Name": "web", "Service": {"Service": "web"} }""", "POST"));
        await WriteIntentionAsync();
        string key = JsonTree.Write(Credentials.ByPlaceholder["jwtkey"]);
        string method = $$"""{"Name": "web", "Type": "jwt", "Config": {"JWTValidationPubKeys": [{{key}}], "BoundAudiences": ["a"]} }""";
        await server.WriteAsync("/v1/acl/auth-method", method);
        const string Rule = """{"AuthMethod": "web", "BindType": "service", "BindName": "web"}""";
        Ids["[rule]"] = IdOf(await server.WriteAsync("/v1/acl/binding-rule", Rule));
        const string Legacy = """{"Type": "client", "Rules": "key \"web\" { policy = \"read\" }"}""";
        string secret = IdOf(await server.WriteAsync("/v1/acl/create", Legacy));
        Ids["[legacy]"] = IdOf(await server.WriteAsync($"/v1/acl/token/self?token={secret}", string.Empty, "GET"), "AccessorID");
    }

    private async ValueTask WriteRecordsAsync(int i, CancellationToken cancellationToken)
    {
        await server.WriteAsync("/v1/session/create", """{"Node": "big", "NodeChecks": []}""");
        await server.WriteAsync("/v1/acl/policy", $$"""{"Name": "p{{i}}"}""");
        await server.WriteAsync("/v1/acl/role", $$"""{"Name": "r{{i}}", "Policies": [{"Name": "p{{i}}"}]}""");
        await server.WriteAsync("/v1/acl/token", $$"""{"Policies": [{"Name": "p{{i}}"}]}""");
        await server.WriteAsync("/v1/query", $$"""{"Name": "q{{i}}", "Service": {"Service": "s{{i}}"} }""", "POST");
    }

    private async Task WriteLongListsAsync(int size)
    {
        string tags = List(size * TagsPerUnit, i => $"\"t{i}\"");
        await server.WriteAsync(
            "/v1/catalog/register", $$"""{"Node": "tagged", "Address": "127.0.0.1", "Service": {"Service": "web", "Tags": {{tags}} } }""");
        string sources = List(size, i => $$"""{"Name": "s{{i}}", "Action": "allow"}""");
        await server.WriteAsync("/v1/config", $$"""{"Kind": "service-intentions", "Name": "web", "Sources": {{sources}} }""");
        string exports = List(size, i => $$"""{"Name": "s{{i}}", "Consumers": [{"Peer": "web"}, {"Peer": "peer{{i}}"}]}""");
        await server.WriteAsync("/v1/config", $$"""{"Kind": "exported-services", "Name": "default", "Services": {{exports}} }""");
        string served = List(size, i => $$"""{"Name": "s{{i}}"}""");
        await server.WriteAsync("/v1/config", $$"""{"Kind": "terminating-gateway", "Name": "gateway", "Services": {{served}} }""");
    }

    private static string IdOf(string response, string member = "ID")
    {
        using var document = JsonDocument.Parse(response);
        return document.RootElement.GetProperty(member).GetString()!;
    }
}
