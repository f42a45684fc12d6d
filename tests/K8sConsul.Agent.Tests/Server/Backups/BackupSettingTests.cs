using System.Text.Json.Nodes;
using K8sConsul.Agent.Backups;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Lifecycle.Preparing;
using K8sConsul.Agent.Tests.Configuration;
using K8sConsul.Agent.Tests.Support;

namespace K8sConsul.Server.Tests.Backups;

public sealed class BackupSettingTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("interval = \"9s\"", "backup.interval must be between 10s and 168h")]
    [InlineData("interval = \"169h\"", "backup.interval must be between 10s and 168h")]
    [InlineData("interval = \"hourly\"", "backup.interval: invalid duration")]
    [InlineData("copy_timeout = \"0s\"", "backup.copy_timeout must be between")]
    [InlineData("keep = 0", "backup.keep must be between 1 and 10000")]
    [InlineData("keep_daily = -1", "backup.keep_daily must be between 0 and 10000")]
    [InlineData("copy_command = [\"rclone copy {file} secret:bucket\"]", "must list a program and its arguments")]
    [InlineData("copy_command = [\"rclone\", \"secret:bucket\"]", "one of them with {file}")]
    [InlineData("copy_command = [\"\", \"{file}\"]", "must list a program")]
    [InlineData("path = \"d/x/../raft\"", "backup.path must not be in the folder raft")]
    public void A_setting_that_cannot_work_is_refused_by_the_start_and_the_validation(string setting, string error)
    {
        ConfigOutcome loaded = Load($"server = true backup {{ {setting} }}");
        string? refusal = Preparation.FindStartError(loaded, static _ => null);

        Assert.Contains(error, refusal, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", refusal, StringComparison.Ordinal);
        Assert.Equal(refusal, Preparation.JudgeFiles(loaded, DateTimeOffset.UnixEpoch).Error);
    }

    [Theory]
    [InlineData("server = true backup { path = \"d/raft-backups\" }", null)]
    [InlineData("server = true backup { interval = \"1h\" }", "only with backup.path")]
    [InlineData("backup { path = \"b\" }", "only on a server")]
    [InlineData("snapshot_agent { snapshot { interval = \"1h\" } }", "servers save snapshots with backup.path")]
    public void A_setting_that_saves_nothing_gets_a_warning(string setting, string? warning)
    {
        ConfigOutcome loaded = Load(setting);

        Assert.Null(Preparation.FindStartError(loaded, static _ => null));
        Assert.Equal(warning is null ? 0 : 1, loaded.Warnings.Count(text => text.Contains(warning ?? "backup", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("echo \"no access with $2\" >&2; exit 3", "/bin/sh: exit status 3: no access with " + JoinEntry.Hidden)]
    [InlineData("exit 4", "/bin/sh: exit status 4")]
    [InlineData("test \"$1\" = 'to/a b.snap.gz'", null)]
    public async Task The_copy_command_gets_the_file_and_its_error_has_no_argument(string script, string? error)
    {
        var command = new CopyCommand(["/bin/sh", "-c", script, "sh", "to/{file}.gz", "hunter2"], TimeSpan.FromHours(1), new ManualTime());
        Assert.Equal(error, await command.RunAsync("a b.snap", Stop).InTimeAsync());
    }

    [Fact]
    public async Task A_copy_command_that_hangs_is_killed()
    {
        var time = new ManualTime();
        Task<string?> copy = new CopyCommand(["sleep", "3600"], TimeSpan.FromMinutes(30), time).RunAsync("file", Stop);

        await time.AdvanceWhenArmedAsync(TimeSpan.FromMinutes(30));

        Assert.Equal("sleep: did not finish within 30m0s", await copy.InTimeAsync());
    }

    [Fact]
    public async Task A_server_saves_and_copies_without_a_token_and_the_copy_can_be_restored()
    {
        DirectoryInfo site = Directory.CreateTempSubdirectory("backups-");
        string copy = Path.Combine(site.FullName, "copy.snap");
        string settings = $$"""
            acl { enabled = true default_policy = "deny" tokens { initial_management = "root" } }
            backup { path = "{{site.FullName}}/own" copy_command = ["cp", "{file}", "{{copy}}"] }
            """;
        await using (OurAgent agent = await OurAgent.StartAsync(settings, token: "root"))
        {
            await agent.UntilAsync("the overview has the copy", async () =>
                JsonNode.Parse(await agent.Http.GetStringAsync("/v1/operator/cluster", Stop))!["Servers"]![0]!["BackupCopies"]!["Newest"]
                    is not null);

            Assert.Single(Directory.GetFiles(site.FullName + "/own", $"n1-{agent.Server.Raft.History.Id}-*.snap"));
            Assert.Contains("backup.copy_age", await agent.Http.GetStringAsync("/v1/agent/metrics", Stop), StringComparison.Ordinal);
            using var archive = new ByteArrayContent(await File.ReadAllBytesAsync(copy, Stop));
            using HttpResponseMessage restored = await agent.Http.PutAsync("/v1/snapshot", archive, Stop);
            Assert.True(restored.IsSuccessStatusCode, await restored.Content.ReadAsStringAsync(Stop));
        }

        site.Delete(recursive: true);
    }

    private static ConfigOutcome Load(string setting) => new ConfigLoader(FakeHost.Usual())
        .Load(new ConfigInputs { HclFragments = ["data_dir = \"d\" bind_addr = \"127.0.0.1\"", setting] });
}
