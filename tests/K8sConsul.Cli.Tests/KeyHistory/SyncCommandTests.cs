using System.Diagnostics;
using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Cli.Tests.Listings;
using K8sConsul.Cli.Tests.Transcripts;

namespace K8sConsul.Cli.Tests.KeyHistory;

/// <summary><c>consul kv sync</c> with directories as people have them, on a real agent. Each test has a prefix of its own.</summary>
public sealed class SyncCommandTests(SecuredAgent agent) : IClassFixture<SecuredAgent>, IDisposable
{
    private readonly DirectoryInfo _home = Directory.CreateTempSubdirectory("k8sconsul-sync-");

    private string Source => Path.Combine(_home.FullName, "settings");

    public void Dispose() => _home.Delete(recursive: true);

    [Fact]
    public async Task It_writes_only_what_differs_and_deletes_only_with_prune()
    {
        Write(("port", "80\n"), ("db/host", "a"), ("same", "1"));
        await RunAllAsync("kv retention set basic/", "kv put -flags=7 basic/port 1", "kv put basic/same 1", "kv put basic/old 1");
        await RunAllAsync("kv put basic/db/", "kv put basics 1");

        RunResult first = await RunAsync($"kv sync -message=c0ffee {Source} basic");

        Assert.Equal(
            "Create basic/db/host\n@@ -0,0 +1 @@\n+a\n\nChange basic/port\n@@ -1 +1 @@\n-1\n+80\nThe final line end is added.\n\n"
            + "Success! Synced 2 keys in basic/.\n",
            first.Output);
        Assert.EndsWith("are left as they are: \"basic/old\". -prune deletes them.\n", first.Error);
        JsonArray versions = JsonNode.Parse(await OutputAsync("kv history -recurse -search=c0ffee -format=json basic/"))!.AsArray();
        Assert.Equal([("basic/db/host", 0), ("basic/port", 7)], versions.Select(static one => ((string)one!["Key"]!, (int)one["Flags"]!)));
        Assert.Single(versions.Select(static one => (ulong)one!["Index"]!).Distinct());

        Assert.Equal(0, (await RunAsync($"kv sync -check {Source} basic")).ExitCode);
        Assert.Equal(2, (await RunAsync($"kv sync -check -prune {Source} basic")).ExitCode);
        Assert.Equal(0, (await RunAsync($"kv sync -dry-run -prune {Source} basic")).ExitCode);
        Assert.Equal(
            "Delete basic/old\nThe sync deletes 1 key.\nSuccess! Synced 1 key in basic/.\n",
            await OutputAsync($"kv sync -brief -prune {Source} basic"));
        Assert.StartsWith("Nothing to sync", await OutputAsync($"kv sync -check -prune {Source} basic"));
        Assert.Equal(["basic/db/", "basic/db/host", "basic/port", "basic/same", "basics"], (await KeysAsync("basic")).Keys);
    }

    [Fact]
    public async Task Values_and_names_keep_their_bytes()
    {
        Dictionary<string, byte[]> files = new(StringComparer.Ordinal)
        {
            ["crlf.ini"] = "a=1\r\nb=2\r\n"u8.ToArray(),
            ["mark.json"] = [0xef, 0xbb, 0xbf, .. "{}"u8],
            ["utf-16.txt"] = [0xff, 0xfe, .. Encoding.Unicode.GetBytes("ä\r\n")],
            ["latin-1.txt"] = [0xe4],
            ["binary"] = [.. Enumerable.Range(0, 256).Select(static value => (byte)value)],
            ["empty"] = [],
            [".env"] = [1],
            ["настройки/設定/שלום 😀"] = [2],
            ["caf\u00e9"] = [3],
            ["cafe\u0301"] = [4],
            ["100% a+b?#&\\ "] = [5],
            ["line\nbreak"] = [6],
        };
        files.ToList().ForEach(file => Write(file.Key, file.Value));

        Assert.Contains(@"+\ufeff{}", await OutputAsync($"kv sync {Source} bytes/"), StringComparison.Ordinal);

        Assert.Equal(files.ToDictionary(static file => "bytes/" + file.Key, static file => Hex(file.Value)), await KeysAsync("bytes/"));
        await RunAllAsync($"kv sync -check -prune {Source} bytes/");
    }

