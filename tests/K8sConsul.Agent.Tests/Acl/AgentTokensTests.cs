using K8sConsul.Agent.Acl;
using K8sConsul.Agent.Configuration;

namespace K8sConsul.Agent.Tests.Acl;

public sealed class AgentTokensTests : IDisposable
{
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("k8sconsul-");

    public void Dispose() => _data.Delete(recursive: true);

    [Theory]
    [InlineData(false, "changed", "changed")]
    [InlineData(false, "", "")]
    [InlineData(false, "first", "api")]
    [InlineData(true, "changed", "api")]
    public void A_reload_takes_a_changed_token_unless_tokens_are_persisted(bool persists, string reloaded, string expected)
    {
        AclConfig defaults = new ConfigLoader(ConfigHost.System()).Load(new ConfigInputs { DevMode = true }).Config!.Acl;
        AclConfig config = defaults with { KeepsTokens = persists, DefaultToken = "first" };
        var tokens = new AgentTokens(config, _data.FullName);
        tokens.Set(AgentTokenKind.Default, "api");
        tokens.Set(AgentTokenKind.Agent, "untouched");

        tokens.Reconfigure(config with { DefaultToken = reloaded });

        Assert.Equal((expected, "untouched"), (tokens.Default, tokens.Agent));
    }
}
