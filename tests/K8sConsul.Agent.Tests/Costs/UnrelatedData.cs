using K8sConsul.Agent.Tests.Requests;

namespace K8sConsul.Agent.Tests.Costs;

/// <summary>
/// Fills the tables, and the lists inside of shared entries, with records whose names no generated request has. The node <c>big</c> must
/// exist.
/// </summary>
/// <param name="write">Sends a method, a path and a body, and fails unless the write is accepted.</param>
internal sealed class UnrelatedData(Func<string, string, string, Task> write)
{
    private const int OperationsMax = 64;

    private int _size;

    public async Task GrowAsync(int size)
    {
        int[] added = [.. Enumerable.Range(_size, size - _size)];
        if (_size == 0)
        {
            string key = JsonTree.Write(Credentials.ByPlaceholder["jwtkey"]);
            string config = $$"""{"JWTValidationPubKeys": [{{key}}], "BoundAudiences": ["a"]}""";
            await PutAsync("/v1/acl/auth-method", $$"""{"Name": "other", "Type": "jwt", "Config": {{config}} }""");
        }

        _size = size;
        foreach (string[] operations in added.SelectMany(CatalogAndKeys).Chunk(OperationsMax))
        {
            await PutAsync("/v1/txn", $"[{string.Join(',', operations)}]");
        }

        foreach (int i in added)
        {
            await WriteRecordsAsync($"other{i}");
            await WriteEntriesAsync($"other{i}", $"other{i + 1}");
        }

        await WriteLongListsAsync();
    }

    private static string[] CatalogAndKeys(int i)
    {
        string name = $"other{i}";
        string upstream = $$"""{"DestinationName": "other{{i + 1}}", "LocalBindPort": 1}""";
        string proxy = $$"""{"DestinationServiceName": "{{name}}", "Upstreams": [{{upstream}}]}""";
        return
        [
            $$"""{"Node": {"Verb": "set", "Node": {"Node": "{{name}}", "Address": "127.0.0.2"} } }""",
            Service(name, $$"""{"ID": "{{name}}", "Service": "{{name}}", "Tags": ["{{name}}"]}"""),
            Service(name, $$"""{"ID": "proxy", "Service": "{{name}}-proxy", "Kind": "connect-proxy", "Port": 1, "Proxy": {{proxy}} }"""),
            Service("big", $$"""{"ID": "{{name}}", "Service": "{{name}}"}"""),
            Check(name, "passing"),
            Check("big", "critical"),
            $$"""{"KV": {"Verb": "set", "Key": "other/{{i}}", "Value": "AQ=="} }""",
            $$"""{"KV": {"Verb": "set", "Key": "other/{{i}}/deleted"} }""",
            $$"""{"KV": {"Verb": "delete", "Key": "other/{{i}}/deleted"} }""",
        ];

        static string Service(string node, string service) =>
            $$"""{"Service": {"Verb": "set", "Node": "{{node}}", "Service": {{service}} } }""";

        string Check(string node, string status)
        {
            string check =
                $$"""{"Node": "{{node}}", "CheckID": "{{name}}", "Name": "c", "ServiceID": "{{name}}", "Status": "{{status}}"}""";
            return $$"""{"Check": {"Verb": "set", "Check": {{check}} } }""";
        }
    }

    private async Task WriteRecordsAsync(string name)
    {
        await PutAsync("/v1/session/create", $$"""{"Node": "{{name}}", "NodeChecks": []}""");
        await PutAsync("/v1/acl/policy", $$"""{"Name": "{{name}}"}""");
        await PutAsync("/v1/acl/role", $$"""{"Name": "{{name}}", "Policies": [{"Name": "{{name}}"}]}""");
        await PutAsync("/v1/acl/token", $$"""{"Roles": [{"Name": "{{name}}"}]}""");
        await PutAsync("/v1/acl/binding-rule", $$"""{"AuthMethod": "other", "BindType": "service", "BindName": "{{name}}"}""");
        await write("POST", "/v1/query", $$"""{"Name": "{{name}}", "Service": {"Service": "{{name}}"} }""");
    }

    private async Task WriteEntriesAsync(string name, string caller)
    {
        await PutEntryAsync("service-defaults", name, """ "Protocol": "http" """);
        await PutEntryAsync("service-router", name, """ "Routes": [{"Match": {"HTTP": {"PathPrefix": "/a"} } }] """);
        await PutEntryAsync("service-resolver", name, """ "ConnectTimeout": "1s" """);
        await PutEntryAsync("service-intentions", name, $$""" "Sources": [{"Name": "{{caller}}", "Action": "allow"}] """);
    }

    private async Task WriteLongListsAsync()
    {
        string sources = Items(""", "Action": "allow" """);
        await PutEntryAsync("service-intentions", "web", $$""" "Sources": [{"Name": "s0", "Action": "allow"}, {{sources}}] """);
        await PutEntryAsync("service-intentions", "db", $""" "Sources": [{sources}] """);
        await PutEntryAsync("service-intentions", "*", $""" "Sources": [{sources}] """);
        await PutEntryAsync("service-defaults", "web", $$""" "UpstreamConfig": {"Overrides": [{{Items()}}]} """);
        await PutEntryAsync("terminating-gateway", "other-terminating", $""" "Services": [{Items()}] """);
        string listener = $$"""{"Port": 1, "Protocol": "http", "Services": [{{Items()}}]}""";
        await PutEntryAsync("ingress-gateway", "other-ingress", $""" "Listeners": [{listener}] """);
        await PutEntryAsync("exported-services", "default", $""" "Services": [{Items(""", "Consumers": [{"Peer": "other"}]""")}] """);
    }

    /// <summary>An object for each of the services, with its name and these further members.</summary>
    private string Items(string members = "") =>
        string.Join(',', Enumerable.Range(0, _size).Select(i => $$"""{"Name": "other{{i}}"{{members}} }"""));

    private Task PutEntryAsync(string kind, string name, string members) =>
        PutAsync("/v1/config", $$"""{"Kind": "{{kind}}", "Name": "{{name}}", {{members}} }""");

    private Task PutAsync(string path, string body) => write("PUT", path, body);
}
