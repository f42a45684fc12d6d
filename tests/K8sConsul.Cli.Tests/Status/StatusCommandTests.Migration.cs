namespace K8sConsul.Cli.Tests.Status;

public sealed partial class StatusCommandTests
{
    [Theory]
    [InlineData("relaying", "", 0, "relaying; 1 of 1 source healthy; 1 client to move")]
    [InlineData("relaying", "refused", 2, "Requests cannot be relayed to old:8501.")]
    [InlineData("switching", "", 0, "Writes wait while")]
    [InlineData("own", "refused", 1, "Some clients do not see the data of our servers: c2.")]
    public async Task A_migration_shows_its_mode_its_source_and_the_remaining_clients(string mode, string error, int exitCode, string text)
    {
        string members = _responses["agent/members"].Body;
        _responses["agent/members"] = (200, members.Replace("}", ""","Tags":{"migration":"1"}}""", StringComparison.Ordinal));
        _responses["operator/migration"] = (200, $$"""
            {"Mode":"{{mode}}","Stage":1,"Sources":[{"Address":"old:8501","Error":"{{error}}"}],
             "RemainingClients":["c2"],"UnpreparedServers":[]}
            """);
        await ExpectAsync(exitCode, text);
    }
}
