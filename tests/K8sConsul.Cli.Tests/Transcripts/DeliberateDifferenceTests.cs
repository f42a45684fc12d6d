using System.Net.Sockets;
using System.Text;

namespace K8sConsul.Cli.Tests.Transcripts;

/// <summary>Where the program of 1.8.7 is wrong and ours is not. Every other difference is a mistake of ours.</summary>
public sealed class DeliberateDifferenceTests
{
    /// <summary>The real one prints the same, stores an empty value all the same, and ends with 0.</summary>
    [Theory]
    [InlineData("!!!", 0)]
    [InlineData("aGVsbG8", 4)]
    [InlineData("aGV!bG8=", 3)]
    public async Task A_put_of_bad_base64_fails_and_stores_nothing(string data, int offset)
    {
        (RunResult result, List<PeerRequest> requests) = await RunAsync(new ProgramRun(["kv", "put", "-base64", "k", data]), "true");
        Assert.Equal(new RunResult(string.Empty, $"Error! Cannot base 64 decode data: illegal base64 data at input byte {offset}\n", 1), result);
        Assert.Empty(requests);
    }

    /// <summary>The real one forgets it, and registers the service with the agent's token.</summary>
    [Fact]
    public async Task A_service_s_own_token_is_sent()
    {
        (RunResult result, List<PeerRequest> requests) = await RunAsync(new ProgramRun(["services", "register", "{dir}/tok.json"]), "");
        Assert.Equal(0, result.ExitCode);
        Assert.Contains("\"Token\":\"abc\"", Encoding.UTF8.GetString(Assert.Single(requests).Body), StringComparison.Ordinal);
    }

    /// <summary>The real one takes the flag and does not send it.</summary>
    [Theory]
    [InlineData("nodes", "/v1/catalog/nodes?stale=")]
    [InlineData("services", "/v1/catalog/services?stale=")]
    public async Task A_listing_of_the_catalog_may_be_stale(string command, string target)
    {
        (_, List<PeerRequest> requests) = await RunAsync(new ProgramRun(["catalog", command, "-stale"]), command == "nodes" ? "[]" : "{}");
        Assert.Equal(target, Assert.Single(requests).Target);
    }

    /// <summary>The real one passes such a file over and ends with 0.</summary>
    [Theory]
    [InlineData("register")]
    [InlineData("deregister")]
    public async Task A_file_of_services_that_is_not_read_is_an_error(string command)
    {
        (RunResult result, List<PeerRequest> requests) = await RunAsync(new ProgramRun(["services", command, "{dir}/web.json", "{dir}/noext"]), "");
        Assert.Equal(new RunResult(string.Empty, "Error: {dir}/noext is not read: its name must end in .hcl or .json\n", 1), result);
        Assert.Empty(requests);
    }

    /// <summary>The real one says nothing.</summary>
    [Theory]
    [InlineData("register")]
    [InlineData("deregister")]
    public async Task A_file_without_a_service_is_told(string command)
    {
        (RunResult result, List<PeerRequest> requests) = await RunAsync(new ProgramRun(["services", command, "{dir}/empty.hcl"]), "");
        Assert.Equal(new RunResult(string.Empty, "Warning: no service is defined in {dir}/empty.hcl\n", 0), result);
        Assert.Empty(requests);
    }

    /// <summary>The real one registers them.</summary>
    [Theory]
    [InlineData("-port=65536", "65536")]
    [InlineData("-port=-1", "-1")]
    [InlineData("-port=99999999999", "2147483647")]
    [InlineData("-tagged-address=lan=10.0.0.1:70000", "70000")]
    public async Task A_port_that_does_not_exist_is_refused(string flag, string port)
    {
        (RunResult result, List<PeerRequest> requests) = await RunAsync(new ProgramRun(["services", "register", "-name=web", flag]), "");
        Assert.Equal(new RunResult(string.Empty, $"Error: Service \"web\" has port {port}: ports are 1 to 65535, or 0 for none\n", 1), result);
        Assert.Empty(requests);
    }

    /// <summary>The real one leaves that to the agent's log.</summary>
    [Theory]
    [InlineData("my_web", "invalid characters. Valid characters include all alpha-numerics and dashes.")]
    [InlineData("a123456789012345678901234567890123456789012345678901234567890123", "it being too long. Valid lengths are between 1 and 63 bytes.")]
    public async Task A_service_that_DNS_does_not_find_is_registered_with_a_warning(string name, string reason)
    {
        (RunResult result, List<PeerRequest> requests) = await RunAsync(new ProgramRun(["services", "register", "-name", name]), "");
        Assert.Equal(new RunResult($"Registered service: {name}\n", $"Warning: Service name \"{name}\" will not be discoverable via DNS due to {reason}\n", 0), result);
        Assert.Single(requests);
    }

