using System.Net;
using System.Net.Sockets;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Loops;
using K8sConsul.Outcomes;
using K8sConsul.Registrator.Containers;
using K8sConsul.Registrator.Reconciliation;
using K8sConsul.Template;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Registrator.Commands;

/// <summary><c>consul-registrator [options] consul://…</c>: the services of this host's containers.</summary>
internal sealed partial class ContainerCommand(Surroundings surroundings)
{
    /// <summary>Where the original program expects the engine's socket to be mounted; elsewhere it is at the engine's own place.</summary>
    private const string MountedSocket = "/tmp/docker.sock";
    private const string UsualSocket = "/var/run/docker.sock";

    private static readonly TimeSpan HttpGetWithin = TimeSpan.FromSeconds(10);

    private ContainerOptions _options = new();
    private IPEndPoint? _listen;
    private string _deregister = "always";
    private int _ttl;
    private int _ttlRefresh;

    public async Task<int> RunAsync(IReadOnlyList<string> arguments, CancellationToken stop)
    {
        FlagTable flags = Flags();
        if (!flags.TryParse(arguments, out List<string> rest, out string error))
        {
            string usage = (error.Length > 0 ? error + "\n" : string.Empty) + Usage(flags);
            await surroundings.Error.WriteAsync(usage, CancellationToken.None).ConfigureAwait(false);
            return error.Length > 0 ? 2 : 0;
        }

        if (rest.Count != 1)
        {
            string reason = rest.Count == 0
                ? "Missing required argument for registry URI.\n\n"
                : $"Extra unparsed arguments:\n  {string.Join(' ', rest.Skip(1))}\nOptions should come before the registry URI argument.\n\n";
            await surroundings.Error.WriteAsync(reason + Usage(flags), CancellationToken.None).ConfigureAwait(false);
            return 2;
        }

        error = Refusal();
        if (error.Length == 0 && ConsulConnection.TryParse(rest[0], ConsulConnection.FromEnvironment(surroundings.Variable), out error) is { } connection
            && ConsulClient.TryCreate(connection, out error) is { } client)
        {
            using (client)
            {
                return await RunAsync(client, stop).ConfigureAwait(false);
            }
        }

        return await surroundings.FailAsync(error).ConfigureAwait(false);
    }

    private async Task<int> RunAsync(ConsulClient client, CancellationToken stop)
    {
        ILogger logger = surroundings.Log.CreateLogger("registrator");
        using var handler = new SocketsHttpHandler { SslOptions = TrustedAuthorities.SystemRoots.ClientOptions() };
        handler.ConnectCallback = Dialer.ConnectHttpAsync;
        handler.Proxy = new PasswordlessProxy(HttpClient.DefaultProxy);
        using var http = new HttpClient(handler) { Timeout = HttpGetWithin };
        try
        {
            var tags = new TagTemplate(_options.Tags, http);
            using var docker = new DockerApi(new Uri(EngineAddress()));
            var agent = new HttpAgent(client, surroundings.Time);
            if (!await PingAsync(agent, logger, stop).ConfigureAwait(false))
            {
                return 1;
            }

            LoopOwner loops = surroundings.Loops;
            string host = Dns.GetHostName();
            using var engine = new DockerEngine(docker, tags, surroundings.Time);
            var source = new DockerSource(engine, _options, host, limit => ResolveAsync(host, limit), surroundings.Time, logger);
            var reporter = new OutcomeReporter(new PartReport(ControllerKinds.Registrator), Report, loops, surroundings.Time, logger);
            var keeper = new ServiceReconciler(source, agent, surroundings.Time, logger) { Jobs = reporter.Jobs };
            await StatusServer
                .RunBesideAsync(_listen, Work, static () => null, () => keeper.Trouble, loops, surroundings.Time, logger, stop)
                .ConfigureAwait(false);
            return 0;

            Task Work(CancellationToken token) => reporter.RunBesideAsync(() => keeper.RunAsync(loops, token), token);

            Task Report(byte[] json, CancellationToken token) => agent.SendAsync(ControllerApi.ReportToAgent(json), token);
        }
        catch (TemplateException failure)
        {
            return await surroundings.FailAsync("-tags: " + failure.Message).ConfigureAwait(false);
        }
        catch (UriFormatException failure)
        {
            return await surroundings.FailAsync($"DOCKER_HOST {EngineAddress()}: {failure.Message}").ConfigureAwait(false);
        }
        catch (IOException failure)
        {
            return await surroundings.FailAsync("-listen: " + failure.Message).ConfigureAwait(false);
        }
    }

