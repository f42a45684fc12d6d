namespace K8sConsul.EndToEnd.Tests.Cloud;

/// <summary>
/// A network namespace with only loopback, in which <c>tests/testbed/aws-mock.py</c> runs. Every program that a test starts runs there,
/// so that none can reach AWS or the machine's own metadata service.
/// </summary>
internal sealed class MockedAws : IAsyncDisposable
{
    private readonly Shell _shell = new(AgentProcess.Program);
    private readonly List<BackgroundProcess> _agents = [];
    private readonly BackgroundProcess _mock;

    /// <param name="instances">The address of each instance and the value of its tag <c>consul</c>, as <c>ADDRESS=VALUE</c>.</param>
    public MockedAws(IEnumerable<string> instances)
    {
        string moto = File.ResolveLinkTarget(Testbed.Program("moto_server"), returnFinalTarget: true)?.FullName
            ?? Testbed.Absent("moto is not the test bed's: run tests/testbed/get clients");
        string[] python = [Path.Combine(Path.GetDirectoryName(moto)!, "python"), Checkout.File("tests/testbed/aws-mock.py")];
        _mock = new BackgroundProcess("unshare", ["--net", "sh", "-c", "ip link set lo up && exec \"$@\"", "-", .. python, .. instances]);
    }

    public string Folder => _shell.Directory;

    public string Logs => string.Concat(_agents.Append(_mock).Select(static process => process.Log));

    public string MockLog => _mock.Log;

    /// <summary>Its environment has nothing of the caller's credentials or proxies.</summary>
    private string[] Inside =>
    [
        "nsenter", $"--net=/proc/{_mock.Id}/ns/net", "env", "-i", "PATH=" + Testbed.SearchPath, "HOME=" + Folder,
        "DOTNET_ROOT=" + Environment.GetEnvironmentVariable("DOTNET_ROOT"),
        "AWS_ENDPOINT_URL=http://127.0.0.1:5000", "AWS_EC2_METADATA_SERVICE_ENDPOINT=http://127.0.0.1:5001",
    ];

    public async Task WaitUntilReadyAsync()
    {
        await _mock.WaitUntilAsync("the mock listens", () => Task.FromResult(_mock.Log.Contains("ready\n", StringComparison.Ordinal)));
        Assert.Equal(new ShellResult(0, string.Empty, string.Empty), await RunAsync("ip route"));
    }

    public void StartAgent(string address, params string[] arguments)
    {
        string name = "node-" + address.Replace('.', '-');
        string[] command =
        [
            .. Inside, AgentProcess.Program, "agent", "-node=" + name, "-bind=" + address, "-client=" + address,
            "-data-dir=" + Path.Combine(Folder, name), "-retry-interval=1s", .. arguments,
        ];
        _agents.Add(new BackgroundProcess(command[0], command[1..]));
    }

    /// <summary>Runs a command line in the namespace, with <paramref name="agent"/> as the address of <c>consul</c>.</summary>
    public Task<ShellResult> RunAsync(string command, string agent = "127.0.0.1") => _shell.RunAsync(
        $"exec nsenter --net=/proc/{_mock.Id}/ns/net sh -c \"$COMMAND\"",
        ("COMMAND", command),
        ("CONSUL_HTTP_ADDR", agent + ":8500"),
        ("no_proxy", "*"));

    public Task PrintsAsync(string agent, string command, string expected) => Eventually.TrueAsync(
        $"`{command}` prints {expected}", async () => (await RunAsync(command, agent)).Output.Trim() == expected, () => Logs);

    public async ValueTask DisposeAsync()
    {
        foreach (BackgroundProcess process in _agents.Append(_mock))
        {
            await process.DisposeAsync();
        }

        _shell.Dispose();
    }
}
