using K8sConsul.Cli.Commands.Proxy;
using K8sConsul.Contracts;
using K8sConsul.Contracts.Client;
using K8sConsul.Proxy;
using K8sConsul.Proxy.Control;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Cli.Commands.Nomad;

/// <summary>The program under the name <c>envoy</c>: our proxy, started with the arguments that Nomad has for Envoy.</summary>
internal sealed class EnvoyProgram(Terminal terminal) : Command(terminal)
{
    private const string AllocationDirectory = "NOMAD_ALLOC_DIR";
    private const string SocketInAllocation = "unix://alloc/";

    /// <summary>A shutdown has two such phases, and Nomad kills a task after 5 s.</summary>
    private static readonly TimeSpan _drainTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The variables with the folders of the task. Only its job puts files there.</summary>
    private static readonly string[] _taskDirectories = ["NOMAD_SECRETS_DIR", "NOMAD_TASK_DIR", AllocationDirectory];

    protected override string UsageText => """
        Usage: envoy -c FILE [-l LEVEL] [--concurrency THREADS] [-tls-dir DIRECTORY]

          This is the proxy of K8sConsul, which Nomad starts in Envoy's place. FILE is
          the output of "consul connect envoy -bootstrap". Other options have no effect.

          A file that a config entry names must be in one of the task's directories,
          or in a -tls-dir, which can be repeated.
        """;

    /// <exception cref="FormatException">The file cannot be used.</exception>
    public static ProxyOptions ReadOptions(string path, IEnumerable<string> tlsDirectories, Func<string, string?> environment)
    {
        string? allocationDirectory = environment(AllocationDirectory);
        var bootstrap = ProxyBootstrap.Read(path);
        ProxySource source = bootstrap.GatewayKind is { } kind
            ? new RegisteredGateway(kind, bootstrap.ProxyId!, name: string.Empty)
            : new RegisteredProxy(bootstrap.ProxyId!);
        IEnumerable<string> own = _taskDirectories.Select(environment).OfType<string>().Where(static directory => directory.Length > 0);
        ConsulClientOptions last = AgentOf(bootstrap, allocationDirectory);
        return new ProxyOptions(last, [source])
        {
            RereadAgent = () => last = TryReadAgent(path, allocationDirectory) ?? last,
            WaitsForRegistration = true,
            ExitsWhenCutOff = true,
            AdminAddress = bootstrap.AdminAddress is { } admin ? EndPoints.Bind(admin) : null,
            ReadyAddress = bootstrap.ReadyAddress is { } ready ? EndPoints.Bind(ready) : null,
            DrainTimeout = _drainTimeout,
            TlsDirectories = [.. own, .. tlsDirectories],
        };
    }

    public override int Run(IReadOnlyList<string> arguments) => Execute(arguments);

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        var envoy = EnvoyArguments.Parse(arguments);
        if (envoy.WantsHelp || envoy.WantsVersion)
        {
            Terminal.Print(envoy.WantsHelp ? UsageText : $"K8sConsul {ConsulVersion.Product} (not Envoy)");
            return ExitCode.Success;
        }

        foreach (string warning in envoy.Warnings)
        {
            Terminal.Error("==> " + warning);
        }

        if (envoy.ConfigPath is not { Length: > 0 } path)
        {
            return FailWithLines(UsageText);
        }

        var runner = new ProxyRunner(Terminal) { LogLevel = envoy.LogLevel };
        runner.Describe("Program", $"K8sConsul {ConsulVersion.Product}, in Envoy's place");
        string? error = runner.Run(_ => Task.FromResult(ReadOptions(path, envoy.TlsDirectories, Terminal.Environment)));
        return error is null ? ExitCode.Success : FailWithoutBlocking(error);
    }

    /// <returns>Null while the file is empty or absent, as it is whenever Nomad writes it anew.</returns>
    private static ConsulClientOptions? TryReadAgent(string path, string? allocationDirectory)
    {
        try
        {
            return AgentOf(ProxyBootstrap.Read(path), allocationDirectory);
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private static ConsulClientOptions AgentOf(ProxyBootstrap bootstrap, string? allocationDirectory) => new()
    {
        Address = Locate(bootstrap.AgentAddress!, allocationDirectory),
        Token = bootstrap.Token ?? string.Empty,
        UseTls = bootstrap.TlsServerName is not null,
        TlsServerName = bootstrap.TlsServerName ?? string.Empty,
        CaPem = bootstrap.CaCertificates ?? string.Empty,
        SkipTlsVerification = bootstrap.SkipsVerification,
    };

    /// <summary>The path of Nomad's socket is right only in a container whose working directory is its root.</summary>
    private static string Locate(string address, string? allocationDirectory) =>
        address.StartsWith(SocketInAllocation, StringComparison.Ordinal) && !string.IsNullOrEmpty(allocationDirectory)
            ? "unix://" + Path.Join(allocationDirectory, address[SocketInAllocation.Length..])
            : address;
}
