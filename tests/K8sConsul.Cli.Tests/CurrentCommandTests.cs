using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using K8sConsul.Cli.Commands.Snapshots;
using K8sConsul.Cli.Tests.Transcripts;
using K8sConsul.Contracts.GoJson;
using K8sConsul.MessagePack;

namespace K8sConsul.Cli.Tests;

/// <summary>Commands, flags and settings of releases after 1.8.7, of which there are no transcripts.</summary>
public sealed class CurrentCommandTests(CurrentCommandTests.Server server) : IClassFixture<CurrentCommandTests.Server>
{
    private static readonly string _consulSnapshot = Path.Combine(AppContext.BaseDirectory, "Testdata", "consul-1.8.7.snap");

    [Fact]
    public async Task The_version_names_the_API_level_first()
    {
        Assert.Matches(@"\AConsul v1\.22\.0\nK8sConsul 2\.5\.0\n", await OutputAsync("version"));
        Assert.Matches(@"build=1\.22\.0:", await OutputAsync("members", "-detailed"));
        Assert.Matches(@"consul-version=1\.22\.0", await OutputAsync("catalog", "nodes", "-detailed"));
    }

    [Fact]
    public async Task Members_and_watches_are_filtered()
    {
        Assert.Matches("n1", await OutputAsync("members", "-filter=Tags.role == consul and Status == 1"));
        Assert.Equal(2, (await RunAsync("members", "-filter=Name != n1")).ExitCode);
        Assert.Matches("n1", await OutputAsync("watch", "-type=nodes", "-filter=Node == n1"));
        Assert.Equal("[]\n", await OutputAsync("watch", "-type=checks", "-filter=Node != n1"));
    }

    [Fact]
    public async Task A_watch_shows_the_ports_and_locality_of_a_service()
    {
        byte[] instances = """[{"Service":{"Ports":[{"Name":"admin","Port":9}],"Locality":{"Region":"eu"}}}]"""u8.ToArray();
        await using var agent = new HttpPeer(request => Task.FromResult(
            new PeerAnswer(200, [new("X-Consul-Index", "1")], request.Target == "/v1/agent/self" ? "{}"u8.ToArray() : instances)));
        Assert.Matches("(?s)\"admin\".*\"eu\"", await OutputAsync("watch", "-type=service", "-service=web", "-http-addr=" + agent.Address));
    }

    [Theory]
    [InlineData("members -filter=Nope==1", "Nope")]
    [InlineData("watch -type=key -key=a -filter=x", "Invalid parameters: [filter]")]
    [InlineData("force-leave -wan n1", "No node found with name 'n1'")]
    [InlineData("operator raft transfer-leader", "cannot find peer")]
    [InlineData("snapshot save -append-filename=date x", "Invalid -append-filename")]
    [InlineData("snapshot inspect -format=yaml x", "Unknown format: yaml")]
    [InlineData("""kv import -prefix=a [{"key":"../b","value":""}]""", "\"..\" segment")]
    [InlineData("troubleshoot ports -ports=65536", "Invalid port")]
    [InlineData("tls ca create -cluster-id=a/b", "Invalid -cluster-id")]
    public async Task Bad_input_is_refused_with_its_cause(string line, string cause)
    {
        RunResult result = await RunAsync(line.Split(' '));
        Assert.Contains(cause, result.Error, StringComparison.Ordinal);
        Assert.Equal(1, result.ExitCode);
    }

