using System.IO.Compression;
using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Cli.Commands.Cluster;
using K8sConsul.Cli.Tests.Transcripts;
using K8sConsul.Posix;

namespace K8sConsul.Cli.Tests.Enrolling;

/// <summary><c>consul cluster init</c>, and the agents that start from its files.</summary>
public sealed class ClusterInitTests : IAsyncDisposable
{
    private readonly TestMachine _server = new("s1");
    private readonly TestMachine _client = new("c1");

    private string Token => _server.Secrets.ManagementToken;

    private string SnapshotFile => Path.Combine(_server.Folder, "backup.snap");

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task It_creates_a_cluster_that_denies_by_default_and_misses_its_other_servers()
    {
        RunResult init = Succeeded(await _server.InitAsync());
        await _server.StartAsync();

        ClusterSecrets secrets = _server.Secrets;
        Enrolment enrolment = _server.Machine.Earlier!;
        string[] lasting = [secrets.ManagementToken, secrets.GossipKey, enrolment.AgentToken, enrolment.RecoveryToken];
        Assert.All(lasting, secret => Assert.DoesNotContain(secret, init.Output + init.Error, StringComparison.Ordinal));
        Assert.All([_server.SecretsFile, .. _server.Machine.Files()], file => Assert.Equal(FileModes.OwnerOnly, FileModes.Of(file)));
        string written = await File.ReadAllTextAsync(_server.Machine.Paths.Config);
        Assert.DoesNotContain("bootstrap", written, StringComparison.Ordinal);
        Assert.DoesNotContain(Token, written, StringComparison.Ordinal);

        await _server.ReadAsync("kv put a 1", Token);
        Assert.Contains("Permission denied", (await _server.RunAsync("kv put a 2", string.Empty)).Error, StringComparison.Ordinal);
        Assert.Contains("Permission denied", (await _server.RunAsync("kv put a 2", enrolment.AgentToken)).Error, StringComparison.Ordinal);
        Assert.Contains("no longer allowed", (await _server.RunAsync("acl bootstrap", string.Empty)).Error, StringComparison.Ordinal);
        Assert.Contains(secrets.GossipKey, await _server.ReadAsync("keyring -list", Token), StringComparison.Ordinal);
        Assert.Contains("1 voter, but min_quorum is 3", (await _server.RunAsync("status", Token)).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("data/backups", false)]
    [InlineData("elsewhere", true)]
    public async Task The_server_saves_backups_from_which_it_can_be_rebuilt(string folder, bool isConfigured)
    {
        string path = Path.Combine(_server.Folder, folder);
        string own = isConfigured ? $"backup {{ path = \"{path}\" }}" : string.Empty;
        await File.WriteAllTextAsync(Path.Combine(_server.ConfigFolder, "backup.hcl"), own);
        Succeeded(await _server.InitAsync());

        await _server.StartAsync();

        await Eventually.TrueAsync(() => Directory.Exists(path) && Directory.GetFiles(path, "*.snap").Length > 0, "a backup is saved");
        Succeeded(await _client.InitAsync($"-secrets={_server.SecretsFile} -restore={Directory.GetFiles(path, "*.snap")[0]}"));
    }

    [Fact]
    public async Task A_repetition_changes_nothing_and_one_for_another_cluster_is_refused()
    {
        Assert.True((bool)JsonNode.Parse(Succeeded(await _server.InitAsync("-format=json")).Output)!["Changed"]!);
        Succeeded(await _client.InitAsync());
        string[] before = _server.Contents();

        Assert.False((bool)JsonNode.Parse(Succeeded(await _server.InitAsync("-format=json")).Output)!["Changed"]!);
        Refused("belongs to the datacenter dc1", await _server.InitAsync("-datacenter=dc2"));
        Refused("cannot be renamed", await _server.InitAsync("-node=s2"));
        Refused("data of another cluster", await _server.InitAsync($"-secrets={_client.SecretsFile}"));
        Assert.Contains("-servers does not change", Succeeded(await _server.InitAsync("-servers=5")).Error, StringComparison.Ordinal);
        Assert.Contains("is not restored", Succeeded(await _server.InitAsync("-restore=any.snap")).Error, StringComparison.Ordinal);

        Assert.Equal(before, _server.Contents());
    }

    [Theory]
    [InlineData("-servers=0", "", "", "-servers must be 1 to 9")]
    [InlineData("-node=Web.1", "", "", "cannot be the name of a first server")]
    [InlineData("-node=web/1", "", "", "cannot be the name of a node")]
    [InlineData("-bind=nowhere", "", "", "An agent would not start")]
    [InlineData("-datacenter=a.b", "", "", "datacenter cannot be")]
    [InlineData("-new-secrets", "", "", "requires -restore")]
    [InlineData("-restore=@/backup.snap", "backup.snap", "x", "give -new-secrets if it is lost")]
    [InlineData("-restore=@/absent.snap -new-secrets", "", "", "Cannot read the snapshot")]
    [InlineData("-restore=@/backup.snap -new-secrets", "backup.snap", "no archive", "Cannot create the cluster")]
    [InlineData("-restore=@/backup.snap", "secrets.json", "{\"Datacenter\": 1}", "it has no Datacenter")]
    [InlineData("-restore=@/backup.snap", "secrets.json", "{", "not valid JSON")]
    [InlineData("-secrets=@/file/secrets.json", "file", "", "Cannot write the secrets file")]
    [InlineData("", "secrets.json", "{}", "secrets.json exists")]
    [InlineData("", "data/raft/raft.db", "", "belongs to another cluster")]
    [InlineData("", "data/cluster-id", "x", "belongs to another cluster")]
    [InlineData("", "config/a.hcl", "encrypt = \"pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s=\"", "gossip key or the CA of another")]
    [InlineData("", "config/z.hcl", "acl { default_policy = \"allow\" }", "overrides acl")]
    [InlineData("", "config/z.hcl", "tls { internal_rpc { verify_incoming = false } }", "overrides verify_incoming")]
    [InlineData("", "config/a.hcl", "server = true bootstrap_expect = 3", "bootstrap_expect")]
    public async Task A_refusal_says_why_and_leaves_every_file_as_it_was(string flags, string file, string content, string error)
    {
        if (file.Length > 0)
        {
            string path = Path.Combine(_server.Folder, file);
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            await File.WriteAllTextAsync(path, content);
        }

        string[] before = _server.Contents();

        Refused(error, await _server.InitAsync(flags.Replace("@", _server.Folder, StringComparison.Ordinal)));

        Assert.Equal(before, _server.Contents());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_interrupted_run_is_finished_with_the_same_secrets(bool hasWrittenConfig)
    {
        Succeeded(await _server.InitAsync());
        ClusterSecrets secrets = _server.Secrets;
        string unfinished = Directory.CreateDirectory(Path.Combine(_server.DataDirectory, "founding")).FullName;
        Directory.Move(Path.Combine(_server.DataDirectory, "raft"), Path.Combine(unfinished, "raft"));
        if (!hasWrittenConfig)
        {
            File.Delete(_server.Machine.Paths.Config);
        }

        Succeeded(await _server.InitAsync());
        await _server.StartAsync();

        Assert.Equal(secrets, _server.Secrets);
        await _server.ReadAsync("kv put a 1", Token);
    }

    [Fact]
    public async Task An_interrupted_restore_is_finished_only_by_a_restore()
    {
        await SaveAndLoseClusterAsync();
        await using var successor = new TestMachine("s2");
        string secrets = $"-secrets={_server.SecretsFile}";
        Directory.CreateDirectory(successor.Machine.Paths.CaCertificates);
        Assert.Equal(1, (await successor.InitAsync($"{secrets} -restore={SnapshotFile}")).ExitCode);
        Directory.Delete(successor.Machine.Paths.CaCertificates);

        Refused("A restore was interrupted", await successor.InitAsync(secrets));
        Succeeded(await successor.InitAsync($"{secrets} -restore={SnapshotFile}"));
        await successor.StartAsync();

        Assert.Equal("1\n", await successor.ReadAsync("kv get a", Token));
    }

    [Fact]
    public async Task A_backup_path_that_is_set_later_overrides_the_default()
    {
        Succeeded(await _server.InitAsync());
        string path = Path.Combine(_server.Folder, "elsewhere");

        await File.WriteAllTextAsync(Path.Combine(_server.ConfigFolder, "backup.hcl"), $"backup {{ path = \"{path}\" }}");

        Assert.Equal(path, _server.Machine.Reload().Server.Backup.Folder);
    }

    [Fact]
    public async Task A_second_run_is_refused_while_the_first_has_the_lock()
    {
        using (_server.Machine.Lock())
        {
            Refused("Another init or join may run", await _server.InitAsync());
        }

        Succeeded(await _server.InitAsync());
    }

    [Fact]
    public async Task A_refused_run_leaves_no_folder_for_certificates()
    {
        Refused("cannot be the name of a node", await _server.InitAsync("-node=no/name"));

        Assert.False(Directory.Exists(_server.Machine.Paths.TlsFolder));
    }

    [Fact]
    public async Task A_server_that_has_lost_its_data_founds_no_second_cluster()
    {
        Succeeded(await _server.InitAsync());
        Directory.Delete(_server.DataDirectory, recursive: true);

        Refused("gets its data from the others", await _server.InitAsync());
    }

    [Fact]
    public async Task A_cluster_that_was_off_for_400_days_returns_with_its_client()
    {
        Succeeded(await _server.InitAsync("-servers=1", new EarlierTime(TimeSpan.FromDays(400))));

        await _server.StartAsync();
        await _server.AddClientAsync(_client);
        await _client.StartAsync();

        await _client.ReadAsync("kv put a 1", Token);
        Assert.Matches("certificates +ok", (await _server.RunAsync("status", Token)).Output);
    }

    [Fact]
    public async Task A_rebuild_with_the_secrets_file_returns_the_data_and_a_client_needs_only_the_new_address()
    {
        await SaveAndLoseClusterAsync();
        await using var successor = new TestMachine("s2");

        RunResult init = Succeeded(await successor.InitAsync($"-secrets={_server.SecretsFile} -restore={SnapshotFile}"));
        Assert.Matches(@"backup\.snap is restored.*\n.*retry_join", init.Output);
        await successor.StartAsync();
        await File.WriteAllTextAsync(Path.Combine(_client.ConfigFolder, "join.hcl"), $"retry_join = [\"{successor.GossipAddress}\"]");
        await _client.StartAsync();

        Assert.Equal("1\n", await _client.ReadAsync("kv get a", Token));
        Assert.DoesNotContain("s1 ", await successor.ReadAsync("catalog nodes", Token), StringComparison.Ordinal);
        Assert.Contains("MinQuorum = 5", await successor.ReadAsync("operator autopilot get-config", Token), StringComparison.Ordinal);
        Assert.NotEqual(0, (await successor.RunAsync("acl token read -self", _server.Machine.Earlier!.AgentToken)).ExitCode);
    }

    [Fact]
    public async Task A_rebuild_without_the_secrets_file_returns_the_data_with_new_secrets()
    {
        await SaveAndLoseClusterAsync();
        await using var successor = new TestMachine("s1");
        Refused("is of the datacenter dc1", await successor.InitAsync($"-new-secrets -datacenter=dc2 -restore={SnapshotFile}"));

        Succeeded(await successor.InitAsync($"-new-secrets -servers=1 -restore={SnapshotFile}"));
        await successor.StartAsync();

        string token = successor.Secrets.ManagementToken;
        Assert.NotEqual(_server.Secrets.CaKey, successor.Secrets.CaKey);
        Assert.Equal("1\n", await successor.ReadAsync("kv get a", token));
        Assert.Contains("MinQuorum = 1", await successor.ReadAsync("operator autopilot get-config", token), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_rebuild_with_the_secrets_of_another_cluster_is_refused_until_it_is_corrected_or_forced(bool forces)
    {
        await SaveAndLoseClusterAsync();
        await using var other = new TestMachine("x1");
        await using var successor = new TestMachine("s2");
        Succeeded(await other.InitAsync());

        Refused("may be of different clusters", await successor.InitAsync($"-secrets={other.SecretsFile} -restore={SnapshotFile}"));
        Assert.Null(successor.Machine.Earlier);

        string secrets = forces ? $"-force -secrets={other.SecretsFile}" : $"-secrets={_server.SecretsFile}";
        RunResult second = Succeeded(await successor.InitAsync($"{secrets} -restore={SnapshotFile}"));

        Assert.Equal((string.Empty, (forces ? other : _server).Secrets.CaKey), (second.Error, successor.Machine.Earlier!.CaKey));
    }

    [Fact]
    public async Task A_server_that_has_kept_only_its_configuration_is_rebuilt_in_place()
    {
        await SaveAndLoseClusterAsync();

        Succeeded(await _server.InitAsync($"-restore={SnapshotFile}"));
        await _server.StartAsync();

        Assert.Equal("1\n", await _server.ReadAsync("kv get a", Token));
    }

    [Fact]
    public async Task No_endpoint_log_snapshot_debug_archive_or_data_file_shows_the_key_of_the_CA()
    {
        Succeeded(await _server.InitAsync());
        await File.WriteAllTextAsync(Path.Combine(_server.ConfigFolder, "log.hcl"), "log_level = \"trace\" enable_debug = true");
        await _server.StartAsync();
        await _server.AddClientAsync(_client);
        await _client.StartAsync();
        string debug = Path.Combine(_server.Folder, "debug");
        await _server.ReadAsync($"snapshot save {SnapshotFile}", Token);
        await _server.ReadAsync($"debug -archive=false -capture=agent -capture=host -capture=cluster -output={debug}", Token);
        await _server.ReadAsync("reload", Token);

        List<byte[]> shown = [Encoding.UTF8.GetBytes(_server.Log), await UnpackAsync(SnapshotFile)];
        using var http = new HttpClient { BaseAddress = new Uri($"http://{_server.HttpAddress}/v1/") };
        http.DefaultRequestHeaders.Add("X-Consul-Token", Token);
        foreach (string path in new[] { "agent/self", "agent/status", "agent/diagnosis", "connect/ca/roots", "connect/ca/configuration" })
        {
            shown.Add(await http.GetByteArrayAsync(path));
        }

        await _client.StopAsync();
        await _server.StopAsync();
        string[] folders = [debug, _server.DataDirectory, _client.Folder];
        foreach (string[] files in folders.Select(folder => Directory.GetFiles(folder, "*", SearchOption.AllDirectories)))
        {
            Assert.NotEmpty(files);
            shown.AddRange(files.Select(File.ReadAllBytes));
        }

        // The first line of the PEM text has the whole private number, and the bytes 7 to 38 are that number.
        string line = _server.Secrets.CaKey.Split('\n')[1];
        byte[][] forms = [Encoding.ASCII.GetBytes(line[12..40]), Convert.FromBase64String(line)[7..39]];
        Assert.All(forms, form => Assert.DoesNotContain(shown, content => content.AsSpan().IndexOf(form) >= 0));
    }

    private static RunResult Succeeded(RunResult result)
    {
        Assert.True(result.ExitCode == 0, result.Error);
        return result;
    }

    private static void Refused(string error, RunResult result)
    {
        Assert.Contains(error, result.Error, StringComparison.Ordinal);
        Assert.Equal(1, result.ExitCode);
    }

    private static async Task<byte[]> UnpackAsync(string file)
    {
        await using var archive = new GZipStream(File.OpenRead(file), CompressionMode.Decompress);
        using var content = new MemoryStream();
        await archive.CopyToAsync(content);
        return content.ToArray();
    }

    private async Task SaveAndLoseClusterAsync()
    {
        Succeeded(await _server.InitAsync("-servers=5"));
        await _server.StartAsync();
        await _server.AddClientAsync(_client);
        await _client.StartAsync();
        await _client.ReadAsync("kv put a 1", Token);
        await _server.ReadAsync($"snapshot save {SnapshotFile}", Token);
        await _client.StopAsync();
        await _server.StopAsync();
        Directory.Delete(_server.DataDirectory, recursive: true);
    }
}