    [Fact]
    public async Task The_files_of_tools_and_excluded_names_are_no_keys()
    {
        Write((".git/config", "x"), ("module/.git", "x"), (".gitignore", "x"), ("port~", "x"), ("port", "1"), ("docs/README.md", "x"));
        await RunAllAsync("kv put tools/local/own 1", "kv put tools/port 0", "kv put tools/.gitignore 1");

        string output = await OutputAsync($"kv sync -prune -exclude=*.md -exclude=./local/ {Source} tools/");

        Assert.StartsWith("Skipped the files of tools: \".gitignore\", \"port~\".\n", output);
        Assert.Equal(["tools/.gitignore", "tools/local/own", "tools/port"], (await KeysAsync("tools/")).Keys);
    }

    [Theory]
    [InlineData("-exclude=**/secrets SOURCE wrong/", "other wildcards")]
    [InlineData("-exclude=[a SOURCE wrong/", "other wildcards")]
    [InlineData("-exclude=wrong/db SOURCE wrong/", "begins with the prefix")]
    [InlineData("SOURCE -check", "must come before")]
    [InlineData("SOURCE /", "has no key of the source")]
    [InlineData("SOURCE wrong/", "the folder \"db/\" of the source is empty")]
    public async Task A_likely_mistake_deletes_nothing(string arguments, string reason)
    {
        Write(("only-here", "1"));
        Directory.CreateDirectory(Path.Combine(Source, "db"));
        await RunAllAsync("kv put wrong/only-here 1", "kv put wrong/db/host 1");

        await AssertRefusedAsync("kv sync -prune " + arguments.Replace("SOURCE", Source, StringComparison.Ordinal), reason);

        Assert.Equal(2, (await KeysAsync("wrong/")).Count);
    }

    /// <summary>Kubernetes mounts a ConfigMap in this form.</summary>
    [Fact]
    public async Task Links_within_the_directory_are_followed_also_if_the_directory_is_a_link()
    {
        Write(("..2026_03_01/port", "1"), ("..2026_03_01/db/host", "2"));
        Link("..data", "..2026_03_01");
        Link("port", "..data/port");
        Link("db", "..data/db");
        Link("../current", "settings");

        await RunAllAsync($"kv sync {_home.FullName}/current links/");

        Assert.Equal("links/db/host:2\nlinks/port:1\n", await OutputAsync("kv get -recurse links/"));
    }

    [Theory]
    [InlineData("../secret", "outside the source")]
    [InlineData(".git/config", "outside the source")]
    [InlineData("missing", "no such file or directory")]
    [InlineData(".", "a folder that contains it")]
    [InlineData("link", "too many levels of symbolic links")]
    public async Task A_link_that_cannot_be_followed_stops_the_whole_sync(string target, string reason)
    {
        Write(("../secret", "x"), (".git/config", "x"), ("a", "1"));
        Link("link", target);

        await AssertRefusedAsync($"kv sync {Source} refused/", reason);

        Assert.Empty(await KeysAsync("refused/"));
    }

    [Fact]
    public async Task A_link_out_of_the_directory_is_followed_on_request_and_a_pipe_is_never_opened()
    {
        Write(("../common/port", "1"), ("a", "2"));
        Link("common", "../common");
        await RunAllAsync($"kv sync -outside-links {Source} outside/");
        Assert.Equal("outside/a:2\noutside/common/port:1\n", await OutputAsync("kv get -recurse outside/"));

        using Process pipe = Process.Start("mkfifo", [Path.Combine(Source, "pipe")]);
        await pipe.WaitForExitAsync();

        await AssertRefusedAsync($"kv sync -outside-links {Source} outside/", "not a regular file");
    }

