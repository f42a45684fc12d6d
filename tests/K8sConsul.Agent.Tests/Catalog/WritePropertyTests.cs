using System.Text.Json.Nodes;

namespace K8sConsul.Agent.Tests.Catalog;

/// <summary>
/// Goal: no catalog, agent or transaction write changes a record that its token may not write. Method: seeded writes over few names, so that
/// IDs collide. The oracle knows nothing about requests: it compares all records before and after each one.
/// </summary>
public sealed class WritePropertyTests(CatalogAgent agent) : IClassFixture<CatalogAgent>
{
    private const int Steps = 600;

    private static readonly string[] Grants =
        ["service:web", "service:db", "service:web node:a", "service:db node:A", "node:b node:n1", "service:web service:db"];

    private Random _random = null!;

    [Theory]
    [SearchedData("catalog", 1)]
    [SearchedData("txn", 2)]
    [SearchedData("agent", 3)]
    public async Task No_write_changes_a_record_that_its_token_may_not_write(string api, int seed)
    {
        _random = new Random(seed);
        bool isLocal = api == "agent";
        string[] tokens = await Task.WhenAll(Grants.Select(agent.TokenAsync));
        await agent.WriteAsync("catalog/deregister", "{'Node':'a'}");
        await agent.WriteAsync("catalog/deregister", "{'Node':'b'}");
        (int changes, int denials) = (0, 0);
        Row[] before = await RowsAsync(isLocal);
        for (int step = 0; step < Steps; step++)
        {
            if (step % 3 == 0)
            {
                await (isLocal ? agent.SendAsync("agent/service/register", LocalService()) : agent.SendAsync("catalog/register", Register()));
                before = await RowsAsync(isLocal);
            }

            int caller = _random.Next(tokens.Length);
            (string path, string body) = isLocal ? AgentWrite() : api == "txn" ? Transaction() : CatalogWrite();
            (_, string response) = await agent.SendAsync(path, body, tokens[caller]);
            Row[] after = await RowsAsync(isLocal);

            HashSet<string> may = [.. Grants[caller].Split(' ')];
            string context = $"seed {seed}, step {step}: [{Grants[caller]}] {path} {body}";
            foreach (Row added in after.Except(before))
            {
                Assert.True(may.Contains(added.Owner) && may.Contains(added.Destination ?? added.Owner), $"{context} wrote {added}");
            }

            foreach (Row lost in before.Except(after))
            {
                // In the catalog, the owner of a node may remove what is on it, but not replace it.
                bool removedByNode = !isLocal && may.Contains("node:" + lost.Node) && !after.Any(row => row.Key == lost.Key);
                Assert.True(may.Contains(lost.Owner) || removedByNode, $"{context} replaced or removed {lost}");
            }

            changes += before.SequenceEqual(after) ? 0 : 1;
            denials += response.Contains("Permission denied", StringComparison.Ordinal) ? 1 : 0;
            before = after;
        }

        SeedCoverage.Require(Math.Min(changes, denials) >= Steps / 20, $"too few cases: {changes} changes, {denials} denials");
    }

    private async Task<Row[]> RowsAsync(bool isLocal)
    {
        if (isLocal)
        {
            return [.. RowsOn("n1", await agent.ReadAsync("agent/services"), await agent.ReadAsync("agent/checks"))];
        }

        return [.. Items(await agent.ReadAsync("internal/ui/nodes?filter=Node!=n1")).SelectMany(node =>
        {
            string name = (string)node["Node"]!;
            return RowsOn(name, node["Services"]!, node["Checks"]!).Append(new(name, name, "node:" + name, $"{node["ID"]} {node["Address"]}"));
        })];
    }