    /// <summary>As the original does: without an agent at the start the program ends, and whoever supervises it tries again.</summary>
    private async Task<bool> PingAsync(HttpAgent agent, ILogger logger, CancellationToken stop)
    {
        for (int attempt = 0; ; attempt++)
        {
            try
            {
                await agent.PingAsync(stop).ConfigureAwait(false);
                return true;
            }
            catch (ConsulException failure)
            {
                LogPing(logger, failure.Message);
                if (_options.RetryAttempts >= 0 && attempt >= _options.RetryAttempts)
                {
                    return false;
                }
            }

            await Task.Delay(_options.RetryInterval, surroundings.Time, stop).ConfigureAwait(false);
        }
    }

    private static async Task<string> ResolveAsync(string host, CancellationToken stop)
    {
        try
        {
            IPAddress[] addresses = await NameResolver.Shared.ResolveAsync(host, stop).ConfigureAwait(false);
            return (addresses.FirstOrDefault(address => address.AddressFamily == AddressFamily.InterNetwork) ?? addresses.FirstOrDefault())?.ToString()
                ?? string.Empty;
        }
        catch (SocketException)
        {
            return string.Empty;
        }
    }

    private string EngineAddress() =>
        surroundings.Variable("DOCKER_HOST") is { Length: > 0 } set ? set : "unix://" + (File.Exists(MountedSocket) ? MountedSocket : UsualSocket);

    private FlagTable Flags()
    {
        var flags = new FlagTable();
        flags.Bool("cleanup", "Also remove services that another registrator has left under this host's name", value => _options = _options with { Cleanup = value });
        flags.Text("deregister", "Deregister exited services \"always\" or \"on-success\"", _deregister, value => _deregister = value);
        flags.CheckedText("engine-id", "What tells this engine's services from another's (default: from the engine)", value =>
        {
            _options = _options with { EngineId = value };
            return ContainerOwnership.IsValidEngineId(value) ? string.Empty : "too long";
        });
        flags.Bool("explicit", "Only register containers which have SERVICE_NAME label set", value => _options = _options with { Explicit = value });
        flags.Bool("health", "Give each service a check that follows its container's HEALTHCHECK and state", value =>
            _options = _options with { Health = value });
        flags.Bool("internal", "Use internal ports instead of published ones", value => _options = _options with { Internal = value });
        flags.Text("ip", "IP for ports mapped to the host", string.Empty, value => _options = _options with { HostAddress = value });
        flags.CheckedText("listen", "Address for /metrics, /livez and /readyz, such as \":8504\"", value =>
            StatusServer.TryParse(value, out _listen) ? string.Empty : "no address:port");
        flags.Number("resync", "Seconds after which all containers are read again (0: 60)", 0, value =>
            _options = _options with { Resync = value > 0 ? TimeSpan.FromSeconds(value) : new ContainerOptions().Resync });
        flags.Number("retry-attempts", "Max retry attempts to establish a connection with the backend. Use -1 for infinite retries", 0, value =>
            _options = _options with { RetryAttempts = value });
        flags.Number("retry-interval", "Interval (in millisecond) between retry-attempts.", 2000, value =>
            _options = _options with { RetryInterval = TimeSpan.FromMilliseconds(value) });
        flags.Text("tags", "Append tags for all registered services", string.Empty, value => _options = _options with { Tags = value });
        flags.Number("ttl", "TTL for services; Consul has none, and it changes nothing", 0, value => _ttl = value);
        flags.Number("ttl-refresh", "Frequency with which service TTLs are refreshed; changes nothing", 0, value => _ttlRefresh = value);
        flags.Text("useIpFromLabel", "Use IP which is stored in a label assigned to the container", string.Empty, value => _options = _options with { AddressLabel = value });
        return flags;
    }

    /// <summary>Combinations that the original refuses, with its texts; empty when there is none.</summary>
    private string Refusal()
    {
        if (_deregister is not ("always" or "on-success"))
        {
            return "-deregister must be \"always\" or \"on-success\"";
        }

        if ((_ttl == 0 && _ttlRefresh > 0) || (_ttl > 0 && _ttlRefresh == 0))
        {
            return "-ttl and -ttl-refresh must be specified together or not at all";
        }

        if (_ttl > 0 && _ttl <= _ttlRefresh)
        {
            return "-ttl must be greater than -ttl-refresh";
        }

        _options = _options with { KeepFailed = _deregister == "on-success" };
        return _options.RetryInterval <= TimeSpan.Zero ? "-retry-interval must be greater than 0" : string.Empty;
    }

    private static string Usage(FlagTable flags) =>
        "Usage of consul-registrator:\n  consul-registrator [options] <registry URI>\n"
        + $"  consul-registrator pods [options]\n  consul-registrator sync [options]\n\n{flags}";

    [LoggerMessage(30, LogLevel.Warning, "the Consul agent does not answer: {Failure}")]
    private static partial void LogPing(ILogger logger, string failure);
}
