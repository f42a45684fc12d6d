using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Integrations.Terraform;

/// <summary>terraform-provider-consul manages a cluster whose ACLs deny by default.</summary>
[FullTier(Part.Integrations)]
public sealed class TerraformTests : IAsyncDisposable
{
    private const string Root = SecuredDatacenter.ManagementToken;

    private static readonly string[] _unsupported =
    [
        // These need Consul Enterprise.
        "consul_admin_partition", "consul_license", "consul_namespace", "consul_namespace_policy_attachment",
        "consul_namespace_role_attachment", "consul_network_area",

        // It needs the experimental v2 API.
        "consul_config_entry_v2_exported_services",
    ];

    /// <summary>Reads of every kind of object that the configuration creates.</summary>
    private static readonly string[] _lists =
    [
        "acl/policies", "acl/roles", "acl/tokens", "acl/auth-methods", "acl/binding-rules", "config/", "connect/intentions", "query",
        "peerings", "agent/services", "kv/?keys", "catalog/node/db", "catalog/service/mail",
    ];

    private readonly Workspace _workspace = new();
    private readonly List<AgentProcess> _agents = [];

    public async ValueTask DisposeAsync()
    {
        foreach (AgentProcess agent in _agents)
        {
            await agent.DisposeAsync();
        }

        _workspace.Dispose();
    }

    [Theory]
    [InlineData("dc1")]
    [InlineData("dc2")]
    public async Task Every_resource_is_applied_changed_imported_and_destroyed(string datacenter)
    {
        AgentProcess server = await StartPrimaryAsync();
        if (datacenter != "dc1")
        {
            server = await StartSecondaryAsync(server, datacenter);

            // Only the primary has the key of a root.
            _workspace.Set("ca_key", string.Empty);
        }

        AgentProcess client = Start("client", datacenter, Acls(string.Empty), "-retry-join=" + server.LanAddress);
        AgentProcess peer = Start("peer", "east", "-dev");
        await WaitForAsync(client, "connect/ca/configuration");
        await WaitForAsync(peer, "peerings");
        _workspace.Use(client.HttpPort);
        _workspace.Set("peer_address", $"127.0.0.1:{peer.HttpPort}");
        await _workspace.InitAsync("classic.tf", "recent.tf");
        int[] before = await CountObjectsAsync(client);

        await _workspace.ApplyAsync();
        await _workspace.AssertPlanIsEmptyAsync();
        await AssertUsesEveryResourceAsync();

        string tokenId = await IdOfExpiringTokenAsync();
        _workspace.Set("revision", "2");
        await _workspace.ApplyAsync();
        await _workspace.AssertPlanIsEmptyAsync();
        Assert.Equal(tokenId, await IdOfExpiringTokenAsync());
        Assert.Contains("revision-2", await _workspace.RunAsync($"consul acl token read -id {tokenId}"), StringComparison.Ordinal);

        await _workspace.ImportAgainAsync();

        await _workspace.RunAsync("tofu destroy -auto-approve");
        Assert.Equal(_lists.Zip(before), _lists.Zip(await CountObjectsAsync(client)));
    }

    [Fact]
    public async Task The_examples_of_the_manual_give_an_empty_second_plan()
    {
        AgentProcess server = await StartPrimaryAsync();
        await WaitForAsync(server, "connect/ca/configuration");
        string page = await File.ReadAllTextAsync(Checkout.File("docs/guides/terraform.md"));

        // The test bed has the provider under the name of HashiCorp's registry.
        string examples = string.Join('\n', Readme.BlocksIn(page, "hcl"))
            .Replace("hashicorp/consul", "registry.terraform.io/hashicorp/consul", StringComparison.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(_workspace.Directory, "main.tf"), examples);
        await _workspace.RunAsync("printenv TF_VAR_ca_key > ca-key.pem");
        await _workspace.InitAsync();

        await _workspace.ApplyAsync();

        await _workspace.AssertPlanIsEmptyAsync();
        await _workspace.RunAsync("tofu apply -auto-approve -replace=consul_certificate_authority.mesh");
    }

