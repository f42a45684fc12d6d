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
        Migrate($$"""
            {"Mode":"{{mode}}","Stage":1,"Sources":[{"Address":"old:8501","Error":"{{error}}"}],
             "RemainingClients":["c2"],"UnpreparedServers":[]}
            """);
        await ExpectAsync(exitCode, text);
    }

    [Theory]
    [InlineData("relaying", 1, 0, "", "Next: Run \"consul migrate switch\".")]
    [InlineData("relaying", 5, 0, "", "Next: If you have taken the way back, move the clients back")]
    [InlineData("own", 0, 0, "", "Next: To relay, start new servers with empty data directories.")]
    [InlineData("own", 3, 9, "", "Next: Run \"consul migrate finish\" with -old-http-addr, stop")]
    [InlineData("own", 5, 0, "", "Next: Run \"consul migrate finish\", stop")]
    [InlineData("own", 3, 9, "refused", "Next: If you have stopped the old servers, remove the setting. For the way back,")]
    public async Task The_next_step_of_a_migration_follows_from_its_stage(string mode, int stage, int index, string error, string text)
    {
        Migrate($$"""
            {"Mode":"{{mode}}","Stage":{{stage}},"SourceIndex":{{index}},"Sources":[{"Address":"old:8501","Error":"{{error}}"}],
             "RemainingClients":[],"UnpreparedServers":[]}
            """);
        await ExpectAsync(0, text);
    }

    private void Migrate(string status)
    {
        string members = _responses["agent/members"].Body;
        _responses["agent/members"] = (200, members.Replace("}", ""","Tags":{"migration":"1"}}""", StringComparison.Ordinal));
        _responses["operator/migration"] = (200, status);
    }
}
