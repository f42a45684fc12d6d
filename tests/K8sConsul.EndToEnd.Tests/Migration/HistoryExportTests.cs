using static K8sConsul.EndToEnd.Tests.Migration.MigrationSite;

namespace K8sConsul.EndToEnd.Tests.Migration;

[FullTier(Part.Integrations)]
public sealed class HistoryExportTests
{
    [Fact]
    public async Task The_export_names_history_and_deadlines_as_losses_and_HashiCorps_Consul_restores_it()
    {
        await using var site = new MigrationSite();
        AgentProcess theirs = site.Start(HashiCorp, "theirs", "-dev");
        AgentProcess ours = site.Start(AgentProcess.Program, "ours", "-dev");
        await Task.WhenAll(WaitForLeaderAsync(theirs), WaitForLeaderAsync(ours));
        await PutAsync(ours, "kv-retention/app/");
        await PutAsync(ours, "kv/app/k", "former");
        await PutAsync(ours, "kv-ttl/app/k?ttl=1h", "present");
        string export = $"consul migrate export -http-addr=127.0.0.1:{ours.HttpPort}";

        ShellResult stopped = await site.Shell.RunAsync(export + " back.snap 2>&1");
        Assert.Equal(2, stopped.ExitCode);
        Assert.Matches("""Loss: history of keys: .* "app/" are lost""", stopped.Output);
        Assert.Matches("Loss: deadlines of keys: .* become permanent", stopped.Output);
        Assert.Equal(0, (await site.Shell.RunAsync(export + " -accept-losses back.snap")).ExitCode);

        using var archive = new ByteArrayContent(await File.ReadAllBytesAsync(site.PathOf("back.snap")));
        using HttpResponseMessage response = await theirs.Http.PutAsync("/v1/snapshot", archive);
        response.EnsureSuccessStatusCode();
        Assert.Equal("present", await theirs.Http.GetStringAsync("/v1/kv/app/k?raw&stale"));
    }
}
