using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using K8sConsul.Cli.Commands.Proxy;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Client;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Cli.Commands.Nomad;

/// <summary>Prints a <see cref="ProxyBootstrap"/> when Nomad asks for Envoy's. Any other use gets the name of the replacement.</summary>
/// <remarks>It contacts no agent: Nomad runs it again at each of its own starts, and a failure would restart a working proxy.</remarks>
internal sealed class EnvoyCommand : Command
{
    private const string Explanation = """
        Envoy and xDS are not supported. Our own proxy handles TCP, HTTP and gRPC:

              $ consul connect proxy -sidecar-for SERVICE_ID
              $ consul connect proxy -gateway=mesh -register -address IP:PORT

          It also runs terminating, ingress and API gateways, with the same flags.
        """;

    private const int TokenBytesMax = 64 << 10;

    private readonly ClientFlags _http;
    private readonly Flag<bool> _bootstrap;
    private readonly Flag<string> _proxyId;
    private readonly Flag<string> _gateway;
    private readonly Flag<string> _grpcAddress;
    private readonly Flag<string> _grpcCaFile;
    private readonly Flag<string> _admin;
    private readonly Flag<string> _ready;

    public EnvoyCommand(Terminal terminal)
        : base(terminal)
    {
        _http = new ClientFlags(Flags, ClientFlagSets.Namespace);
        _bootstrap = Flags.Bool("bootstrap", "Print the file with which Nomad starts our proxy. Required.");
        _proxyId = Flags.String("proxy-id", "The ID of the registered sidecar or gateway. Required.");
        _gateway = Flags.String("gateway", "The kind of gateway: mesh, terminating, ingress or api.");
        _grpcAddress = Flags.String("grpc-addr", "The agent's gRPC port: [https://]HOST:PORT or unix://PATH.", "127.0.0.1:8502");
        _grpcCaFile = Flags.String("grpc-ca-file", "A PEM file with the CA certificates of the gRPC port. It turns TLS on for a socket.");
        _admin = Flags.String("admin-bind", "The address of the proxy's admin port.", "localhost:19000");
        _ready = Flags.String("address", "An address at which a gateway serves /ready.");
    }

    protected override string UsageText => $"""
        Usage: consul connect envoy -bootstrap [options]

          Nomad runs this command for each sidecar and gateway. It prints the file that
          our proxy reads when it is started in Envoy's place.

          {Explanation}

        """;

    public override int Run(IReadOnlyList<string> arguments) =>
        arguments.Any(static argument => argument.TrimStart('-').Split('=')[0] == "bootstrap") ? base.Run(arguments) : Explain();

    protected override void OnRefused(string error) => _ = Explain();

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        if (!_bootstrap.Value || arguments.Count > 0)
        {
            return Explain();
        }

        try
        {
            Terminal.PrintExact(Describe(_http.ToOptions(Terminal)).ToJson());
            return ExitCode.Success;
        }
        catch (FormatException failure)
        {
            return Fail("==> " + failure.Message);
        }
    }

    private static (string Scheme, string Address) SplitScheme(string text) =>
        text.Split("://", 2) is [string scheme, string address] ? (scheme.ToLowerInvariant(), address) : (string.Empty, text);

    /// <returns>Null for a Unix socket.</returns>
    private static string? HostOf(string text) =>
        SplitScheme(text) is (not "unix", string address) && Uri.TryCreate("http://" + address, UriKind.Absolute, out Uri? url)
            ? url.IdnHost
            : null;

    /// <summary>Nomad gives port 0 for a gateway in the host's network whose service has no port.</summary>
    private static IPEndPoint? Listener(string address) =>
        address.Length == 0 || address.EndsWith(":0", StringComparison.Ordinal) ? null : EndPoints.Bind(address);

    /// <summary>The file is on the host, so the task needs its text. It may also contain a private key, which must stay there.</summary>
    private static string ReadCertificates(string path)
    {
        PemText pem = PemText.TryRead(path, out string error) ?? throw new FormatException($"Error loading CA File: {error}");
        var certificates = new X509Certificate2Collection();
        return CertificateFiles.TryAddAuthorities(pem, certificates)
            ? certificates.ExportCertificatePems()
            : throw new FormatException($"Error loading CA File: {path} has no certificate");
    }

    private static string TokenOf(ConsulClientOptions http)
    {
        if (http.TokenFile.Length == 0)
        {
            return http.Token;
        }

        byte[] content = GoFile.TryReadAll(http.TokenFile, TokenBytesMax, out string error)
            ?? throw new FormatException($"Error loading token file: {error}");
        return Encoding.UTF8.GetString(content).Trim() is { Length: > 0 } token ? token : http.Token;
    }

    private int Explain() => FailWithLines("==> " + Explanation);

    private ProxyBootstrap Describe(ConsulClientOptions http)
    {
        if (_proxyId.Value.Length == 0)
        {
            throw new FormatException("-bootstrap needs -proxy-id");
        }

        if (http.Namespace is not ("" or "default"))
        {
            throw new FormatException("Namespaces are a Consul Enterprise feature");
        }

        string? kind = GatewayFlags.KindOf(_gateway.Value);
        IPEndPoint? admin = Listener(_admin.Value);

        // In the host's network Nomad gives the service's own port for both. The gateway may need it on this address.
        IPEndPoint? ready = kind is null ? null : Listener(_ready.Value);
        var bootstrap = new ProxyBootstrap
        {
            Version = ProxyBootstrap.CurrentVersion,
            ProxyId = _proxyId.Value,
            GatewayKind = kind,
            Token = TokenOf(http),
            AdminAddress = admin?.ToString(),
            ReadyAddress = ready?.Port == admin?.Port ? null : ready?.ToString(),
        };
        return WithAgent(bootstrap, http);
    }

    private ProxyBootstrap WithAgent(ProxyBootstrap bootstrap, ConsulClientOptions http)
    {
        (string scheme, string address) = SplitScheme(_grpcAddress.Value);
        bootstrap = scheme switch
        {
            "unix" when address.Length > 0 => bootstrap with { AgentAddress = "unix://" + address },
            "" or "http" or "https" when EndPoints.Split(address).Host.Length > 0 => bootstrap with { AgentAddress = address },
            _ => throw new FormatException("-grpc-addr must be [https://]HOST:PORT or unix://PATH"),
        };

        // As in Consul. Nomad passes the CA to a gateway in the host's network too, which dials the plain port.
        bool usesTls = scheme == "https" || (scheme == "unix" && _grpcCaFile.Value.Length > 0);
        if (!usesTls)
        {
            return bootstrap;
        }

        string caFile = _grpcCaFile.Value.Length > 0 ? _grpcCaFile.Value : http.CaFile;
        return bootstrap with
        {
            TlsServerName = http.TlsServerName.Length > 0 ? http.TlsServerName : ServerName(http),
            CaCertificates = caFile.Length > 0 ? ReadCertificates(caFile) : null,
            SkipsVerification = http.SkipTlsVerification,
        };
    }

    /// <summary>Nomad's socket and 127.0.0.1 say nothing about the certificate. The address of the HTTP API does.</summary>
    private string ServerName(ConsulClientOptions http) =>
        HostOf(_grpcAddress.Value) is { } host and not "127.0.0.1" ? host : HostOf(http.Address) ?? "localhost";
}
