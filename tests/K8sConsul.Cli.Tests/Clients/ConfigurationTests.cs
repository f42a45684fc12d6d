using System.Collections.Concurrent;
using K8sConsul.Extensions.Configuration;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;

namespace K8sConsul.Clients.Tests;

[CiTier]
public class ConfigurationTests : AgentScenario
{
    private readonly ConcurrentQueue<string> _errors = new();

    [Fact]
    public async Task Changed_and_deleted_keys_take_effect_and_an_outage_keeps_the_last_ones()
    {
        await Agent.PutKeyAsync("app/db/host", "one");
        await Agent.PutKeyAsync("app/color", "blue");
        await Agent.PutKeyAsync("app-other/color", "red");
        using var configuration = new ConfigurationManager();
        configuration.AddConsul("app", Configure);
        Assert.Equal(["color", "db"], configuration.GetChildren().Select(section => section.Key));

        // A subscriber that throws must not end the reloading.
        using IDisposable subscriber = ChangeToken.OnChange(
            ((IConfiguration)configuration).GetReloadToken, () => throw new InvalidOperationException("invalid options"));
        await Agent.PutKeyAsync("app/db/host", "two");
        await Agent.Http.DeleteAsync("/v1/kv/app/color");
        await Eventually.TrueAsync(() => configuration["db:host"] == "two" && configuration["color"] is null, "both changes arrive");

        await Agent.KillAsync();
        await Eventually.TrueAsync(() => _errors.Any(error => error.StartsWith("Cannot load")), "the outage is reported");
        Assert.Equal("two", configuration["db:host"]);
        await ReplaceAgentAsync();
        await Agent.PutKeyAsync("app/db/host", "three");
        await Eventually.TrueAsync(() => configuration["db:host"] == "three", "the key of the new agent arrives");
    }

    [Fact]
    public async Task An_agent_that_comes_back_empty_does_not_wipe_a_required_source()
    {
        await Agent.PutKeyAsync("app/a", "1");
        await Agent.PutKeyAsync("app.json", """{"b": 1}""");
        await Agent.PutKeyAsync("optional/c", "1");
        using var configuration = new ConfigurationManager();
        configuration.AddConsul("app", Configure).AddConsulJson("app.json", Configure).AddConsul("optional", source =>
        {
            Configure(source);
            source.Optional = true;
        });

        await ReplaceAgentAsync();
        await Eventually.TrueAsync(() => _errors.Count(error => error.Contains("is gone")) == 2, "both losses are reported");
        await Eventually.TrueAsync(() => configuration["c"] is null, "the optional source is empty");
        Assert.Equal(("1", "1"), (configuration["a"], configuration["b"]));

        await Agent.PutKeyAsync("app/a", "2");
        await Eventually.TrueAsync(() => configuration["a"] == "2", "the new key arrives");
        await Agent.Http.DeleteAsync("/v1/kv/app/a");
        await Eventually.TrueAsync(() => configuration["a"] is null, "the deletion of the last key arrives");
    }

    [Fact]
    public async Task The_last_key_can_be_deleted_directly_after_a_restart_of_the_agent()
    {
        await UntilAsync(
            "the server is in the catalog", async () => (await Agent.Http.GetStringAsync("/v1/catalog/service/consul")).Contains("node"));
        await Agent.PutKeyAsync("app/a", "1");
        using var configuration = new ConfigurationManager();
        configuration.AddConsul("app", Configure);

        await Agent.KillAsync();
        await StartAgentAsync();
        await Agent.Http.DeleteAsync("/v1/kv/app/a");

        await Eventually.TrueAsync(() => configuration["a"] is null, "the deletion arrives");
    }

    [Fact]
    public async Task Invalid_JSON_is_reported_and_changes_nothing()
    {
        await Agent.PutKeyAsync("app.json", """{"a": {"b": 1}}""");
        using var configuration = new ConfigurationManager();
        configuration.AddConsulJson("app.json", Configure);
        await Agent.PutKeyAsync("app.json", """{"a": """);
        await Eventually.TrueAsync(() => !_errors.IsEmpty, "the error is reported");
        Assert.Equal("1", configuration["a:b"]);
        await Agent.Http.DeleteAsync("/v1/kv/app.json");
        await Eventually.TrueAsync(() => configuration["a:b"] is null, "the deletion arrives");
    }

    [Fact]
    public async Task Only_an_optional_source_may_be_absent_at_the_start()
    {
        Assert.Contains(
            "no such key", Assert.Throws<InvalidOperationException>(new ConfigurationBuilder().AddConsul("app", Configure).Build).Message);
        await Agent.KillAsync();
        Assert.Throws<InvalidOperationException>(new ConfigurationBuilder().AddConsul("app", Configure).Build);

        using var configuration = new ConfigurationManager();
        configuration.AddConsul("app", source =>
        {
            Configure(source);
            source.Optional = true;
        });
        await StartAgentAsync();
        await Agent.PutKeyAsync("app/a", "1");
        await Eventually.TrueAsync(() => configuration["a"] == "1", "the key arrives");
    }

    private void Configure(ConsulConfigurationSource source)
    {
        source.Agent.Address = AgentAddress;
        source.OnError = failure => _errors.Enqueue(failure.Message);
    }
}

[FullTier(Part.Packages)]
public sealed class ConfigurationWithRealConsulTests : ConfigurationTests
{
    protected override string Program => Testbed.Program("consul-real");
}
