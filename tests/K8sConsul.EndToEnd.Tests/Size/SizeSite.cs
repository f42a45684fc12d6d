using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Size;

/// <summary>The programs and stand-ins of one scenario. ACLs deny by default, and every service may call every other.</summary>
internal sealed class SizeSite : IAsyncDisposable
{
    public const string ManagementToken = "7c0e5b1a-64d2-4f3b-9a85-2e1d7f60c4b9";

    /// <summary>The chart's limits.</summary>
    public const int ServerMebibytes = 512;
    public const int AgentMebibytes = 256;

    /// <summary>A bound for broken code. The programs and their stand-ins may share two cores.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    /// <summary>All simulated agents connect from one address.</summary>
    private const string Settings = $$"""
        -hcl=acl { enabled = true default_policy = "deny" tokens { master = "{{ManagementToken}}" agent = "{{ManagementToken}}" } }
        connect { enabled = true }
        default_intention_policy = "allow"
        limits { rpc_max_conns_per_client = 0 }
        telemetry { prometheus_retention_time = "1h" }
        """;

    private readonly string _directory = Directory.CreateTempSubdirectory("k8sconsul-size-").FullName;
    private readonly Stack<IAsyncDisposable> _parts = new();
    private readonly List<MemoryCgroup> _cgroups = [];
    private readonly List<LimitedProgram> _programs = [];

    public AgentProcess Server { get; private set; } = null!;

    public AgentProcess Agent { get; private set; } = null!;

    public string Logs => string.Join('\n', _programs.Select(static program => program.LogTail));

    public static string ServiceName(int number) => $"service-{number}";

    /// <summary>Runs an action for each number below <paramref name="count"/>, some at a time.</summary>
    public static Task ForEachAsync(int count, Func<int, Task> action, int workers = 16) => Parallel.ForAsync(
        0,
        count,
        new ParallelOptions { MaxDegreeOfParallelism = workers, CancellationToken = TestContext.Current.CancellationToken },
        async (number, cancellationToken) => await action(number).WaitAsync(Timeout, cancellationToken));

    /// <summary>Disposes a part with the site, before those that were added earlier.</summary>
    public T Own<T>(T part)
        where T : IAsyncDisposable
    {
        _parts.Push(part);
        return part;
    }

    public async Task<LimitedProgram> StartServerAsync(int limitMebibytes = ServerMebibytes)
    {
        (Server, LimitedProgram program) = StartConsul("server", limitMebibytes, variables: [], "-server", "-bootstrap");
        await Server.WaitUntilRegisteredAsync();
        await UntilAsync("the mesh has a CA", async () => (await TrustDomainAsync()).Length > 0);
        return program;
    }

    /// <param name="variables">Each as NAME=value.</param>
    public async Task<LimitedProgram> StartAgentAsync(params string[] variables)
    {
        (Agent, LimitedProgram program) = StartConsul("agent", AgentMebibytes, variables, "-retry-join=" + Server.LanAddress);
        await Agent.WaitUntilRegisteredAsync();
        return program;
    }

    /// <summary>Starts a further client agent, which is not measured and may exit.</summary>
    public async Task<AgentProcess> StartNeighbourAsync(string name, params string[] variables)
    {
        AgentProcess neighbour = StartProcess(name, ["env", .. variables], ["-retry-join=" + Server.LanAddress]);
        await neighbour.WaitUntilRegisteredAsync();
        return neighbour;
    }

    /// <summary>What the server has sent on the open connections to its RPC port.</summary>
    /// <remarks>Agents find that port by gossip, so it can have no relay. The count of acknowledged bytes lags by up to 40 ms.</remarks>
    public long CountServerBytes()
    {
        const string Field = "bytes_sent:";
        string[] arguments = ["-tinH", "src", Server.RpcAddress];
        var start = new ProcessStartInfo("ss", arguments) { RedirectStandardOutput = true, UseShellExecute = false };
        using Process ss = Process.Start(start)!;
        long bytes = ss.StandardOutput.ReadToEnd().Split()
            .Where(static word => word.StartsWith(Field, StringComparison.Ordinal))
            .Sum(static word => long.Parse(word.AsSpan(Field.Length), CultureInfo.InvariantCulture));
        Assert.InRange(bytes, 1, long.MaxValue);
        return bytes;
    }

    /// <summary>The views that did not fit at <see cref="Agent"/> or at its server.</summary>
    public async Task<double> CountRefusedViewsAsync() => (await Agent.Http.GetStringAsync("/v1/agent/metrics?format=prometheus"))
        .Split('\n')
        .Where(static line => line.Contains("memory_refused{share=\"subscriptions\"}", StringComparison.Ordinal))
        .Sum(static line => double.Parse(line.AsSpan(line.LastIndexOf(' ') + 1), CultureInfo.InvariantCulture));

    /// <param name="command">The program and its arguments.</param>
    /// <param name="consul">The address of its agent; null if it has none.</param>
    public LimitedProgram Start(string name, int limitMebibytes, string[] command, string? consul = null, string token = ManagementToken)
    {
        string[] launched = [.. LauncherOf(limitMebibytes), .. command];
        var start = new ProcessStartInfo(launched[0], launched[1..]);
        if (consul is not null)
        {
            start.Environment["CONSUL_HTTP_ADDR"] = consul;
            start.Environment["CONSUL_HTTP_TOKEN"] = token;
        }

        BackgroundProcess process = Own(new BackgroundProcess(start));
        _programs.Add(new LimitedProgram(name, limitMebibytes, () => process.HasExited ? null : process.Id, () => process.Log));
        return _programs[^1];
    }

