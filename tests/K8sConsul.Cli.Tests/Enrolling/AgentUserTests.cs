using System.Text.Json.Nodes;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Tests.Enrolling;

/// <summary>
/// Root enrols a machine whose agent is another user. The commands are processes, because they change the user of all their threads.
/// </summary>
[CiTier]
public sealed class AgentUserTests : IAsyncLifetime
{
    private const int Nobody = 65534;
    private const UnixFileMode OpenFolder = (UnixFileMode)0b111_101_101;

    // The agent's user cannot enter the tests' own temporary folder.
    private readonly TestMachine _server = new("s1", parent: "/tmp");
    private readonly TestMachine _machine = new("m1", parent: "/tmp");

    public ValueTask InitializeAsync()
    {
        foreach (TestMachine machine in Environment.IsPrivilegedProcess ? new[] { _server, _machine } : [])
        {
            FileModes.Set(machine.Folder, OpenFolder);
            Directory.CreateDirectory(machine.DataDirectory);
            FileOwner.Change(machine.DataDirectory, Nobody, FileOwner.Unchanged);
        }

        return default;
    }

    public async ValueTask DisposeAsync()
    {
        await _machine.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task The_agent_runs_with_the_files_of_init_and_of_a_rebuild_and_only_root_has_the_secrets()
    {
        await InitAsync();
        string snapshot = Path.Combine(_server.Folder, "backup.snap");
        await _server.ReadAsync("kv put a 1", _server.Secrets.ManagementToken);
        await _server.ReadAsync($"snapshot save {snapshot}", _server.Secrets.ManagementToken);
        await _server.StopAsync();

        await _machine.RunProcessAsync("init", $"-secrets={_server.SecretsFile}", $"-restore={snapshot}");

        string[] data = Directory.GetFileSystemEntries(_machine.DataDirectory, "*", SearchOption.AllDirectories);
        Assert.All(data, static entry => Assert.Equal((Nobody, Nobody), FileStatus.OwnerOf(entry)));
        Assert.Equal((0, 0), FileStatus.OwnerOf(_server.SecretsFile));
        await _machine.StartProcessAsync(Nobody);
        Assert.Equal("1\n", await _machine.ReadAsync("kv get a", _server.Secrets.ManagementToken));
    }

    /// <summary>No check looks for these links, so one that appears during the command has the same result.</summary>
    [Fact]
    public async Task Joining_again_follows_no_link_or_setting_of_the_agent_to_a_folder_of_root()
    {
        await InitAsync();
        string token = (string)JsonNode.Parse(
            await _server.ReadAsync("cluster token create -uses=9 -format=json", _server.Secrets.ManagementToken))!["Token"]!;
        await _machine.RunProcessAsync("join", token);
        string target = Directory.CreateDirectory(Path.Combine(_machine.Folder, "target")).FullName;
        FileModes.Set(target, (UnixFileMode)0b111_111_101);

        string serf = Path.Combine(_machine.DataDirectory, "serf");
        Directory.Delete(serf, recursive: true);
        Directory.CreateSymbolicLink(serf, target);
        await AssertRefusedAsync();

        string config = _machine.Machine.Paths.Config;
        await File.WriteAllTextAsync(config, (await File.ReadAllTextAsync(config)).Replace(_machine.DataDirectory, target));
        await AssertRefusedAsync();

        async Task AssertRefusedAsync()
        {
            (int code, string output) = await _machine.TryRunProcessAsync("join", "-again", token);
            Assert.Contains("permission denied", output, StringComparison.OrdinalIgnoreCase);
            Assert.Equal(1, code);
            Assert.Empty(Directory.GetFileSystemEntries(target));
        }
    }

    [Theory]
    [InlineData("")]
    [InlineData("config")]
    [InlineData("config/tls")]
    public async Task Root_refuses_a_configuration_folder_that_another_user_can_replace(string owned)
    {
        RequireRoot();
        FileOwner.Change(Directory.CreateDirectory(Path.Combine(_server.Folder, owned)).FullName, Nobody, Nobody);
        string[] before = _server.Contents();

        (int code, string output) = await _server.TryRunProcessAsync("init", $"-secrets={_server.SecretsFile}");

        Assert.Contains("belongs to the user with the ID 65534", output, StringComparison.Ordinal);
        Assert.Equal(1, code);
        Assert.Equal(before, _server.Contents());
    }

    [Theory]
    [InlineData("config", 0b111_111_000, Nobody)]
    [InlineData("config", 0b1_111_111_111, 0)]
    [InlineData("", 0b111_111_111, 0)]
    public async Task Root_refuses_a_configuration_folder_to_which_another_user_can_write(string shared, int mode, int group)
    {
        RequireRoot();
        string folder = Path.Combine(_server.Folder, shared);
        FileOwner.Change(folder, FileOwner.Unchanged, group);
        FileModes.Set(folder, (UnixFileMode)mode);

        (int code, string output) = await _server.TryRunProcessAsync("init", $"-secrets={_server.SecretsFile}");

        Assert.Contains($"Other users may write to {folder},", output, StringComparison.Ordinal);
        Assert.Equal(1, code);
    }

    [Fact]
    public async Task A_join_keeps_its_token_if_the_agent_cannot_write_a_file_of_the_data_directory()
    {
        await InitAsync();
        string token = (string)JsonNode.Parse(
            await _server.ReadAsync("cluster token create -format=json", _server.Secrets.ManagementToken))!["Token"]!;
        string serf = Directory.CreateDirectory(Path.Combine(_machine.DataDirectory, "serf")).FullName;
        FileModes.Set(serf, OpenFolder);

        (int code, string output) = await _machine.TryRunProcessAsync("join", token);

        Assert.Contains("An agent would not start", output, StringComparison.Ordinal);
        Assert.Equal(1, code);
        Directory.Delete(serf);
        await _machine.RunProcessAsync("join", token);
    }

    [Fact]
    public void The_first_other_owner_of_a_path_is_found_through_links_of_root()
    {
        RequireRoot();
        string Of(string name) => Path.Combine(_server.Folder, name);
        Directory.CreateSymbolicLink(Of("data/out"), _server.ConfigFolder);
        Directory.CreateSymbolicLink(Of("config/relative"), "../data/out");
        Directory.CreateSymbolicLink(Of("absolute"), Of("config/relative"));
        Directory.CreateSymbolicLink(Of("loop"), "loop");

        Assert.All(
            ["data", "data/absent/deeper", "data/out/consul.hcl", "config/relative", "absolute/consul.hcl"],
            name => Assert.Equal(new ForeignEntry(_server.DataDirectory, Nobody, Group: 0), ForeignEntry.FindOn(Of(name))));
        Assert.All(["config/consul.hcl", "absent/deeper"], name => Assert.Null(ForeignEntry.FindOn(Of(name))));
        Assert.Throws<IOException>(() => ForeignEntry.FindOn(Of("loop")));
    }

    [Fact]
    public void A_sticky_folder_protects_only_the_entries_of_root_in_it_also_behind_a_link()
    {
        RequireRoot();
        FileModes.Set(_server.ConfigFolder, (UnixFileMode)0b1_111_111_111);
        string link = Directory.CreateSymbolicLink(Path.Combine(_server.Folder, "link"), "config").FullName;

        Assert.Equal(_server.ConfigFolder, ForeignEntry.FindSharedOn(link));
        Assert.Null(ForeignEntry.FindSharedOn(Directory.CreateDirectory(Path.Combine(link, "own")).FullName));
    }

    private static void RequireRoot()
    {
        if (!Environment.IsPrivilegedProcess)
        {
            Testbed.Absent("acting as another user needs root");
        }
    }

    private async Task InitAsync()
    {
        RequireRoot();
        await _server.RunProcessAsync("init", $"-secrets={_server.SecretsFile}");
        await _server.StartProcessAsync(Nobody);
    }
}