    [Theory]
    [InlineData("namespace")]
    [InlineData("partition")]
    public async Task An_export_with_another_tenant_imports_nothing(string field)
    {
        string data =
            $$"""[{"key":"{{field}}/a","value":"","{{field}}":"default"},{"key":"{{field}}/b","value":"","{{field}}":"team-a"}]""";

        RunResult result = await RunAsync("kv", "import", data);

        Assert.Equal(1, result.ExitCode);
        Assert.Contains($"entry 2 is in the {field} \"team-a\"", result.Error, StringComparison.Ordinal);
        Assert.Contains("No key exists", (await RunAsync("kv", "get", $"{field}/a")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Imported_keys_show_in_the_statistics_and_records_of_a_snapshot()
    {
        // Longer than the archive's read buffer.
        string value = Convert.ToBase64String(new byte[200_000]);
        string data = $$"""[{"key":"a/1","flags":18446744073709551615,"value":"{{value}}"},{"key":"a/","value":""},{"key":"b","value":""}]""";
        Assert.Equal("Imported: app/a/1\nImported: app/a/\nImported: app/b\n", await OutputAsync("kv", "import", "-prefix=app/", data));
        await OutputAsync("snapshot", "save", "-append-filename=status,dc,node,version", server.PathOf("s.snap"));
        string file = server.PathOf("s-1.22.0-dc1-n1-leader.snap");

        JsonNode statistics = JsonNode.Parse(await OutputAsync("snapshot", "inspect", "-format=json", "-kvdetails", file))!;
        Assert.Equal(["app/a 2", "app/b 1"], statistics["StatsKV"]!.AsArray().Select(row => $"{row!["Name"]} {row["Count"]}"));
        Assert.Matches(
            @"(?s) KVS +3 +195\.\dKB\n.* Key Name[^\n]*\n[ -]+\n app +1 +\d+B\n",
            await OutputAsync("snapshot", "inspect", "-kvdepth=1", "-kvfilter=app/b", file));

        JsonNode entry = (await DecodeAsync(file))["KVS"].Single(record => $"{record["Key"]}" == "app/a/1");
        Assert.Equal((ulong.MaxValue, value), ((ulong)entry["Flags"]!, $"{entry["Value"]}"));
    }

    [Fact]
    public async Task A_snapshot_of_Consul_is_decoded_with_the_records_that_a_restore_skips()
    {
        ILookup<string, JsonNode> records = await DecodeAsync(_consulSnapshot);
        Assert.Single(records["SnapshotHeader"]);
        Assert.Matches(@"^20\d\d-.*Z$", $"{Assert.Single(records["FederationState"])["State"]!["UpdatedAt"]}");
    }

    [Fact]
    public void A_damaged_record_is_decoded_to_JSON_or_refused()
    {
        var random = new Random(1);
        using FileStream file = File.OpenRead(_consulSnapshot);
        Assert.NotNull(SnapshotRecords.TryRead(file, Mutate, out _));

        void Mutate(State.Commands.CommandType type, ReadOnlySpan<byte> body)
        {
            for (int round = 0; round < 50; round++)
            {
                byte[] damaged = body.ToArray();
                damaged[random.Next(damaged.Length)] = (byte)random.Next(256);
                using var text = new PooledBuffer();
                Exception? failure = Record.Exception(() =>
                {
                    SnapshotJson.WriteRecord(new GoJsonWriter(text, pretty: false), type, damaged);
                    _ = JsonNode.Parse(text.Span);
                });
                Assert.True(failure is null or MsgPackFormatException, $"{Convert.ToHexString(damaged)}: {failure}");
            }
        }
    }

    [Fact]
    public async Task Peers_show_how_far_they_trail_the_leader()
    {
        byte[] peers = """{"Servers":[{"Leader":true,"LastIndex":9},{"LastIndex":8},{"LastIndex":10},{"LastIndex":0}]}"""u8.ToArray();
        await using var agent = new HttpPeer(_ => Task.FromResult(new PeerAnswer(200, [], peers)));
        Assert.Matches(
            "Trails Leader By\n.* 9 +-\n.* 8 +1 commit\n.* 10 +0 commits\n.* unknown +unknown\n",
            await OutputAsync("operator", "raft", "list-peers", "-http-addr=" + agent.Address));
    }

    [Fact]
    public async Task Ports_are_reported_as_open_or_closed()
    {
        using var bound = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        bound.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        (int open, int closed) = (server.HttpPort, ((IPEndPoint)bound.LocalEndPoint!).Port);
        Assert.Matches(
            $"^TCP: Port {open} on 127.0.0.1 is open.\nTCP: Port {closed} on 127.0.0.1 is closed",
            await OutputAsync("troubleshoot", "ports", $"-ports={open},{closed}"));
    }

    /// <summary>The command writes to the working directory, so it needs a process.</summary>
    [Fact]
    [CiTier]
    public async Task A_CA_gets_the_given_name_and_cluster_ID()
    {
        using var shell = new Shell(Runs.OurProgram);
        await shell.RunAsync("consul tls ca create -common-name=Team_CA -cluster-id=abc");
        using X509Certificate2 ca = X509CertificateLoader.LoadCertificateFromFile(Path.Combine(shell.Directory, "consul-agent-ca.pem"));
        Assert.Equal("Team_CA", ca.GetNameInfo(X509NameType.SimpleName, forIssuer: false));
        Assert.Equal("spiffe://abc.consul", ca.GetNameInfo(X509NameType.UrlName, forIssuer: false));
    }

    [Fact]
    public async Task A_debug_capture_has_the_log_files_of_the_period()
    {
        await File.WriteAllTextAsync(server.PathOf("agent-1.log"), "old");
        File.SetLastWriteTimeUtc(server.PathOf("agent-1.log"), DateTime.UtcNow.AddHours(-2));
        await OutputAsync("debug", "-since=1h", "-capture=agent", "-archive=false", "-output=" + server.PathOf("debug"));
        Assert.Matches("Started HTTP server", await File.ReadAllTextAsync(Assert.Single(Directory.GetFiles(server.PathOf("debug/logs")))));
    }

    [Theory]
    [InlineData("/v1/kv/a%20b?stale&token=s3cret", "/v1/kv/a%20b?stale&token=<hidden>")]
    [InlineData("/v1/acl/info/s3cret", "/v1/acl/info/<hidden>")]
    public async Task Requests_are_logged_without_tokens(string url, string logged)
    {
        (await server.Http.GetAsync(url)).Dispose();
        await Eventually.TrueAsync(() => server.Log.Contains(logged, StringComparison.Ordinal), "the request is logged");
        Assert.DoesNotMatch("s3cret", server.Log);
    }

    [Fact]
    public async Task A_changed_file_is_reloaded_without_a_signal()
    {
        await File.WriteAllTextAsync(server.PathOf("web.hcl"), """service { name = "web" }""");
        await Eventually.TrueAsync("the service is registered", async () =>
            (await server.Http.GetStringAsync("/v1/agent/services")).Contains("web", StringComparison.Ordinal));
    }

    private async Task<ILookup<string, JsonNode>> DecodeAsync(string file) => (await OutputAsync("snapshot", "decode", file))
        .TrimEnd().Split('\n').Select(line => JsonNode.Parse(line)!).ToLookup(record => $"{record["Type"]}", record => record["Data"]!);

    private async Task<string> OutputAsync(params string[] arguments)
    {
        RunResult result = await RunAsync(arguments);
        Assert.Equal(("", 0), (result.Error, result.ExitCode));
        return result.Output;
    }

    private async Task<RunResult> RunAsync(params string[] arguments)
    {
        using var output = new MemoryStream();
        using var error = new MemoryStream();
        string address = server.Address;
        var terminal = new Terminal(output, error, () => Stream.Null, name => name == "CONSUL_HTTP_ADDR" ? address : null, PatientTime.Instance);
        int code = await Task.Factory.StartNew(
            () => CommandLine.Run(arguments, terminal), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return new RunResult(Encoding.UTF8.GetString(output.ToArray()), Encoding.UTF8.GetString(error.ToArray()), code);
    }

    public sealed class Server : DevAgentFixture
    {
        public override async ValueTask InitializeAsync()
        {
            await StartAsync("-auto-reload-config", "-config-dir=" + Folder, "-log-file=" + PathOf("agent.log"));
            await Eventually.TrueAsync("the node is synced", async () =>
                (await Http.GetStringAsync("/v1/health/service/consul")).Contains("consul-version", StringComparison.Ordinal));
        }
    }
}