    private static IEnumerable<Row> RowsOn(string node, JsonNode services, JsonNode checks)
    {
        foreach (JsonNode service in Items(services))
        {
            string? destination = service["Proxy"]?["DestinationServiceName"] is { } name ? $"service:{name}" : null;
            yield return new(Key("service", service["ID"]), node, $"service:{service["Service"]}", service.ToJsonString(), destination);
        }

        foreach (JsonNode check in Items(checks))
        {
            JsonNode? service = Items(services).FirstOrDefault(s => (string?)s["ID"] == (string?)check["ServiceID"])
                ?? Items(services).FirstOrDefault(s => Key("", s["ID"]) == Key("", check["ServiceID"]));
            string owner = service is null ? "node:" + node : $"service:{service["Service"]}";
            yield return new(Key("check", check["CheckID"]), node, owner, check.ToJsonString());
        }

        string Key(string table, JsonNode? id) => $"{node}/{table}/{id}".ToLowerInvariant();
    }

    private static IEnumerable<JsonNode> Items(JsonNode json) =>
        (json is JsonObject map ? map.Select(member => member.Value) : json.AsArray()).OfType<JsonNode>();

    private (string, string) CatalogWrite() => _random.Next(4) > 0
        ? ("catalog/register", Register())
        : ("catalog/deregister", $"{{'Node':'{NodeName()}','ServiceID':'{Pick("", Id())}','CheckID':'{Pick("", Id())}'}}");

    private (string, string) Transaction() => ("txn", Pick($"[{Operation()}]", $"[{Operation()},{Operation()}]"));

    private (string, string) AgentWrite() => Pick(
        ("agent/service/register" + Pick("", "?replace-existing-checks"), LocalService()),
        ("agent/check/register", $"{{'Name':'{Id()}','ServiceID':'{Pick("", Id())}','TTL':'1h'}}"),
        ($"agent/{Pick("service/deregister", "check/deregister", "check/pass", "check/fail")}/{Id()}", ""),
        ($"agent/{Pick("maintenance", "service/maintenance/" + Id())}?enable={Pick("true", "false")}", ""));

    private string Register()
    {
        string node = NodeName();
        return $"{{{Node(node)},'SkipNodeUpdate':{Pick("true", "true", "false")},"
            + $"'Service':{Pick("null", $"{{{Service("Service")}}}")},'Check':{Pick("null", Check(node))}}}";
    }

    private string Operation()
    {
        string verb = $"'Verb':'{Pick("set", "set", "set", "cas", "delete", "delete", "delete-cas")}'";
        return Pick(
            $"{{'Node':{{{verb},'Node':{{{Node(NodeName())}}}}}}}",
            $"{{'Service':{{{verb},'Node':'{NodeName()}','Service':{{{Service("Service")}}}}}}}",
            $"{{'Check':{{{verb},'Check':{Check(NodeName())}}}}}");
    }

    private string LocalService() => $"{{{Service("Name")},'Check':{{'CheckID':'{Pick("", Id())}','TTL':'1h'}}}}";

    private string Node(string name) => $"'Node':'{name}','Address':'{Pick(1, 2)}','ID':'{Pick("", "aaaaaaaa-2222-3333-4444-555555555555")}'";

    private string Service(string nameField) => $"'{nameField}':'{Pick("web", "db")}','ID':'{Id()}','Port':{Pick(1, 2)}"
        + Pick("", "", $",'Kind':'connect-proxy','Proxy':{{'DestinationServiceName':'{Pick("web", "db")}'}}");

    private string Check(string node) => $"{{'Node':'{node}','CheckID':'{Id()}','ServiceID':'{Pick("", Id(), Id())}',"
        + $"'ServiceName':'{Pick("", "web", "db")}','Status':'{Pick("passing", "critical")}'}}";

    private string NodeName() => Pick("a", "a", "A", "b");

    private string Id() => Pick("x", "X", "y");

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private sealed record Row(string Key, string Node, string Owner, string Content, string? Destination = null)
    {
        // A node that only changes its spelling leaves the records on it as they are.
        public bool Equals(Row? other) => (Key, Content) == (other?.Key, other?.Content);

        public override int GetHashCode() => HashCode.Combine(Key, Content);
    }
}