    [Fact]
    public async Task A_missing_or_empty_source_deletes_nothing_unless_that_is_allowed()
    {
        await RunAllAsync("kv put empty/a 1");
        await AssertRefusedAsync($"kv sync -prune -allow-wipe {Source} empty/", "no such file or directory");
        Write((".git/HEAD", "x"), ("sub/.gitkeep", string.Empty), ("../export.json", "[]"));

        await AssertRefusedAsync($"kv sync -prune {Source} empty/", "has no keys");
        await AssertRefusedAsync($"kv sync -prune -check {_home.FullName}/export.json empty/", "has no keys");
        Assert.Single(await KeysAsync("empty/"));

        await RunAllAsync($"kv sync -prune -allow-wipe {Source} empty/");
        Assert.Empty(await KeysAsync("empty/"));
    }

    [Fact]
    public async Task Locks_are_left_alone_and_a_key_that_expires_becomes_permanent()
    {
        string session = (string)JsonNode.Parse(await OutputAsync("session list -format=json"))![0]!["ID"]!;
        Write(("held", "ours"), ("brief", "1"));
        await RunAllAsync(
            $"kv put -acquire -session={session} locks/held theirs",
            $"kv put -acquire -session={session} locks/worker 1",
            $"kv put -acquire -session={session} locks/released 1",
            $"kv put -release -session={session} locks/released 1",
            "kv put -flags=3304740253564472344 locks/.lock 1",
            "kv put -ttl=1h locks/brief 1");

        RunResult result = await RunAsync($"kv sync -prune {Source} locks/");

        Assert.Equal("Change locks/brief\nIt no longer expires.\n\nSuccess! Synced 1 key in locks/.\n", result.Output);
        Assert.Contains("are not deleted: \"locks/released\".\n", result.Error, StringComparison.Ordinal);
        Assert.EndsWith("left as they are: \"locks/held\".\n", result.Error);
        Assert.Equal((5, "theirs\n"), ((await KeysAsync("locks/")).Count, await OutputAsync("kv get locks/held")));
        Assert.Equal(2, (await RunAsync($"kv sync -prune -check {Source} locks/")).ExitCode);
    }

    [Fact]
    public async Task An_export_is_synced_with_its_flags_to_its_own_prefix_or_another()
    {
        await RunAllAsync("kv put -flags=7 staging/a 1", "kv put staging/", "kv put -flags=3304740253564472344 staging/.lock");
        Write(("../export.json", "\ufeff" + (await OutputAsync("kv export staging/")).ReplaceLineEndings("\r\n")));
        string export = Path.Combine(_home.FullName, "export.json");

        await RunAllAsync("kv put -flags=7 -ttl=1h staging/a 1", $"kv sync -prune -check @{export} staging/");
        await AssertRefusedAsync($"kv sync {export} live/", "-export-prefix");
        await RunAllAsync($"kv sync -export-prefix=staging {export} live/");

        Assert.Equal(["live/", "live/a"], (await KeysAsync("live/")).Keys);
        Assert.Equal(7, (int)JsonNode.Parse(await OutputAsync("kv export live/a"))![0]!["flags"]!);
    }

    [Fact]
    public async Task A_large_sync_needs_split_and_is_undone_as_one_change()
    {
        Write([.. Enumerable.Range(0, 300).Select(static number => ($"k{number}", "1")), ("large", new string('x', 500_000))]);
        await RunAllAsync("kv retention set split/", "kv put split/kept 1");
        await AssertRefusedAsync($"kv sync {Source} split/", "301 keys need 4 transactions");
        Assert.Single(await KeysAsync("split/"));

        await RunAllAsync($"kv sync -split {Source} split/");
        Assert.Equal(302, (await KeysAsync("split/")).Count);

        ulong index = (ulong)JsonNode.Parse(await OutputAsync("kv history -format=json split/k7"))![0]!["Index"]!;
        await RunAllAsync($"kv rollback -recurse -split -undo={index} split/");
        Assert.Equal(["split/kept"], (await KeysAsync("split/")).Keys);
    }

