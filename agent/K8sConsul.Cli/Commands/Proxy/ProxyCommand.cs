using System.Text;
using K8sConsul.Addresses;
using K8sConsul.Cli.Commands.Agent;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Logging;
using K8sConsul.Mesh;
using K8sConsul.Posix;
using K8sConsul.Proxy;
using K8sConsul.Proxy.Control;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Cli.Commands.Proxy;

internal sealed class ProxyCommand : ClientCommand
{
    /// <summary><c>sun_path</c> in unix(7), without its final zero.</summary>
    private const int SocketPathBytesMax = 107;

    private readonly ListFlag<string> _sidecarFor;
    private readonly ListFlag<string> _proxyIds;
    private readonly Flag<string> _service;
    private readonly Flag<string> _serviceAddress;
    private readonly Flag<string> _listen;
    private readonly ListFlag<string> _upstreams;
    private readonly Flag<bool> _register;
    private readonly Flag<string> _registerId;
    private readonly Flag<string> _logLevel;
    private readonly Flag<bool> _logJson;
    private readonly Flag<string> _pprof;
    private readonly Flag<string> _configMap;
    private readonly Flag<string> _handover;
    private readonly PodFlags _pod;
    private readonly GatewayFlags _gateway;
    private readonly ProxyRunner _runner;

    public ProxyCommand(Terminal terminal)
        : base(terminal, ClientFlagSets.Server)
    {
        _sidecarFor = Flags.Strings("sidecar-for", "A service ID whose sidecar to run. Repeatable. CONNECT_SIDECAR_FOR sets it too.");
        _proxyIds = Flags.Strings("proxy-id", "The ID of a sidecar or gateway to run. Repeatable. CONNECT_PROXY_ID sets it too.");
        _service = Flags.String("service", "The service to act as, for a proxy without a registration. With -gateway, its name.");
        _serviceAddress = Flags.String("service-addr", "The address of the application. Needs -service and -listen.");
        _listen = Flags.String("listen", "The address for inbound mesh connections. Needs -service and -service-addr.");
        _upstreams = Flags.Strings("upstream", "An upstream as NAME[.query]:[ADDRESS:]PORT, such as db:8181. Repeatable. Needs -service.");
        _register = Flags.Bool("register", "Register the proxy with the agent while it runs. Needs -listen or -gateway.");
        _registerId = Flags.String("register-id", "A suffix for the ID of -register, to tell several proxies apart.");
        _logLevel = Flags.String("log-level", "The log level.", "INFO");
        _logJson = Flags.Bool("log-json", "Write the log as JSON.");
        _pprof = Flags.String("pprof-addr", "Has no effect: pprof profiles only Go programs.");
        _configMap = Flags.String("config-map", "The ConfigMap, as NAMESPACE/NAME, in which the operator describes an API gateway.");
        _handover = Flags.String("handover-socket", "A Unix socket's path. A new proxy with the same path takes over the listeners.");
        _runner = new ProxyRunner(terminal);
        _pod = new PodFlags(Flags);
        _gateway = new GatewayFlags(Flags, new SystemNetworkInterfaces());
    }

    protected override string UsageText => """
        Usage: consul connect proxy [options]

          Runs a proxy of the service mesh until it is interrupted. The token needs
          service:write on the service that the proxy acts as.

          Run the registered sidecar of the service instance "web":

              $ consul connect proxy -sidecar-for web

          Reach "db" on local port 8181 as "web", without a registration:

              $ consul connect proxy -service web -upstream db:8181

          Register and run a mesh gateway:

              $ consul connect proxy -gateway=mesh -register -address 10.0.0.5:8443

        """;

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (arguments.Count > 0)
        {
            return Fail("==> Should have no non-flag arguments.");
        }

        if (!LogLevels.TryParse(_logLevel.Value, out LogLevel level))
        {
            return Fail("==> " + LogLevels.Unknown(_logLevel.Value));
        }

        if (_pprof.IsSet)
        {
            Terminal.Error("==> -pprof-addr has no effect: use -metrics-addr, or a native profiler such as perf");
        }

