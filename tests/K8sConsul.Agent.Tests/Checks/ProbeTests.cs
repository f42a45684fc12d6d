using System.Net;
using System.Net.Sockets;
using K8sConsul.Agent.Checks;
using K8sConsul.Agent.Checks.Probes;
using K8sConsul.Outside;
using K8sConsul.State.Records;

namespace K8sConsul.Agent.Tests.Checks;

/// <summary>Each probe against targets of every kind. The texts were printed by Consul 1.8.7 (RealPeerCheckTests keeps them honest).</summary>
public sealed class ProbeTests
{
    private static readonly TimeSpan Half = TimeSpan.FromMilliseconds(500);

    [Theory]
    [InlineData("200", CheckStatus.Passing, "HTTP GET {url}: 200 OK Output: fine")]
    [InlineData("204", CheckStatus.Passing, "HTTP GET {url}: 204 No Content Output: ")]
    [InlineData("429", CheckStatus.Warning, "HTTP GET {url}: 429 Too Many Requests Output: slow down")]
    [InlineData("404", CheckStatus.Critical, "HTTP GET {url}: 404 Not Found Output: nope")]
    [InlineData("redirect", CheckStatus.Passing, "HTTP GET {url}: 200 OK Output: fine")]
    [InlineData("loop", CheckStatus.Critical, "Get \"/loop\": stopped after 10 redirects")]
    [InlineData("headers", CheckStatus.Passing, "HTTP GET {url}: 200 OK Output: fine")]
    [InlineData("noreason", CheckStatus.Passing, "HTTP GET {url}: 200 Output: ")]
    [InlineData("short", CheckStatus.Passing, "HTTP GET {url}: 200 OK Output: abc")]
    [InlineData("chunked", CheckStatus.Passing, "HTTP GET {url}: 200 OK Output: abcde")]
    [InlineData("gzip", CheckStatus.Passing, "HTTP GET {url}: 200 OK Output: zipped")]
    [InlineData("close", CheckStatus.Passing, "HTTP GET {url}: 200 OK Output: until the end")]
    public async Task An_HTTP_check_reads_the_answer_as_Consul_does(string path, string status, string output)
    {
        await using CheckTargets targets = await CheckTargets.StartAsync();
        using HttpProbe probe = new(ProbeTls.System, new ManualTime());
        string url = $"http://{targets.Http}/{path}";
        CheckResult result = await probe.RunAsync(new CheckDefinitionRecord { Http = url }, 4096, default).InTimeAsync();
        Assert.Equal(new CheckResult(status, output.Replace("{url}", url, StringComparison.Ordinal)), result);
    }

    [Fact]
    public async Task An_HTTP_check_that_shall_not_follow_redirects_is_critical_on_them()
    {
        await using CheckTargets targets = await CheckTargets.StartAsync();
        using HttpProbe probe = new(ProbeTls.System, TimeProvider.System);
        string url = $"http://{targets.Http}/redirect";
        CheckResult result = await probe.RunAsync(new CheckDefinitionRecord { Http = url, DisableRedirects = true }, 4096, default);
        Assert.Equal(CheckResult.Critical($"HTTP GET {url}: 302 Found Output: "), result);
    }