    /// <summary>The real one knows neither a mark nor UTF-16.</summary>
    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    public async Task An_import_is_read_as_its_editor_saved_it(string encoding)
    {
        string file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, """[{"key":"é","flags":0,"value":"YQ=="}]""", Encoding.GetEncoding(encoding));
        (RunResult result, _) = await RunAsync(new ProgramRun(["kv", "import", "@" + file]), "true");
        File.Delete(file);
        Assert.Equal(new RunResult("Imported: é\n", string.Empty, 0), result);
    }

    /// <summary>The real one writes what it can make of them, and an empty value for a misspelt one.</summary>
    [Theory]
    [InlineData("""[{"key":"a","value":"YQ=="},{"key":"b","vlaue":"YQ=="}]""", "Cannot unmarshal data: entry 2 (key \"b\") has unknown fields: \"vlaue\", and no \"value\"\n")]
    [InlineData("""[{"key":"a","value":"YQ=="},{"key":"b","value":"plain text"}]""", "Error base 64 decoding value for key b: illegal base64 data at input byte 5\n")]
    public async Task A_bad_entry_keeps_the_whole_import_out_of_the_store(string data, string error)
    {
        (RunResult result, List<PeerRequest> requests) = await RunAsync(new ProgramRun(["kv", "import", data]), "true");
        Assert.Equal(new RunResult(string.Empty, error, 1), result);
        Assert.Empty(requests);
    }

    [Fact]
    public async Task Text_in_a_code_page_is_refused_where_it_begins()
    {
        string file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "[\n {\"key\":\"é\"}]", Encoding.Latin1);
        (RunResult result, List<PeerRequest> requests) = await RunAsync(new ProgramRun(["kv", "import", "@" + file]), "true");
        File.Delete(file);
        Assert.Equal("Cannot unmarshal data: line 2, column 10: byte 0xe9 is not UTF-8; save the file as UTF-8\n", result.Error);
        Assert.Empty(requests);
    }

    /// <summary>The real one says nothing of fields that it does not know. Those of the HTTP API and of later exports are no mistakes.</summary>
    [Theory]
    [InlineData("\"x\":1,\"flag\":2", "Warning: entry 1 (key \"a\") has unknown fields: \"x\", \"flag\"; they are not imported\n")]
    [InlineData("\"LockIndex\":0,\"CreateIndex\":1,\"ModifyIndex\":2,\"Session\":\"\",\"namespace\":\"default\",\"partition\":\"default\"", "")]
    public async Task Fields_that_an_import_does_not_know_are_told(string fields, string warning)
    {
        (RunResult result, _) = await RunAsync(new ProgramRun(["kv", "import", $$"""[{"key":"a","value":"YQ==",{{fields}}}]"""]), "true");
        Assert.Equal(new RunResult("Imported: a\n", warning, 0), result);
    }

    /// <summary>The real one crashes.</summary>
    [Fact]
    public async Task An_import_of_null_is_refused()
    {
        (RunResult result, _) = await RunAsync(new ProgramRun(["kv", "import", "[null]"]), "true");
        Assert.Equal("Cannot unmarshal data: json: cannot unmarshal null into Go value of type impexp.Entry\n", result.Error);
        Assert.Equal(1, result.ExitCode);
    }

    /// <summary>The real one takes the path for a part of the host's name.</summary>
    [Fact]
    public async Task An_address_may_have_a_path()
    {
        (RunResult result, List<PeerRequest> requests) = await RunAsync(new ProgramRun(["kv", "get", "k"]), "v", "/behind/a/proxy");
        Assert.Equal("v\n", result.Output);
        Assert.Equal("/behind/a/proxy/v1/kv/k?raw=", Assert.Single(requests).Target);
    }

    /// <summary>The real one leaves it to the umask, which lets everybody read it.</summary>
    [Fact]
    public async Task A_saved_snapshot_is_its_owner_s_only()
    {
        if (OperatingSystem.IsWindows())
        {
            Assert.Skip("Windows has no file modes");
            return;
        }

        byte[] archive = await File.ReadAllBytesAsync(Path.Combine(AppContext.BaseDirectory, "Testdata", "consul-1.8.7.snap"));
        using Workplace place = Workplace.Create();
        string file = Path.Combine(place.Folder, "saved.snap");
        await using var agent = new HttpPeer(_ => Task.FromResult(new PeerAnswer(200, [new("X-Consul-Index", "16")], archive)));
        RunResult result = await Runs.OursAsync(new ProgramRun(["snapshot", "save", file]), new Normaliser(), agent.Address);
        Assert.Equal(new RunResult("Saved and verified snapshot to index 16\n", string.Empty, 0), result);
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
        Assert.Equal(archive, await File.ReadAllBytesAsync(file));
    }

    /// <summary>The real one replaces it by a file, which /dev/null does not survive.</summary>
    [Fact]
    public async Task A_snapshot_is_not_saved_in_the_place_of_a_socket_or_device()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "other systems do not tell the kind of a file");
        using Workplace place = Workplace.Create();
        string path = Path.Combine(place.Folder, "socket");
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(path));
        RunResult result = await Runs.OursAsync(new ProgramRun(["snapshot", "save", path]), new Normaliser(), "127.0.0.1:1");
        Assert.Equal(new RunResult(string.Empty, $"Error saving snapshot: {path} is not a regular file\n", 1), result);
    }

    private static async Task<(RunResult Result, List<PeerRequest> Requests)> RunAsync(ProgramRun invocation, string answer, string pathPrefix = "")
    {
        using Workplace place = Workplace.Create();
        var words = new Normaliser();
        words.Add(place.Folder, "{dir}");
        List<PeerRequest> requests = [];
        await using var agent = new HttpPeer(request =>
        {
            requests.Add(request);
            return Task.FromResult(new PeerAnswer(200, [], Encoding.UTF8.GetBytes(answer)));
        });
        return (await Runs.OursAsync(invocation, words, agent.Address + pathPrefix), requests);
    }
}
