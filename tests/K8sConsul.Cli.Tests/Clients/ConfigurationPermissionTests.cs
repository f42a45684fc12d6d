using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Configuration;

namespace K8sConsul.Clients.Tests;

/// <summary>Configuration with a token whose policy changes. A list leaves out hidden keys just as it leaves out deleted ones.</summary>
[CiTier]
public class ConfigurationPermissionTests : AgentScenario
{
    private const string Management = "5f0c1b0e-7a55-4a0b-9d55-0d1c6f1f3a01";
    private const string AnonymousId = "00000000-0000-0000-0000-000000000002";

    /// <summary>One key is hidden from the start, so every list is marked as filtered.</summary>
    private const string Rules = """key_prefix "app/" { policy = "read" } key "app/hidden" { policy = "deny" }""";

    private readonly ConcurrentQueue<string> _errors = new();

    public ConfigurationPermissionTests()
        : base($$"""-hcl=acl { enabled = true default_policy = "deny" tokens { master = "{{Management}}" agent = "{{Management}}" } }""") =>
        Agent.Http.DefaultRequestHeaders.Add("X-Consul-Token", Management);

    [Theory]
    [InlineData("""key_prefix "other/" { policy = "read" }""", false)]
    [InlineData("""key_prefix "other/" { policy = "read" }""", true)]
    [InlineData(Rules + """ key_prefix "app/db/" { policy = "deny" }""", false)]
    public async Task A_lost_permission_is_reported_and_keeps_the_settings(string reducedRules, bool isAnonymous)
    {
        string policy = (string)(await PutAsync("acl/policy", new { Name = "app", Rules }))["ID"]!;
        string tokenPath = isAnonymous ? "acl/token/" + AnonymousId : "acl/token";
        JsonNode token = await PutAsync(tokenPath, new { Policies = new[] { new { ID = policy } } });
        await Agent.PutKeyAsync("app/db/host", "one");
        await Agent.PutKeyAsync("app/" + Uri.EscapeDataString("50% off?"), "yes");
        await Agent.PutKeyAsync("app/hidden", "secret");
        using var configuration = new ConfigurationManager();
        configuration.AddConsul("app", source =>
        {
            source.Agent.Address = AgentAddress;
            source.Agent.Token = isAnonymous ? null : (string)token["SecretID"]!;
            source.OnError = failure => _errors.Enqueue(failure.Message);
        });
        Assert.Equal("yes", configuration["50% off?"]);

        await PutAsync("acl/policy/" + policy, new { Name = "app", Rules = reducedRules });
        await UntilAsync("the lost permission is reported", async () =>
        {
            // In HashiCorp's Consul, only a write ends a query that is already waiting.
            await Agent.PutKeyAsync("app/counter", Guid.NewGuid().ToString());
            return !_errors.IsEmpty;
        });
        Assert.Equal("one", configuration["db:host"]);

        await Agent.Http.DeleteAsync("/v1/kv/app/" + Uri.EscapeDataString("50% off?"));
        await PutAsync("acl/policy/" + policy, new { Name = "app", Rules });
        await Eventually.TrueAsync(() => configuration["50% off?"] is null, "the deletion arrives");
        Assert.Equal("one", configuration["db:host"]);
        Assert.Contains("Permission denied", Assert.Single(_errors));

        await Agent.Http.DeleteAsync("/v1/kv/app/?recurse");
        await Eventually.TrueAsync(() => !configuration.GetChildren().Any(), "the deletion of the folder arrives");
    }
}

[FullTier(Part.Packages)]
public sealed class ConfigurationPermissionWithRealConsulTests : ConfigurationPermissionTests
{
    protected override string Program => Testbed.Program("consul-real");
}