    [Theory]
    [InlineData("redirect", new[] { true, true })]
    [InlineData("elsewhere", new[] { true, false, false })]
    public async Task Only_a_relative_redirect_keeps_the_Host_header(string path, bool[] expected)
    {
        await using CheckTargets targets = await CheckTargets.StartAsync();
        using HttpProbe probe = new(ProbeTls.System, TimeProvider.System);
        var check = new CheckDefinitionRecord { Http = $"http://{targets.Http}/{path}", Header = [new("Host", ["shop.test"])] };
        await probe.RunAsync(check, 4096, default);
        Assert.Equal(expected, targets.Requests.Select(request => request.Contains("Host: shop.test", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_redirect_carries_credentials_only_to_the_same_host()
    {
        await using CheckTargets targets = await CheckTargets.StartAsync();
        using HttpProbe probe = new(ProbeTls.System, TimeProvider.System);
        KeyValuePair<string, IReadOnlyList<string>>[] header = [new("Authorization", ["Basic c2VjcmV0"]), new("Cookie", ["session=secret"]), new("X-Probe", ["1"])];
        foreach ((string path, bool[] expected) in new[] { ("redirect", new[] { true, true }), ("elsewhere", [true, false, false]) })
        {
            targets.Requests.Clear();
            CheckResult result = await probe.RunAsync(new CheckDefinitionRecord { Http = $"http://{targets.Http}/{path}", Header = header }, 4096, default);
            Assert.Equal(CheckStatus.Passing, result.Status);
            Assert.Equal(expected, targets.Requests.Select(static r => r.Contains("Authorization:", StringComparison.Ordinal)));
            Assert.Equal(expected, targets.Requests.Select(static r => r.Contains("Cookie:", StringComparison.Ordinal)));
            Assert.All(targets.Requests, static r => Assert.Contains("X-Probe: 1", r, StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData("http://127.0.0.1:8500/", null)]
    [InlineData("http://127.9.9.9/", null)]
    [InlineData("http://[::1]/", null)]
    [InlineData("http://localhost/", null)]
    [InlineData("http://10.1.2.3/", null)]
    [InlineData("http://10.99.0.1/", null)]
    [InlineData("http://11.1.2.3/", "http://proxy:3128/")]
    [InlineData("https://11.1.2.3/", "http://secure:3129/")]
    [InlineData("http://192.0.2.1:81/", null)]
    [InlineData("http://192.0.2.1/", "http://proxy:3128/")]
    [InlineData("http://www.Example.com/", null)]
    [InlineData("http://example.com/", null)]
    [InlineData("http://badexample.com/", "http://proxy:3128/")]
    [InlineData("http://a.svc/", null)]
    [InlineData("http://svc/", "http://proxy:3128/")]
    [InlineData("http://one.port/", "http://proxy:3128/")]
    [InlineData("http://one.port:81/", null)]
    public void HTTP_checks_obey_the_environment_s_proxy_as_Go_does(string url, string? proxy)
    {
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["http_proxy"] = "proxy:3128",
            ["HTTPS_PROXY"] = "http://secure:3129",
            ["no_proxy"] = "10.1.2.3/8, example.com,.svc,192.0.2.1:81,one.port:81",
        };
        Assert.Equal(proxy, new EnvironmentProxy(environment.GetValueOrDefault).GetProxy(new Uri(url))?.AbsoluteUri);
    }

    [Fact]
    public async Task Each_HTTP_check_makes_its_own_connection()
    {
        await using CheckTargets targets = await CheckTargets.StartAsync();
        using HttpProbe probe = new(ProbeTls.System, TimeProvider.System);
        for (int i = 0; i < 3; i++)
        {
            await probe.RunAsync(new CheckDefinitionRecord { Http = $"http://{targets.Http}/200" }, 4096, default);
        }

        Assert.All(targets.Requests, static r => Assert.Contains("Connection: close", r, StringComparison.Ordinal));
        Assert.Equal(3, targets.Requests.Count);
    }

    [Fact]
    public async Task TCP_checks_tell_success_refusal_and_time_out()
    {
        await using CheckTargets targets = await CheckTargets.StartAsync();
        TcpProbe probe = new(ProbeTls.System, TimeProvider.System);
        Assert.Equal(CheckResult.Passing($"TCP connect {targets.Silent}: Success"), await probe.RunAsync(new CheckDefinitionRecord { Tcp = targets.Silent }, 1, default));
        Assert.Equal(
            CheckResult.Critical($"dial tcp {targets.Refusing}: connect: connection refused"), await probe.RunAsync(new CheckDefinitionRecord { Tcp = targets.Refusing }, 1, default));
        using Socket full = FullBacklog();
        string address = full.LocalEndPoint!.ToString()!;
        Assert.Equal(CheckResult.Critical($"dial tcp {address}: i/o timeout"), await probe.RunAsync(new CheckDefinitionRecord { Tcp = address, Timeout = Half }, 1, default));
    }

    [Fact]
    public async Task UDP_checks_pass_unless_the_kernel_refuses()
    {
        using Socket silent = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        silent.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        var time = new ManualTime();
        UdpProbe probe = new(time);
        string address = silent.LocalEndPoint!.ToString()!;
        var check = new CheckDefinitionRecord { Udp = address, Timeout = Half };
        EndPoint from = new IPEndPoint(IPAddress.Any, 0);
        Task<CheckResult> unanswered = probe.RunAsync(check, 1, default);
        await silent.ReceiveFromAsync(new byte[100], SocketFlags.None, from).InTimeAsync();
        time.Advance(Half);
        Assert.Equal(CheckResult.Passing($"UDP connect {address}: Success"), await unanswered.InTimeAsync());
        Task<CheckResult> answered = probe.RunAsync(check, 1, default);
        SocketReceiveFromResult request = await silent.ReceiveFromAsync(new byte[100], SocketFlags.None, from);
        await silent.SendToAsync("pong"u8.ToArray(), request.RemoteEndPoint);
        Assert.Equal(CheckStatus.Passing, (await answered.WaitAsync(Eventually.Timeout)).Status);
        silent.Dispose();
        CheckResult refused = await probe.RunAsync(check, 1, default).InTimeAsync();
        Assert.Equal(CheckStatus.Critical, refused.Status);
        Assert.EndsWith($"->{address}: read: connection refused", refused.Output);
    }

    [Theory]
    [InlineData("", CheckStatus.Passing, "gRPC check {target}: success")]
    [InlineData("/down", CheckStatus.Critical, "gRPC application didn't report service healthy")]
    [InlineData("/nope", CheckStatus.Critical, "rpc error: code = NotFound desc = unknown service")]
    public async Task A_gRPC_check_asks_the_health_service(string service, string status, string output)
    {
        await using CheckTargets targets = await CheckTargets.StartAsync();
        CheckResult result = await new GrpcProbe(ProbeTls.System, TimeProvider.System).RunAsync(new CheckDefinitionRecord { Grpc = targets.Grpc + service }, 1, default);
        Assert.Equal(new CheckResult(status, output.Replace("{target}", targets.Grpc + service, StringComparison.Ordinal)), result);
    }

    [Fact]
    public async Task A_gRPC_check_that_cannot_ask_says_why_in_Consuls_words()
    {
        await using CheckTargets targets = await CheckTargets.StartAsync();
        Assert.Equal(
            $"rpc error: code = Unavailable desc = connection error: desc = \"transport: Error while dialing dial tcp {targets.Refusing}: connect: connection refused\"",
            await AskAsync(targets.Refusing));
        Assert.Equal("rpc error: code = Unavailable desc = connection closed", await AskAsync(targets.Closing));
        Assert.Equal("rpc error: code = Unavailable desc = connection closed", await AskAsync(targets.Garbage));
        Assert.Equal("rpc error: code = DeadlineExceeded desc = context deadline exceeded", await AskAsync(targets.Silent));
        Assert.StartsWith("rpc error: code = Unimplemented desc = ", await AskAsync(targets.GrpcWithoutHealth), StringComparison.Ordinal);
        Assert.Equal(
            "rpc error: code = Unavailable desc = connection error: desc = \"transport: authentication handshake failed: tls: first record does not look like a TLS handshake\"",
            await AskAsync(targets.Grpc, tls: true));

        async Task<string> AskAsync(string target, bool tls = false)
        {
            TimeSpan timeout = target == targets.Silent ? CheckCases.AfterFirstOutput : Eventually.Timeout;
            var check = new CheckDefinitionRecord { Grpc = target, GrpcUseTls = tls, Timeout = timeout };
            CheckResult result = await new GrpcProbe(ProbeTls.System, TimeProvider.System).RunAsync(check, 1, default);
            Assert.Equal(CheckStatus.Critical, result.Status);
            return result.Output;
        }
    }

    [Fact]
    public async Task An_HTTP2_ping_passes_where_HTTP2_is_spoken()
    {
        await using CheckTargets targets = await CheckTargets.StartAsync();
        H2PingProbe probe = new(ProbeTls.System, TimeProvider.System);
        Assert.Equal(CheckResult.Passing("HTTP2 ping was successful"), await Ping(targets.Grpc));
        Assert.Equal(CheckStatus.Critical, (await Ping(targets.Garbage)).Status);
        Assert.Equal(CheckStatus.Critical, (await Ping(targets.Closing)).Status);
        Assert.Equal(CheckResult.Critical($"Failed to dial to {targets.Refusing}: dial tcp {targets.Refusing}: connect: connection refused"), await Ping(targets.Refusing));

        Task<CheckResult> Ping(string target)
        {
            var check = new CheckDefinitionRecord { H2Ping = target, H2PingUseTls = false, Timeout = Eventually.Timeout };
            return probe.RunAsync(check, 1, default);
        }
    }

    [Theory]
    [InlineData("echo out; echo err >&2", CheckStatus.Passing, "out\nerr\n")]
    [InlineData("echo w; exit 1", CheckStatus.Warning, "w\n")]
    [InlineData("exit 2", CheckStatus.Critical, "")]
    [InlineData("kill -9 $$", CheckStatus.Critical, "")]
    [InlineData("printf abcdefghijkl", CheckStatus.Passing, "Captured 10 of 12 bytes\n...\ncdefghijkl")]
    [InlineData("(sleep 0.2; echo late) & echo now", CheckStatus.Passing, "now\nlate\n")]
    [InlineData("exec >&- 2>&-; sleep 0.2; exit 1", CheckStatus.Warning, "")]
    public async Task A_script_is_judged_by_its_exit_code(string script, string status, string output)
    {
        CheckResult result = await new ScriptProbe(TimeProvider.System).RunAsync(new CheckDefinitionRecord { ScriptArgs = ["/bin/sh", "-c", script] }, 10, default);
        Assert.Equal(new CheckResult(status, output), result);
    }

    [Fact]
    public async Task A_script_that_takes_too_long_is_killed_with_its_children()
    {
        string mark = $"987{Environment.ProcessId}.5";

        // No pipe holds so much, so the children start only after the probe has taken over the process and reads from it.
        string script = $"head -c 2000000 /dev/zero; echo started; sleep {mark} & sleep {mark}";
        var check = new CheckDefinitionRecord { ScriptArgs = ["/bin/sh", "-c", script], Timeout = Half };
        var time = new ManualTime();
        Task<CheckResult> running = new ScriptProbe(time).RunAsync(check, 8, default);
        await UntilAsync(
            "the script has started a child",
            () => time.Armed == 1 && CommandLines().Any(line => line.StartsWith("sleep\0" + mark, StringComparison.Ordinal)));
        time.Advance(Half);
        Assert.Equal(
            CheckResult.Critical("Timed out (500ms) running check\n\nCaptured 8 of 2000008 bytes\n...\nstarted\n"),
            await running.InTimeAsync());

        // Killed; the kernel may still be taking them down.
        await UntilAsync("the children of the script are gone", () => !IsRunning(mark));
    }

    private static bool IsRunning(string mark) => CommandLines().Any(line => line.Contains(mark, StringComparison.Ordinal));

    /// <summary>Other processes tell nobody that they began or ended, so they are looked at again and again.</summary>
    private static Task UntilAsync(string what, Func<bool> isTrue) => Eventually.TrueAsync(what, () => Task.FromResult(isTrue()));

    [Fact]
    public async Task A_child_that_left_the_group_does_not_hold_the_check_for_ever()
    {
        // The child keeps the output open for as long as the test's process runs.
        string script = $"setsid sh -c 'while kill -0 {Environment.ProcessId}; do sleep 1; done' & sleep 600";
        var check = new CheckDefinitionRecord { ScriptArgs = ["/bin/sh", "-c", script], Timeout = Half };
        CheckResult result = await new ScriptProbe(TimeProvider.System).RunAsync(check, 4096, default).InTimeAsync();
        Assert.Equal(CheckResult.Critical("Timed out (500ms) running check"), result);
    }

    [Fact]
    public async Task Stopping_a_script_kills_it()
    {
        using CancellationTokenSource stop = new();
        string mark = $"986{Environment.ProcessId}.5";
        Task<CheckResult> run = new ScriptProbe(TimeProvider.System).RunAsync(new CheckDefinitionRecord { ScriptArgs = ["/bin/sleep", mark] }, 4096, stop.Token);
        await UntilAsync("the script runs", () => IsRunning(mark));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => run.WaitAsync(Eventually.Timeout));
        await UntilAsync("the script is gone", () => !IsRunning(mark));
    }

    [Fact]
    [CiTier]
    public Task Waiting_scripts_hold_no_threads() => OwnProcess.RunWithSmallPoolAsync(Many_scripts_run_at_once);

    /// <summary>Each script opens a named pipe, creates a file, and reads the pipe until the test closes it.</summary>
    [Fact]
    public async Task Many_scripts_run_at_once()
    {
        const int Count = 60;
        DirectoryInfo folder = Directory.CreateTempSubdirectory("k8sconsul-scripts-");
        try
        {
            string pipe = Path.Combine(folder.FullName, "pipe");
            await using var mkfifo = new BackgroundProcess("mkfifo", [pipe]);
            Assert.Equal(0, await mkfifo.WaitForExitAsync());
            ScriptProbe probe = new(new ManualTime());
            var check = new CheckDefinitionRecord { ScriptArgs = ["/bin/sh", "-c", "exec <\"$0\"; : >\"$0.$$.started\"; exec cat", pipe] };
            Task<CheckResult>[] runs;
            using (File.OpenHandle(pipe, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite))
            {
                runs = [.. Enumerable.Range(0, Count).Select(_ => probe.RunAsync(check, 4096, default))];
                await Eventually.TrueAsync(() => folder.GetFiles("*.started").Length == Count, "all scripts wait");
            }

            Assert.All(await Task.WhenAll(runs).InTimeAsync(), static r => Assert.Equal(CheckResult.Passing(""), r));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static IEnumerable<string> CommandLines()
    {
        foreach (string directory in Directory.EnumerateDirectories("/proc").Where(static d => char.IsAsciiDigit(Path.GetFileName(d)[0])))
        {
            string line;
            try
            {
                line = File.ReadAllText(Path.Combine(directory, "cmdline"));
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // Gone meanwhile.
                continue;
            }

            yield return line;
        }
    }

    /// <summary>A listener that accepts nobody and whose queue is full, so that the kernel drops further SYNs.</summary>
    private static Socket FullBacklog()
    {
        Socket listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen(1);
        for (int i = 0; i < 20; i++)
        {
            Socket filler = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { Blocking = false };
            try
            {
                filler.Connect(listener.LocalEndPoint!);
            }
            catch (SocketException pending) when (pending.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
            {
                // The kernel goes on connecting, also while this process does not run.
            }

            if (!filler.Poll(TimeSpan.FromMilliseconds(300), SelectMode.SelectWrite))
            {
                filler.Dispose();
                return listener;
            }
        }

        Assert.Skip("this kernel does not drop connections to a full queue");
        return listener;
    }
}
