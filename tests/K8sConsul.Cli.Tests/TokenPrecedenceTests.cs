using K8sConsul.Cli.Tests.Listings;
using K8sConsul.Cli.Tests.Transcripts;

namespace K8sConsul.Cli.Tests;

public sealed class TokenPrecedenceTests(SecuredAgent agent) : IClassFixture<SecuredAgent>
{
    private const string Weak = SecuredAgent.Powerless;
    private const string Strong = SecuredAgent.Management;

    /// <summary>The file has the strong token.</summary>
    [Theory]
    [InlineData("-token-file=FILE -token=" + Weak, "", "", Strong)]
    [InlineData("-token=" + Weak, "FILE", "", Weak)]
    [InlineData("-token=" + Weak, "/nonexistent", Strong, Weak)]
    [InlineData("-token=", "FILE", "", Strong)]
    [InlineData("", "FILE", Weak, Strong)]
    public async Task A_flag_overrides_the_environment_and_in_each_a_file_overrides_a_token(
        string flags, string fileVariable, string tokenVariable, string expected)
    {
        string file = agent.PathOf("token");
        await File.WriteAllTextAsync(file, Strong, TestContext.Current.CancellationToken);

        RunResult result = await RawRun.OfAsync(
            agent.Address,
            "acl token read -self " + flags.Replace("FILE", file, StringComparison.Ordinal),
            ("CONSUL_HTTP_TOKEN_FILE", fileVariable.Replace("FILE", file, StringComparison.Ordinal)),
            ("CONSUL_HTTP_TOKEN", tokenVariable));

        Assert.Contains(expected, result.Output, StringComparison.Ordinal);
    }
}
