using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using K8sConsul.Agent.Tls;
using K8sConsul.Cli.Commands.Cluster;
using K8sConsul.Cli.Tests.Transcripts;
using K8sConsul.Server.Joining;

namespace K8sConsul.Cli.Tests.Enrolling;

/// <summary>What a join needs when the servers' addresses and their CA can change, as they do on Kubernetes.</summary>
public sealed class JoinAddressTests : IAsyncDisposable
{
    private readonly TestMachine _server = new("s1");
    private readonly TestMachine _machine = new("m1");

    public async ValueTask DisposeAsync()
    {
        await _machine.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task The_token_and_the_machine_get_the_join_address()
    {
        await StartServerAsync("join_address = \"localhost\"");
        string token = await CreateTokenAsync();

        await JoinAsync(token);
        await _machine.StartAsync();

        Assert.Equal([$"localhost:{_server.Machine.Config.Ports.Server}"], JoinToken.TryParse(token, out _)!.Addresses);
        Assert.Equal([_server.GossipAddress.Replace("127.0.0.1", "localhost")], _machine.Machine.Earlier!.RetryJoin);
    }

    [Fact]
    public async Task A_machine_without_a_route_to_the_servers_is_not_configured_and_can_repeat_the_command()
    {
        // The server does not listen at the address that it advertises.
        await StartServerAsync("join_address = \"127.0.0.1\" advertise_addr = \"127.0.0.2\"");
        int port = _server.Machine.Config.Ports.Server;
        string token = await CreateTokenAsync();

        RunResult refused = await _machine.JoinAsync(token);

        Assert.Equal(1, refused.ExitCode);
        Assert.Matches($"reaches no server at its own address.*127.0.0.2:{port}", refused.Error);
        Assert.Null(_machine.Machine.Earlier);

        using var route = new TcpListener(IPAddress.Parse("127.0.0.2"), port);
        route.Start();
        await JoinAsync(token);
        Assert.NotNull(_machine.Machine.Earlier);
    }

    [Fact]
    public async Task A_joined_machine_takes_over_a_CA_knows_a_token_that_has_only_that_CA_and_forgets_it_when_it_joins_again()
    {
        await StartServerAsync(string.Empty);
        string token = await CreateTokenAsync();
        await JoinAsync(token);
        string added = ClusterSecrets.Create("dc1", "consul", DateTimeOffset.UtcNow).CaCertificate;
        await File.AppendAllTextAsync(_server.Machine.Paths.CaCertificates, added);
        await _server.ReadAsync("reload", _server.Secrets.ManagementToken);

        await _machine.StartAsync();
        string followed = _machine.Machine.Data.PathOf(FollowedCas.FileName);
        await Eventually.TrueAsync(() => File.Exists(followed), "the agent has stored the servers' CAs");
        await _machine.StopAsync();

        byte[] authority = new Contracts.Client.PemText(added).Sections[0].Decode();
        JoinToken later = JoinToken.TryParse(token, out _)! with { Authorities = [authority] };
        Assert.Contains("nothing has changed", await JoinAsync(later.Encode()), StringComparison.Ordinal);
        await JoinAsync($"-again {await CreateTokenAsync()}");
        Assert.False(File.Exists(followed));
    }

    [Theory]
    [InlineData("join.example.org", true)]
    [InlineData("192.0.2.1", true)]
    [InlineData("2001:db8::1", true)]
    [InlineData("join.example.org:8300", false)]
    [InlineData("192.0.2.1:8300", false)]
    [InlineData("[2001:db8::1]", false)]
    [InlineData("provider=aws", false)]
    public void The_setting_is_a_host_without_a_port(string host, bool isValid)
    {
        File.WriteAllText(Path.Combine(_server.ConfigFolder, "own.hcl"), $"join_address = \"{host}\"");

        Exception? refusal = Record.Exception(() => _server.Machine);

        Assert.Equal(isValid, refusal is null);
        Assert.Equal(!isValid, refusal?.Message.Contains("join_address: ", StringComparison.Ordinal) == true);
    }

    private async Task StartServerAsync(string settings)
    {
        await File.WriteAllTextAsync(Path.Combine(_server.ConfigFolder, "own.hcl"), settings);
        RunResult created = await _server.InitAsync();
        Assert.True(created.ExitCode == 0, created.Error);
        await _server.StartAsync();
    }

    private async Task<string> CreateTokenAsync() =>
        (string)JsonNode.Parse(await _server.ReadAsync("cluster token create -format=json", _server.Secrets.ManagementToken))!["Token"]!;

    private async Task<string> JoinAsync(string arguments)
    {
        RunResult joined = await _machine.JoinAsync(arguments);
        Assert.True(joined.ExitCode == 0, joined.Error);
        return joined.Output;
    }
}