    [Fact]
    public async Task A_value_that_the_servers_refuse_stops_a_split_sync_before_its_first_write()
    {
        Write(("a", "1"), ("large", new string('x', 400_000)), ("larger", new string('x', 530_000)));

        Assert.EndsWith("is raised: \"size/larger\".\n", (await RunAsync($"kv sync -brief -split -dry-run {Source} size/")).Error);
        await AssertRefusedAsync($"kv sync -brief -split {Source} size/", "Did not sync: failed to set key \"size/larger\"");

        Assert.Empty(await KeysAsync("size/"));
    }

    [Fact]
    public async Task The_undo_of_a_repeated_deployment_names_its_other_run()
    {
        Write(("a", "1"), ("b", "1"));
        await RunAllAsync("kv retention set twice/", "kv put -message=c0ffee twice/a 1", $"kv sync -message=c0ffee {Source} twice/");
        JsonNode runs = JsonNode.Parse(await OutputAsync("kv history -recurse -search=c0ffee -format=json twice/"))!;

        Assert.EndsWith($"-undo={runs[1]!["Index"]}.\n", (await RunAsync($"kv rollback -recurse -undo={runs[0]!["Index"]} twice/")).Error);
        Assert.Empty((await RunAsync($"kv rollback -recurse -undo={runs[1]!["Index"]} twice/")).Error);
        Assert.Empty(await KeysAsync("twice/"));
    }

    [Fact]
    public async Task A_check_gives_no_verdict_about_keys_that_the_token_may_not_read()
    {
        const string Secret = "11111111-0000-0000-0000-0000000000a5";
        Write(("a", "1"), ("../policy.hcl", """key "hidden/a" { policy = "write" }"""));
        await RunAllAsync("kv put hidden/a 1", "kv put hidden/b 1", $"acl policy create -name=hidden -rules=@{_home.FullName}/policy.hcl");
        await RunAllAsync($"acl token create -policy-name=hidden -secret={Secret}");

        Assert.Equal(1, (await SyncAsync("-check", token: string.Empty)).ExitCode);
        Assert.Equal(0, (await SyncAsync("-check", Secret)).ExitCode);
        Assert.Equal(1, (await SyncAsync("-check -prune", Secret)).ExitCode);
        Assert.Equal(0, (await SyncAsync("-check -prune -exclude=b", Secret)).ExitCode);
        Assert.StartsWith("Warning: Keys that the token may not read", (await SyncAsync("-prune", Secret)).Error);

        Task<RunResult> SyncAsync(string flags, string token) =>
            RawRun.OfAsync(agent.Address, $"kv sync {flags} {Source} hidden/", ("CONSUL_HTTP_TOKEN", token));
    }

    private static string Hex(byte[] value) => Convert.ToHexString(value);

    private void Write(params (string Name, string Text)[] files) =>
        Array.ForEach(files, file => Write(file.Name, Encoding.UTF8.GetBytes(file.Text)));

    private void Write(string name, byte[] content)
    {
        string path = Path.GetFullPath(Path.Combine(Source, name));
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllBytes(path, content);
    }

    private void Link(string name, string target) => File.CreateSymbolicLink(Path.GetFullPath(Path.Combine(Source, name)), target);

    /// <returns>The values, in hexadecimal.</returns>
    private async Task<Dictionary<string, string>> KeysAsync(string prefix) => JsonNode.Parse(await OutputAsync("kv export " + prefix))!
        .AsArray()
        .ToDictionary(static one => (string)one!["key"]!, static one => Hex(Convert.FromBase64String((string)one!["value"]!)));

    private Task<RunResult> RunAsync(string line) => RawRun.OfAsync(agent.Address, line, ("CONSUL_HTTP_TOKEN", SecuredAgent.Management));

    private async Task<string> OutputAsync(string line)
    {
        RunResult result = await RunAsync(line);
        Assert.True(result.ExitCode == 0, result.Error + result.Output);
        return result.Output;
    }

    private async Task RunAllAsync(params string[] lines)
    {
        foreach (string line in lines)
        {
            await OutputAsync(line);
        }
    }

    private async Task AssertRefusedAsync(string line, string reason)
    {
        RunResult result = await RunAsync(line);
        Assert.Contains(reason, result.Error, StringComparison.Ordinal);
        Assert.Equal(1, result.ExitCode);
    }
}
