using System.Text.Json.Nodes;
using K8sConsul.Cli.Commands.Cluster;
using K8sConsul.Cli.Tests.Transcripts;
using K8sConsul.Posix;
using K8sConsul.Server.Joining;

namespace K8sConsul.Cli.Tests.Enrolling;

/// <summary><c>consul cluster token</c>, <c>join</c> and <c>remove</c>, and the agents that start from the files of a join.</summary>
public sealed class ClusterJoinTests : IAsyncLifetime
{
    private const string NewGossipKey = "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s=";

    private readonly TestMachine _server = new("s1");
    private readonly TestMachine _machine = new("m1");

    private string Root => _server.Secrets.ManagementToken;

    private string ServerFlags => $"-server -ca-key-file={_server.Machine.Paths.CaKey}";

    public async ValueTask InitializeAsync()
    {
        Succeeded(await _server.InitAsync());
        await _server.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _machine.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task A_client_joins_with_the_printed_command_and_is_removed()
    {
        RunResult created = Succeeded(await _server.RunAsync("cluster token create -description=first", Root));
        Assert.Matches(@"^consul cluster join k8sconsul-join\.\S+\n$", created.Output);
        Assert.Contains("can no longer go back to release 2.4", created.Error, StringComparison.Ordinal);

        RunResult joined = Succeeded(await _machine.JoinAsync("-", input: created.Output));
        await _machine.StartAsync();

        Enrolment enrolment = _machine.Machine.Earlier!;
        Assert.All([enrolment.AgentToken, enrolment.GossipKeys[0]], secret => Assert.DoesNotContain(secret, joined.Output + joined.Error));
        Assert.All(_machine.Machine.Files(), file => Assert.Equal(FileModes.OwnerOnly, FileModes.Of(file)));
        Assert.Null(enrolment.CaKey);
        Assert.Contains("lan=127.0.0.1", await _server.ReadAsync("catalog nodes -detailed -filter=Node==m1", Root));
        await _machine.ReadAsync("kv put a 1", Root);
        Assert.Matches(@"client +spent +1 of 1 .* first", await _machine.ReadAsync("cluster token list", Root));

        await _machine.ReadAsync("leave", Root);
        await Eventually.TrueAsync("m1 has left", async () => !(await _server.ReadAsync("catalog nodes", Root)).Contains("m1"));
        Assert.StartsWith("Deleted the ACL token of m1.\nm1 has left the cluster.\n", await _server.ReadAsync("cluster remove m1", Root));
        Assert.NotEqual(0, (await _server.RunAsync("acl token read -self", enrolment.AgentToken)).ExitCode);
        Refused("it is the only voter", await _server.RunAsync("cluster remove s1", Root));
        Refused("has no node \"m2\"", await _server.RunAsync("cluster remove m2", Root));
    }

    [Fact]
    public async Task A_machine_that_runs_is_removed_only_by_force_and_is_told_how_to_return()
    {
        Succeeded(await _machine.JoinAsync(await CreateAsync()));
        await _machine.StartAsync();

        string agentToken = _machine.Machine.Earlier!.AgentToken;
        Refused("m1 is still alive", await _server.RunAsync("cluster remove -wait=1s m1", Root));
        await _server.ReadAsync("acl token read -self", agentToken);

        Assert.Contains("While m1 runs, it stays a member", await _server.ReadAsync("cluster remove -force m1", Root));

        Assert.NotEqual(0, (await _server.RunAsync("acl token read -self", agentToken)).ExitCode);
        Assert.Contains("give -again", Succeeded(await _machine.JoinAsync(await CreateAsync())).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_joins_Raft_with_the_key_of_the_CA()
    {
        string file = Path.Combine(_machine.Folder, "token");
        await File.WriteAllTextAsync(file, await CreateAsync(ServerFlags));

        Assert.Contains("gets its vote", Succeeded(await _machine.JoinAsync($"@{file}")).Output, StringComparison.Ordinal);
        await _machine.StartAsync();

        Assert.Equal((_server.Secrets.CaKey, 3), (_machine.Machine.Earlier!.CaKey, _machine.Machine.Earlier.MinQuorum));
        await Eventually.TrueAsync("m1 is a peer", async () => (await _server.ReadAsync("operator raft list-peers", Root)).Contains("m1"));
    }

    [Fact]
    public async Task A_token_that_cannot_be_signed_or_would_lose_a_restriction_is_not_left_behind()
    {
        string other = Path.Combine(_machine.Folder, "other-key.pem");
        await File.WriteAllTextAsync(other, ClusterSecrets.Create("dc1", "consul", DateTimeOffset.UtcNow).CaKey);

        Refused("Cannot read the key of the CA", await _server.RunAsync($"cluster token create -server -ca-key-file={other}.absent", Root));
        Refused("is not the key of this cluster's CA", await _server.RunAsync($"cluster token create -server -ca-key-file={other}", Root));
        Refused("-prefix cannot be empty", await _server.RunAsync("cluster token create -prefix=", Root));
        Refused("needs a prefix", await _server.RunAsync("cluster token create -reusable", Root));
        Refused("Permission denied", await _server.RunAsync("cluster token create", _server.Machine.Earlier!.AgentToken));

        Assert.Empty(JsonNode.Parse(await _server.ReadAsync("cluster token list -format=json", Root))!.AsArray());
    }

    [Fact]
    public async Task A_repetition_changes_nothing_and_needs_neither_the_token_nor_a_server()
    {
        string token = await CreateAsync();
        string forServer = await CreateAsync(ServerFlags);
        Assert.True(IsChanged(await _machine.JoinAsync($"-format=json {token}")));
        await _server.ReadAsync($"cluster token delete {token}", Root);
        await _server.StopAsync();
        string[] before = _machine.Contents();
        JoinToken parsed = JoinToken.TryParse(token, out _)!;
        string otherCa = ClusterSecrets.Create("dc1", "consul", DateTimeOffset.UtcNow).CaCertificate;
        JoinToken foreign = parsed with { Authorities = [new Contracts.Client.PemText(otherCa).Sections[0].Decode()] };

        Assert.False(IsChanged(await _machine.JoinAsync($"-format=json {token}")));
        Assert.False(IsChanged(await _machine.JoinAsync($"-format=json {foreign.Encode()}")));
        Refused("a cluster with another CA", await _machine.JoinAsync((foreign with { Id = Guid.NewGuid().ToString() }).Encode()));
        Refused("belongs to the datacenter dc1", await _machine.JoinAsync($"-again {(parsed with { Datacenter = "dc2" }).Encode()}"));
        Refused("is a client", await _machine.JoinAsync(forServer));
        Refused("cannot be renamed", await _machine.JoinAsync($"-node=m2 {token}"));

        Assert.Equal(before, _machine.Contents());
    }

    [Fact]
    public async Task A_machine_on_which_no_agent_would_start_spends_no_token()
    {
        string token = await CreateAsync();
        string overriding = Path.Combine(_machine.ConfigFolder, "z.hcl");
        await File.WriteAllTextAsync(overriding, "acl { default_policy = \"allow\" }");

        Refused("overrides acl", await _machine.JoinAsync(token));
        Refused("truncated", await _machine.JoinAsync(token[..^5]));
        File.Delete(overriding);
        Refused("with -replace s1", await _machine.JoinAsync($"-node=s1 {token}"));
        Refused("with -server -replace s1", await _machine.JoinAsync($"-node=s1 {await CreateAsync(ServerFlags)}"));
        Refused("the token is empty", await _machine.JoinAsync("-", input: "\n"));

        string folded = "\uFEFF" + string.Join("\r\n  ", token.Chunk(76).Select(static line => new string(line)));
        Succeeded(await _machine.JoinAsync("-", input: folded));
    }

    /// <summary>Each run is made to fail at a later step, and leaves the files that a kill at that step would leave.</summary>
    [Fact]
    public async Task A_join_that_is_interrupted_at_each_step_is_finished_by_its_repetition()
    {
        string text = await CreateAsync(ServerFlags);
        JoinToken token = JoinToken.TryParse(text, out _)!;
        EnrolledPaths paths = _machine.Machine.Paths;

        // The secret is saved, the request is sent, and its reply is lost.
        string attempt = _machine.Machine.KeepAttemptSecret();
        var request = JoinProtocol.RequestOf(token, "m1", attempt, string.Empty);
        string agentToken = (await JoinProtocol.AskAsync(token.Addresses[0], token, request, DateTimeOffset.UtcNow, default)).AgentToken;

        // A folder stands where the next file belongs.
        string keyring = _machine.Machine.Data.PathOf("serf/local.keyring");
        foreach (string file in new[] { keyring, paths.CaCertificates, paths.CaKey, paths.Config })
        {
            Directory.CreateDirectory(file);
            Assert.Equal(1, (await _machine.JoinAsync(text)).ExitCode);
            Directory.Delete(file);
        }

        Assert.True(IsChanged(await _machine.JoinAsync($"-format=json {text}")));
        await File.WriteAllTextAsync(paths.AttemptSecret, attempt);
        Assert.True(IsChanged(await _machine.JoinAsync($"-format=json {text}")));
        Assert.False(IsChanged(await _machine.JoinAsync($"-format=json {text}")));

        Assert.Equal((agentToken, false), (_machine.Machine.Earlier!.AgentToken, File.Exists(paths.AttemptSecret)));
        await _machine.StartAsync();
    }

    [Fact]
    public async Task A_machine_that_joins_during_a_gossip_rotation_follows_it_to_its_end()
    {
        await _server.ReadAsync($"keyring -install={NewGossipKey}", Root);

        Succeeded(await _machine.JoinAsync(await CreateAsync()));
        await _machine.StartAsync();

        await _server.ReadAsync($"keyring -use={NewGossipKey}", Root);
        await _server.ReadAsync($"keyring -remove={_server.Secrets.GossipKey}", Root);
        Assert.Contains($"{NewGossipKey} [2/2]", await _server.ReadAsync("keyring -list", Root), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_machine_that_has_missed_a_gossip_rotation_joins_again_under_its_name()
    {
        Succeeded(await _machine.JoinAsync(await CreateAsync()));
        Enrolment before = _machine.Machine.Earlier!;
        foreach (string step in new[] { $"-install={NewGossipKey}", $"-use={NewGossipKey}", $"-remove={_server.Secrets.GossipKey}" })
        {
            await _server.ReadAsync($"keyring {step}", Root);
        }

        Assert.True(IsChanged(await _machine.JoinAsync($"-again -format=json {await CreateAsync()}")));
        await _machine.StartAsync();

        Enrolment after = _machine.Machine.Earlier!;
        Assert.Equal((NewGossipKey, before.AgentToken, before.RecoveryToken), (after.GossipKeys[0], after.AgentToken, after.RecoveryToken));
    }

    [Fact]
    public async Task Joining_again_can_be_repeated_with_its_spent_token_until_the_agent_has_restarted()
    {
        Succeeded(await _machine.JoinAsync(await CreateAsync()));
        string again = $"-again -format=json {await CreateAsync()}";
        string attempt = _machine.Machine.KeepAttemptSecret();
        _machine.Machine.Write(_machine.Machine.Earlier!);
        Assert.Equal(attempt, _machine.Machine.KeepAttemptSecret());
        Succeeded(await _machine.JoinAsync(again));

        // This is what a kill just before the restart leaves.
        await File.WriteAllTextAsync(_machine.Machine.Paths.AttemptSecret, attempt);

        Assert.True(IsChanged(await _machine.JoinAsync(again)));
        Refused("has been used already", await _machine.JoinAsync(again));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    public async Task A_server_joins_with_a_clock_that_is_an_hour_wrong(int hoursBehind)
    {
        string token = await CreateAsync(ServerFlags);

        Assert.True(IsChanged(await _machine.JoinAsync($"-format=json {token}", clock: new EarlierTime(TimeSpan.FromHours(hoursBehind)))));
    }

    [Fact]
    public async Task A_name_that_a_token_may_have_is_one_that_a_machine_may_have()
    {
        await using var machine = new TestMachine("Web.1");

        Succeeded(await machine.JoinAsync(await CreateAsync("-prefix=Web.")));
        await machine.StartAsync();

        Assert.Contains("Web.1", await _server.ReadAsync("catalog nodes", Root), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Replacing_and_removing_name_the_tokens_that_stay_valid()
    {
        string token = await CreateAsync("-uses=2");
        Succeeded(await _machine.JoinAsync(token));

        RunResult first = Succeeded(await _server.RunAsync("cluster token create -replace=s1", Root));
        RunResult joined = Succeeded(await _server.RunAsync("cluster token create -replace=m1", Root));
        RunResult removed = Succeeded(await _server.RunAsync("cluster remove m1", Root));

        Assert.Contains("consul acl token delete", first.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("consul acl token delete", joined.Error, StringComparison.Ordinal);
        Assert.Contains($"consul cluster token delete {JoinToken.TryParse(token, out _)!.Id}", removed.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task After_a_rebuild_join_tokens_are_gone_and_the_former_first_server_joins_with_a_new_one()
    {
        await using var successor = new TestMachine("s2");
        string snapshot = Path.Combine(_server.Folder, "backup.snap");
        Succeeded(await _machine.JoinAsync(await CreateAsync("-uses=2")));
        await _server.ReadAsync($"snapshot save {snapshot}", Root);
        await _server.StopAsync();
        Directory.Delete(_server.DataDirectory, recursive: true);
        Succeeded(await successor.InitAsync($"-secrets={_server.SecretsFile} -restore={snapshot}"));
        await successor.StartAsync();
        Assert.Empty(JsonNode.Parse(await successor.ReadAsync("cluster token list -format=json", Root))!.AsArray());
        await successor.ReadAsync("acl token read -self", _machine.Machine.Earlier!.AgentToken);

        Succeeded(await _server.JoinAsync("-", input: await successor.ReadAsync($"cluster token create {ServerFlags}", Root)));
        await _server.StartAsync();

        await Eventually.TrueAsync(
            "s1 is a peer", async () => (await successor.ReadAsync("operator raft list-peers", Root)).Contains("s1"));
    }

    private static bool IsChanged(RunResult result) => (bool)JsonNode.Parse(Succeeded(result).Output)!["Changed"]!;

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

    private async Task<string> CreateAsync(string flags = "") =>
        (string)JsonNode.Parse(await _server.ReadAsync($"cluster token create -format=json {flags}".TrimEnd(), Root))!["Token"]!;
}
