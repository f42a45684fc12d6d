using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Operations;

/// <summary>An earlier release stores records of many kinds. This release must return them from its data directory and snapshot.</summary>
public sealed class StoredDataTests
{
    /// <summary>The response of the earlier release, by path.</summary>
    private readonly Dictionary<string, JsonNode?> _responses = [];

    /// <summary>What a release can store. Each value includes those before it.</summary>
    private enum Records
    {
        Catalog,
        AclsAndQueries,
        Mesh,
        Format8,
        Format9,
        Format10,
        Format11,
    }

    [Fact]
    public Task The_data_directory_and_snapshot_of_the_previous_release_open() => AssertDataOpensAsync(Release.Previous, Records.Format11);

    [Fact]
    [FullTier(Part.Upgrades)]
    public Task The_data_directory_and_snapshot_of_the_release_before_rehearsals_open() =>
        AssertDataOpensAsync(Release.BeforeRehearsals, Records.Format10);

    [Fact]
    [FullTier(Part.Upgrades)]
    public Task The_data_directory_and_snapshot_of_the_release_before_key_history_open() =>
        AssertDataOpensAsync(Release.BeforeKeyHistory, Records.Format9);

    [Fact]
    [FullTier(Part.Upgrades)]
    public Task The_data_directory_and_snapshot_of_the_release_before_cluster_IDs_open() =>
        AssertDataOpensAsync(Release.BeforeClusterIds, Records.Format8);

    [Fact]
    [FullTier(Part.Upgrades)]
    public Task The_data_directory_and_snapshot_of_the_release_before_gateways_open() =>
        AssertDataOpensAsync(Release.BeforeGateways, Records.Mesh);

    [Fact]
    [FullTier(Part.Upgrades)]
    public Task The_data_directory_and_snapshot_of_the_release_before_the_mesh_open() =>
        AssertDataOpensAsync(Release.BeforeMesh, Records.AclsAndQueries);

    [Fact]
    [FullTier(Part.Upgrades)]
    public Task The_data_directory_and_snapshot_of_the_first_release_open() => AssertDataOpensAsync(Release.First, Records.Catalog);

    private static Task<Cluster> StartServerAsync(string program, Records records) => records >= Records.AclsAndQueries
        ? Cluster.StartWithAclsAsync(program, servers: 1, clients: 0)
        : Cluster.StartWithAsync(program, servers: 1, clients: 0);

    private async Task AssertDataOpensAsync(Release release, Records records)
    {
        await using Cluster upgraded = await StartServerAsync(release.Program, records);
        AgentProcess server = upgraded.Servers[0];

        // A restore leaves a snapshot in the data directory. The records that follow it are only in the log.
        await WriteRecordsAsync(server, "snapshotted", records);
        await RestoreAsync(server, await server.Http.GetByteArrayAsync("/v1/snapshot"));
        await WriteRecordsAsync(server, "logged", records);
        byte[] snapshot = await server.Http.GetByteArrayAsync("/v1/snapshot");
        Assert.Equal(records >= Records.Format8, await IsMarkedWithFormatAsync(snapshot, 8));
        Assert.Equal(records >= Records.Format9, await IsMarkedWithFormatAsync(snapshot, 9));
        Assert.Equal(records >= Records.Format10, await IsMarkedWithFormatAsync(snapshot, 10));
        Assert.Equal(records >= Records.Format11, await IsMarkedWithFormatAsync(snapshot, 11));
        string? clusterId = records >= Records.Format9 ? await StoredClusterIdAsync(server) : null;

        await server.KillAsync();
        server.Executable = AgentProcess.Program;
        await server.StartWithLeaderAsync();
        await AssertSameResponsesAsync(server);
        if (clusterId is not null)
        {
            Assert.Equal(clusterId, await ClusterTagAsync(server));
        }

        await using Cluster restored = await StartServerAsync(AgentProcess.Program, records);
        await RestoreAsync(restored.Servers[0], snapshot, endsRollback: records >= Records.Format10);
        await AssertSameResponsesAsync(restored.Servers[0]);
    }