        _runner.LogLevel = level;
        _runner.LogsJson = _logJson.Value;
        return _runner.Run(OptionsAsync) is { } error ? FailWithoutBlocking(error) : ExitCode.Success;
    }

    private async Task<ProxyOptions> OptionsAsync(CancellationToken stop)
    {
        ProxyOptions options = _pod.ApplyTo(new(Http.ToOptions(Terminal), []), Terminal.Environment);
        options = _configMap.IsSet
            ? options with { Gateway = GatewayFromConfigMap() }
            : options with { Sources = await SourcesAsync(options, stop) };
        return WithDaemonSettings(options);
    }

    private ProxyOptions WithDaemonSettings(ProxyOptions options)
    {
        var manager = new ServiceManager(Terminal.Environment(ServiceManager.Variable));
        if (!_handover.IsSet)
        {
            return options with { ReportReady = manager.TryTellReady };
        }

        Require(DescriptorPassing.IsSupported, "-handover-socket works only on Linux");
        Require(
            _handover.Value.Length > 0 && Encoding.UTF8.GetByteCount(_handover.Value) <= SocketPathBytesMax,
            $"-handover-socket must be a path of at most {SocketPathBytesMax} bytes");
        return options with { HandoverSocket = _handover.Value, ReportReady = manager.TryTellReadyAsMain };
    }

    private async Task<List<ProxySource>> SourcesAsync(ProxyOptions options, CancellationToken stop)
    {
        Require(
            !_gateway.DescribeRegistration || (_gateway.Kind is not null && _register.Value),
            "-address, -wan-address, -bind-address and -deregister-after-critical need -gateway and -register");
        if (_gateway.Kind is { } kind)
        {
            return [Gateway(kind)];
        }

        return _service.Value.Length > 0 ? [Standalone()] : await RegisteredAsync(options, stop);
    }

    private ConfigMapGateway GatewayFromConfigMap()
    {
        Require(_gateway.Kind == ServiceKinds.ApiGateway && _service.Value.Length > 0, "-config-map needs -gateway=api and -service");
        Require(
            !(_sidecarFor.IsSet || _listen.IsSet || _serviceAddress.IsSet || _upstreams.IsSet
                || _register.Value || _registerId.IsSet || _gateway.DescribeRegistration),
            "-config-map cannot be combined with flags that describe a registration, an address or an upstream");
        Describe("Gateway", ServiceKinds.ApiGateway);
        Describe("Service", _service.Value);
        Describe("ConfigMap", _configMap.Value);
        return ConfigMapGateway.Parse(_service.Value, _configMap.Value, Terminal.Environment) with { ProxyId = GatewayId() };
    }

    private string GatewayId()
    {
        Require(_proxyIds.Values.Count <= 1, "-gateway takes only one -proxy-id");
        return _proxyIds.Values is [string given] ? given : Terminal.Environment("CONNECT_PROXY_ID") ?? string.Empty;
    }

    private ProxySource Gateway(string kind)
    {
        Require(
            !(_sidecarFor.IsSet || _listen.IsSet || _serviceAddress.IsSet || _upstreams.IsSet || _registerId.IsSet),
            "-gateway cannot be combined with -sidecar-for, -listen, -service-addr, -upstream or -register-id");
        string id = GatewayId();
        Describe("Gateway", kind);
        if (!_register.Value)
        {
            return new RegisteredGateway(kind, id, _service.Value);
        }

        ServiceRegistration registration = _gateway.Registration(_service.Value, id);
        Describe("Proxy ID", registration.ID!);
        return new SelfRegisteringGateway(registration) { RegistersListenerPort = _gateway.RegistersListenerPort };
    }

    private async Task<List<ProxySource>> RegisteredAsync(ProxyOptions options, CancellationToken stop)
    {
        (IReadOnlyList<string> ids, IReadOnlyList<string> services) = (_proxyIds.Values, _sidecarFor.Values);
        if (ids.Count + services.Count == 0)
        {
            ids = Terminal.Environment("CONNECT_PROXY_ID") is { Length: > 0 } id ? [id] : [];
            services = ids.Count == 0 && Terminal.Environment("CONNECT_SIDECAR_FOR") is { Length: > 0 } service ? [service] : [];
        }

        Require(ids.Count + services.Count > 0, "-service, -sidecar-for, -proxy-id or -gateway must be specified");
        Require(
            !(_listen.IsSet || _serviceAddress.IsSet || _upstreams.IsSet || _register.Value || _registerId.IsSet),
            "-listen, -service-addr, -upstream and -register need -service");
        using ConsulClient client = ConsulClient.TryCreate(options.Agent, out string error) ?? throw new ConsulException(error);
        Describe("Configuration mode", "Agent API");
        List<ProxySource> sources = [];
        foreach (string service in services)
        {
            var sidecar = new SidecarOf(service);
            sources.Add(sidecar);
            Describe("Sidecar for ID", service);
            if (options is { WaitsForRegistration: false, Login: null })
            {
                Describe("Proxy ID", await sidecar.FindProxyIdAsync(client, stop));
            }
        }

        foreach (string id in ids)
        {
            sources.Add(new RegisteredProxy(id));
            Describe("Proxy ID", id);
        }

        return sources;
    }

    private StandaloneProxy Standalone()
    {
        bool listens = _listen.Value.Length > 0;
        Require(!_proxyIds.IsSet && !_sidecarFor.IsSet, "-service cannot be combined with -sidecar-for or -proxy-id");
        Require(listens == (_serviceAddress.Value.Length > 0), "-service-addr and -listen must be specified together");
        Require(listens || !_register.Value, "-register may only be specified with -listen");
        Require(_register.Value || !_registerId.IsSet, "-register-id may only be specified with -register");
        var proxy = new StandaloneProxy(_service.Value, _listen.Value, _serviceAddress.Value, _upstreams.Values)
        {
            RegisterId = _register.Value ? _registerId.Value : null,
        };
        Describe("Configuration mode", "Flags");
        Describe("Service", _service.Value);
        foreach (string upstream in proxy.UpstreamDescriptions)
        {
            Describe("Upstream", upstream);
        }

        Describe("Public listener", listens ? $"{_listen.Value} => {_serviceAddress.Value}" : "Disabled");
        return proxy;
    }

    private void Describe(string label, string value) => _runner.Describe(label, value);

    private static void Require(bool condition, string message)
    {
        if (!condition)
        {
            throw new FormatException(message);
        }
    }
}