    /// <summary>Polls a condition, and fails at once if a program has exited.</summary>
    public Task UntilAsync(string what, Func<Task<bool>> condition, Func<string>? explain = null) => Eventually.TrueAsync(
        what,
        () =>
        {
            _programs.ForEach(static program => program.AssertRuns());
            return condition();
        },
        explain,
        Timeout);

    /// <inheritdoc cref="UntilAsync(string, Func{Task{bool}}, Func{string})"/>
    public Task UntilAsync(string what, Func<bool> condition, Func<string>? explain = null) =>
        UntilAsync(what, () => Task.FromResult(condition()), explain);

    public async Task<string> TrustDomainAsync() =>
        (string?)(await Server.Http.GetFromJsonAsync<JsonNode>("/v1/agent/connect/ca/roots"))!["TrustDomain"] ?? "";

    /// <summary>Puts the sidecar of a pod on another node into the catalog, with a Kubernetes Service in front of it.</summary>
    /// <param name="copy">The number of the pod among those of its service.</param>
    /// <param name="port">At 127.0.0.1, for an instance that is called.</param>
    public Task RegisterPodAsync(int number, int copy = 0, int? port = null)
    {
        string service = ServiceName(number);
        string node = $"node-{number + copy}";
        string id = $"{service}-{copy}-sidecar-proxy";
        string address = port is null ? $"127.1.{(number + copy) / 250}.{((number + copy) % 250) + 1}" : "127.0.0.1";
        return Server.PutAsync("catalog/register", $$"""
            {"Node": "{{node}}", "Address": "127.1.255.1",
             "Service": {
               "Kind": "connect-proxy", "ID": "{{id}}", "Service": "{{service}}-sidecar-proxy",
               "Address": "{{address}}", "Port": {{port ?? 20000}},
               "TaggedAddresses": {"virtual:127.96.{{number / 250}}.{{(number % 250) + 1}}:80": {"Address": "{{address}}", "Port": 8080} },
               "Meta": {"k8s-node": "{{node}}", "k8s-namespace": "default", "k8s-workload": "{{service}}", "pod-name": "{{id}}"},
               "Proxy": {"DestinationServiceName": "{{service}}", "LocalServicePort": 8080, "Mode": "transparent"} },
             "Checks": [
               {"CheckID": "node", "Name": "Node", "Status": "passing", "Output": "Agent alive and reachable"},
               {"CheckID": "{{id}}", "Name": "Readiness", "ServiceID": "{{id}}", "Status": "passing", "Output": "The pod is ready"}]}
            """);
    }

    /// <summary>Removes the first instance of a service.</summary>
    public Task DeregisterPodAsync(int number) => Server.PutAsync(
        "catalog/deregister", $$"""{"Node": "node-{{number}}", "ServiceID": "{{ServiceName(number)}}-0-sidecar-proxy"}""");

    /// <summary>Registers a sidecar with <see cref="Agent"/>.</summary>
    /// <param name="settings">Further members of its <c>Proxy</c>, as JSON.</param>
    /// <returns>Its ID, and a token of its own.</returns>
    public async Task<(string Id, string Token)> RegisterSidecarAsync(string service, string settings)
    {
        string id = service + "-sidecar-proxy";
        string token = Guid.NewGuid().ToString();
        var identity = new { SecretID = token, ServiceIdentities = new[] { new { ServiceName = service } } };
        await Server.PutAsync("acl/token", JsonSerializer.Serialize(identity));
        await Agent.PutAsync("agent/service/register", $$"""
            {"Kind": "connect-proxy", "Name": "{{id}}", "Port": {{Ports.Take()}},
             "Proxy": {"DestinationServiceName": "{{service}}", "LocalServicePort": {{Agent.HttpPort}}, {{settings}} } }
            """);
        return (id, token);
    }

    public async ValueTask DisposeAsync()
    {
        while (_parts.TryPop(out IAsyncDisposable? part))
        {
            await part.DisposeAsync();
        }

        _cgroups.ForEach(static cgroup => cgroup.Dispose());
        Directory.Delete(_directory, recursive: true);
    }

    private (AgentProcess Agent, LimitedProgram Program) StartConsul(
        string name, int limitMebibytes, string[] variables, params string[] arguments)
    {
        AgentProcess agent = StartProcess(name, [.. LauncherOf(limitMebibytes), "env", .. variables], arguments);
        _programs.Add(new LimitedProgram(name, limitMebibytes, () => agent.IsRunning ? agent.ProcessId : null, () => agent.Log));
        return (agent, _programs[^1]);
    }

    private AgentProcess StartProcess(string name, string[] launcher, string[] arguments)
    {
        AgentProcess agent = Own(new AgentProcess(name, _directory, [Settings, .. arguments]) { Launcher = launcher });
        agent.Http.Timeout = Timeout;
        agent.Http.DefaultRequestHeaders.Add("X-Consul-Token", ManagementToken);
        agent.Start();
        return agent;
    }

    private string[] LauncherOf(int limitMebibytes)
    {
        _cgroups.Add(new MemoryCgroup(limitMebibytes * 1024L * 1024));
        return _cgroups[^1].Launcher;
    }
}
