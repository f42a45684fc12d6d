namespace K8sConsul.Cli.Tests.Transcripts;

/// <summary>Token commands that Consul 1.8.7 does not have.</summary>
public sealed class AclTokenCommandTests
{
    private const string Id = "11111111-1111-1111-1111-111111111111";

    [Theory]
    [InlineData("dns")]
    [InlineData("config_file_service_registration")]
    public async Task An_agent_token_is_set(string type)
    {
        (RunResult result, List<PeerRequest> requests) = await AclDifferenceTests.RunAsync($"acl set-agent-token {type} s", [""]);
        Assert.Equal((0, "/v1/agent/token/" + type), (result.ExitCode, Assert.Single(requests).Target));
    }

    [Fact]
    public async Task A_list_shows_the_secrets_that_the_server_sends()
    {
        (RunResult result, _) = await AclDifferenceTests.RunAsync("acl token list", ["""[{"AccessorID":"a","SecretID":"s"}]"""]);
        Assert.StartsWith("AccessorID:       a\nSecretID:         s\n", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_expanded_token_shows_where_its_rules_come_from()
    {
        const string Token = """
            {"NodeIdentities":[{"NodeName":"n","Datacenter":"dc1"}],"ExpandedRoles":[{"ID":"1","Name":"r","Policies":[{"ID":"2"}]}],
             "ExpandedPolicies":[{"ID":"2","Name":"p","Description":"d","Rules":"a\nb"}],
             "AgentACLDefaultPolicy":"deny","AgentACLDownPolicy":"extend-cache","ResolvedByAgent":"s1"}
            """;
        (RunResult result, List<PeerRequest> requests) = await AclDifferenceTests.RunAsync($"acl token read -expanded -id={Id}", [Token]);

        Assert.Equal($"/v1/acl/token/{Id}?expanded=true", Assert.Single(requests).Target);
        string[] parts =
        [
            "Node Identities:\n\tName: n (Datacenter: dc1)\n",
            "\t\tRules:\n\t\t\tnode \"n\" { policy = \"write\" }\n",
            "Roles:\n\tRole Name: r\n",
            "\t\t\tPolicy Name: p\n\t\t\t\tID: 2\n\t\t\t\tDescription: d\n\t\t\t\tRules:\n\t\t\t\t\ta\n\t\t\t\t\tb\n",
            "Resolved By Agent: \"s1\"\n\nDefault Policy: deny\n",
        ];
        Assert.All(parts, part => Assert.Contains(part, result.Output, StringComparison.Ordinal));
    }
}