    private async Task WriteRecordsAsync(AgentProcess server, string name, Records records)
    {
        await server.PutAsync("catalog/register", $$"""
            {"Node": "{{name}}", "Address": "192.0.2.1", "NodeMeta": {"rack": "a"},
             "Service": {"Service": "{{name}}", "Port": 80, "Tags": ["v1"], "Meta": {"team": "b"} },
             "Check": {"CheckID": "up", "Name": "up", "ServiceID": "{{name}}", "Status": "warning", "Output": "slow"} }
            """);
        string session = await CreateAsync("session/create", "ID", $$"""{"Node": "{{name}}", "Checks": ["up"]}""");
        await server.PutAsync($"kv/{name}?flags=7&acquire={session}", "value");
        List<string> paths = ["health/service/" + name, "session/info/" + session, "kv/" + name];

        if (records >= Records.AclsAndQueries)
        {
            string policy = await CreateAsync("acl/policy", "ID", $$"""{"Name": "{{name}}", "Rules": "key \"k\" { policy = \"read\" }"}""");
            string role = await CreateAsync("acl/role", "ID", $$"""{"Name": "{{name}}", "Policies": [{"ID": "{{policy}}"}]}""");
            string token = await CreateAsync("acl/token", "AccessorID", $$"""{"Roles": [{"ID": "{{role}}"}]}""");
            using var query = new StringContent($$"""{"Name": "{{name}}", "Service": {"Service": "{{name}}", "Tags": ["v1"]} }""");
            string queryId = await ReadFieldAsync(await server.Http.PostAsync("/v1/query", query), "ID");
            paths.AddRange(["acl/policy/" + policy, "acl/role/" + role, "acl/token/" + token, "query/" + queryId]);
        }

        if (records >= Records.Mesh)
        {
            await server.PutAsync("config", $$"""{"Kind": "service-defaults", "Name": "{{name}}", "Protocol": "http"}""");
            await server.PutAsync("config", $$"""
                {"Kind": "service-resolver", "Name": "{{name}}", "ConnectTimeout": "3s", "Subsets": {"v1": {"OnlyPassing": true} } }
                """);
            await server.PutAsync("config", $$"""
                {"Kind": "service-intentions", "Name": "{{name}}", "Sources": [
                  {"Name": "web", "Permissions": [{"Action": "deny", "HTTP": {"PathPrefix": "/admin", "Methods": ["PUT"]} }]},
                  {"Name": "*", "Action": "allow"}]}
                """);
            paths.AddRange(["config/service-defaults/" + name, "config/service-resolver/" + name, "config/service-intentions/" + name]);

            // The first request for a leaf creates the CA.
            await server.Http.GetStringAsync("/v1/agent/connect/ca/leaf/" + name);
            paths.Add("connect/ca/roots");
        }

        if (records >= Records.Format8)
        {
            paths.AddRange(await WriteFormat8RecordsAsync(server, name));
        }

        if (records >= Records.Format9)
        {
            await server.PutAsync("config", $$"""
                {"Kind": "service-defaults", "Name": "{{name}}-limited", "Protocol": "http", "RateLimits": {"InstanceLevel": {
                  "RequestsPerSecond": 500, "Routes": [{"PathPrefix": "/report", "RequestsPerSecond": 1}]} } }
                """);
            paths.Add($"config/service-defaults/{name}-limited");
        }

        if (records >= Records.Format11)
        {
            await server.PutAsync("config", $$"""
                {"Kind": "service-resolver", "Name": "{{name}}-budgeted", "LoadBalancer": {"Policy": "peak_ewma"},
                 "RetryBudget": {"Percent": 20, "MinRetriesPerSecond": 10} }
                """);
            paths.Add($"config/service-resolver/{name}-budgeted");
        }

        if (records >= Records.Format10)
        {
            await server.PutAsync($"kv-retention/kept-{name}/", string.Empty);
            await server.PutKeyAsync($"kept-{name}/k", "first");
            await server.PutAsync($"kv-ttl/kept-{name}/k?ttl=1h", "second");
            paths.Add($"kv/kept-{name}/k");
            await KeepListAsync($"kv-history/kept-{name}/k", "Versions", count: 2);
            await KeepListAsync($"kv-ttl/kept-{name}/k", "Entries", count: 1);
        }

        foreach (string path in paths)
        {
            string response = await server.Http.GetStringAsync("/v1/" + path);
            Assert.NotEqual("[]", response.Trim());
            _responses[path] = JsonNode.Parse(response);
        }

        // The other fields of these responses change with later writes, such as the index.
        async Task KeepListAsync(string path, string field, int count)
        {
            JsonNode list = JsonNode.Parse(await server.Http.GetStringAsync("/v1/" + path))![field]!;
            Assert.Equal(count, list.AsArray().Count);
            _responses[path] = new JsonObject { [field] = list.DeepClone() };
        }

        async Task<string> CreateAsync(string path, string field, string body)
        {
            using var content = new StringContent(body);
            return await ReadFieldAsync(await server.Http.PutAsync("/v1/" + path, content), field);
        }
    }