    [Fact]
    public async Task A_plan_that_was_empty_on_Consul_is_empty_after_a_migration_but_for_two_empty_blocks()
    {
        AgentProcess source = Create("source", "dc1", "-server", "-bootstrap", Acls($"master = \"{Root}\""));
        source.Executable = RealConsulProgram.Locate();
        source.Start();
        await WaitForAsync(source, "acl/policies");
        await WaitForAsync(source, "connect/ca/configuration");
        _workspace.Use(source.HttpPort);
        _workspace.Set("has_later_blocks", "false");
        await _workspace.InitAsync("classic.tf");
        await _workspace.ApplyAsync();
        await _workspace.AssertPlanIsEmptyAsync();
        AgentProcess target = await StartPrimaryAsync();

        string sides = $"-http-addr=127.0.0.1:{source.HttpPort} -target-http-addr=127.0.0.1:{target.HttpPort}";
        await _workspace.RunAsync($"consul migrate run {sides} -target-token={Root}");

        // An upgrade to Consul 1.22 gives the same two updates.
        Assert.Equal(["consul_config_entry.defaults update", "consul_config_entry.smtp update"], await _workspace.PlanAsync());
        _workspace.Set("has_later_blocks", "true");
        await _workspace.AssertPlanIsEmptyAsync();
    }

    private static string Acls(string tokens) => $$"""
        -hcl=primary_datacenter = "dc1"
        connect { enabled = true }
        disable_update_check = true
        acl { enabled = true, default_policy = "deny", enable_token_replication = true, tokens { agent = "{{Root}}", {{tokens}} } }
        """;

    private static Task<string> WaitForAsync(AgentProcess agent, string path) => Eventually.GetAsync<string>(
        $"{agent.Name} serves {path}", async () => await agent.Http.GetStringAsync("/v1/" + path), () => agent.Log);

    private static Task<int[]> CountObjectsAsync(AgentProcess agent) => Task.WhenAll(_lists.Select(async path =>
    {
        using HttpResponseMessage response = await agent.Http.GetAsync("/v1/" + path);
        if (response.StatusCode == System.Net.HttpStatusCode.NotFound && path.StartsWith("kv/", StringComparison.Ordinal))
        {
            return 0;
        }

        JsonNode? body = JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync());
        return (body as JsonArray)?.Count ?? (body as JsonObject)?.Count ?? 0;
    }));

    private async Task<AgentProcess> StartPrimaryAsync()
    {
        AgentProcess server = Start("primary", "dc1", "-server", "-bootstrap", Acls($"initial_management = \"{Root}\""));
        await RaiseFormatAsync(server);
        return server;
    }

    /// <summary>It has a follower, because only the leader copies from the primary.</summary>
    /// <returns>The server to which the client agent joins.</returns>
    private async Task<AgentProcess> StartSecondaryAsync(AgentProcess primary, string datacenter)
    {
        string acls = Acls($"replication = \"{Root}\"");
        string[] flags = ["-server", "-bootstrap-expect=2", $"-retry-join-wan=127.0.0.1:{primary.WanPort}", acls];
        AgentProcess first = Start("first", datacenter, flags);
        AgentProcess second = Start("second", datacenter, [.. flags, "-retry-join=" + first.LanAddress]);
        await RaiseFormatAsync(first);
        await WaitForAsync(second, "acl/token/self?dc=dc1");
        await WaitForAsync(first, "acl/token/self?dc=dc1");
        return first;
    }

    private async Task RaiseFormatAsync(AgentProcess server)
    {
        await WaitForAsync(server, "acl/token/self");
        _workspace.Use(server.HttpPort);
        await _workspace.RunAsync("consul operator raft raise-format");
    }

    private AgentProcess Create(string name, string datacenter, params string[] flags)
    {
        var agent = new AgentProcess(name, _workspace.Directory, ["-datacenter=" + datacenter, .. flags]);
        agent.Http.DefaultRequestHeaders.Add("X-Consul-Token", Root);
        _agents.Add(agent);
        return agent;
    }

    private AgentProcess Start(string name, string datacenter, params string[] flags)
    {
        AgentProcess agent = Create(name, datacenter, flags);
        agent.Start();
        return agent;
    }

    private async Task<string> IdOfExpiringTokenAsync() =>
        (string)(await _workspace.JsonAsync("tofu output -json imports"))["consul_acl_token.expiring"]!;

    /// <summary>Fails when a later release of the provider has a new resource.</summary>
    private async Task AssertUsesEveryResourceAsync()
    {
        JsonNode schemas = await _workspace.JsonAsync("tofu providers schema -json");
        JsonObject resources = schemas["provider_schemas"]!.AsObject().Single().Value!["resource_schemas"]!.AsObject();
        string[] addresses = (await _workspace.RunAsync("tofu state list")).Split('\n');
        IEnumerable<string> unused = resources.Select(resource => resource.Key).Except(addresses.Select(address => address.Split('.')[0]));
        Assert.Equivalent(_unsupported, unused, strict: true);
    }
}