    /// <summary>Writes a config entry, an auth method and a token that each require format version 8.</summary>
    /// <returns>The paths that return them.</returns>
    private static async Task<string[]> WriteFormat8RecordsAsync(AgentProcess server, string name)
    {
        await server.PutAsync("config", $$"""
            {"Kind": "service-resolver", "Name": "{{name}}-zoned", "PrioritizeByLocality": {"Mode": "failover"} }
            """);

        using var key = RSA.Create(2048);
        string publicKey = JsonSerializer.Serialize(key.ExportSubjectPublicKeyInfoPem());
        await server.PutAsync("acl/auth-method", $$"""
            {"Name": "{{name}}", "Type": "jwt", "Config": {"MaxJWTAge": "1h", "JWTValidationPubKeys": [{{publicKey}}]} }
            """);

        using var body = new StringContent($$"""
            {"TemplatedPolicies": [{"TemplateName": "builtin/api-gateway", "TemplateVariables": {"Name": "{{name}}"} }]}
            """);
        string token = await ReadFieldAsync(await server.Http.PutAsync("/v1/acl/token", body), "AccessorID");
        return [$"config/service-resolver/{name}-zoned", "acl/auth-method/" + name, "acl/token/" + token];
    }

    /// <summary>The first record that requires the version adds this row to the table of indexes.</summary>
    private static async Task<bool> IsMarkedWithFormatAsync(byte[] snapshot, int version)
    {
        await using var archive = new GZipStream(new MemoryStream(snapshot), CompressionMode.Decompress);
        using var content = new MemoryStream();
        await archive.CopyToAsync(content);
        return content.ToArray().AsSpan().IndexOf(Encoding.ASCII.GetBytes($"format-version.{version}")) >= 0;
    }

    private static async Task<string> StoredClusterIdAsync(AgentProcess server)
    {
        await Eventually.TrueAsync(
            "the server has stored and announced its cluster ID",
            async () => File.Exists(Path.Combine(server.DataDirectory, "raft", "cluster-id")) && await ClusterTagAsync(server) != "none",
            () => server.Log);
        return await ClusterTagAsync(server);
    }

    private static async Task<string> ClusterTagAsync(AgentProcess server) =>
        (string)JsonNode.Parse(await server.Http.GetStringAsync("/v1/agent/self"))!["Member"]!["Tags"]!["cluster"]!;

    private static async Task<string> ReadFieldAsync(HttpResponseMessage response, string field)
    {
        using (response)
        {
            string body = await response.Content.ReadAsStringAsync();
            Assert.True(response.IsSuccessStatusCode, body);
            return (string)JsonNode.Parse(body)![field]!;
        }
    }

    /// <param name="endsRollback">The restore is the cluster's first use of format version 10, and must warn of that.</param>
    private static async Task RestoreAsync(AgentProcess server, byte[] snapshot, bool endsRollback = false)
    {
        using var content = new ByteArrayContent(snapshot);
        using HttpResponseMessage response = await server.Http.PutAsync("/v1/snapshot", content);
        string expected = endsRollback ? "^200 Warning: the snapshot is from a cluster that has used " : "^200 $";
        Assert.Matches(expected, $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}");
    }

    private async Task AssertSameResponsesAsync(AgentProcess server)
    {
        foreach ((string path, JsonNode? expected) in _responses)
        {
            AssertContained(expected, JsonNode.Parse(await server.Http.GetStringAsync("/v1/" + path)), path);
        }
    }

    /// <summary>Every value of the earlier response must be unchanged. A later release may add fields.</summary>
    private static void AssertContained(JsonNode? expected, JsonNode? actual, string path)
    {
        if (expected is JsonObject fields && actual is JsonObject)
        {
            foreach ((string name, JsonNode? value) in fields)
            {
                AssertContained(value, actual[name], $"{path}.{name}");
            }
        }
        else if (expected is JsonArray items && actual is JsonArray actualItems && items.Count == actualItems.Count)
        {
            for (int i = 0; i < items.Count; i++)
            {
                AssertContained(items[i], actualItems[i], $"{path}[{i}]");
            }
        }
        else
        {
            Assert.True(JsonNode.DeepEquals(expected, actual), $"{path} was {expected?.ToJsonString()}, and is {actual?.ToJsonString()}");
        }
    }
}
