using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;

namespace K8sConsul.Cli.Commands.Tls;

internal sealed class TlsCertCreateCommand : TlsCommand
{
    private const string DomainMark = "#DOMAIN#";

    /// <summary>Files of one kind in a folder.</summary>
    private const int NumberMax = 10_000;

    private static readonly Oid _serverAuthentication = new("1.3.6.1.5.5.7.3.1");
    private static readonly Oid _clientAuthentication = new("1.3.6.1.5.5.7.3.2");

    private readonly ListFlag<string> _names;
    private readonly ListFlag<string> _addresses;
    private readonly Flag<string> _ca;
    private readonly Flag<string> _key;
    private readonly Flag<bool> _cli;
    private readonly Flag<bool> _client;
    private readonly Flag<bool> _server;
    private readonly Flag<long> _days;
    private readonly Flag<string> _datacenter;
    private readonly Flag<string> _domain;
    private readonly Flag<string> _node;

    public TlsCertCreateCommand(Terminal terminal)
        : base(terminal)
    {
        _names = Flags.Strings("additional-dnsname", "An additional DNS name for the certificate. Repeatable.");
        _addresses = Flags.Strings("additional-ipaddress", "An IP address for the certificate, in addition to 127.0.0.1. Repeatable.");
        _ca = Flags.String("ca", "The CA's certificate file. Default: DOMAIN-agent-ca.pem.", $"{DomainMark}-agent-ca.pem");
        _cli = Flags.Bool("cli", "Create a certificate for the command line.");
        _client = Flags.Bool("client", "Create a certificate for client agents.");
        _days = Flags.Int("days", "How many days the certificate is valid from now on.", 365);
        _datacenter = Flags.String("dc", "The datacenter of the agent.", "dc1");
        _domain = Flags.String("domain", "The DNS domain of the cluster.", "consul");
        _key = Flags.String("key", "The CA's private key file. Default: DOMAIN-agent-ca-key.pem.", $"{DomainMark}-agent-ca-key.pem");
        _node = Flags.String("node", "Add the name NODE.server.DATACENTER.DOMAIN. Requires -server.");
        _server = Flags.Bool("server", "Create a certificate for server agents.");
    }

    protected override string UsageText => """
        Usage: consul tls cert create [options]

          Issues a certificate from the CA of "consul tls ca create". For a server:

              $ consul tls cert create -server

          For a client agent, and for the command line:

              $ consul tls cert create -client
              $ consul tls cert create -cli
        """;

    private string Role => _server.Value ? "server" : _client.Value ? "client" : "cli";

    protected override int Execute(IReadOnlyList<string> arguments)
    {
        DateTimeOffset now = Terminal.Clock.GetUtcNow();
        if ((MistakeInFlags() ?? MistakeInDays(_days.Value, now)) is { } mistake)
        {
            return Fail(mistake);
        }

        string prefix = $"{_datacenter.Value}-{Role}-{_domain.Value}";
        string? free = Enumerable.Range(0, NumberMax + 1)
            .Select(number => string.Create(CultureInfo.InvariantCulture, $"{prefix}-{number}"))
            .FirstOrDefault(static name => !Path.Exists($"{name}.pem") && !Path.Exists($"{name}-key.pem"));
        if (free is null)
        {
            return Fail("Could not find a filename that isn't already taken.");
        }

        string caFile = _ca.Value.Replace(DomainMark, _domain.Value, StringComparison.Ordinal);
        string keyFile = _key.Value.Replace(DomainMark, _domain.Value, StringComparison.Ordinal);
        if (PemText.TryRead(caFile, out string error) is not { } ca)
        {
            return Fail($"Error reading CA: {error}");
        }

        if (PemText.TryRead(keyFile, out error) is not { } key)
        {
            return Fail($"Error reading CA key: {error}");
        }

        if (_server.Value)
        {
            Terminal.Print("""
                ==> WARNING: Server Certificates grants authority to become a
                    server and access all state in the cluster including root keys
                    and all ACL tokens. Do not distribute them to production hosts
                    that are not server nodes. Store them as securely as CA keys.
                """);
        }

        Terminal.Print($"==> Using {caFile} and {keyFile}");
        using CertificateAuthority? authority = CertificateAuthority.TryOpen(ca, key, out error);
        return authority?.TryIssue(Wish(), now, out error) is { } issued ? Save($"{free}.pem", $"{free}-key.pem", issued) : Fail(error);
    }

    private string? MistakeInFlags()
    {
        if (_ca.Value.Length == 0)
        {
            return "Please provide the ca";
        }

        if (_key.Value.Length == 0)
        {
            return "Please provide the key";
        }

        if (new[] { _server, _client, _cli }.Count(static role => role.Value) != 1)
        {
            return "Please provide either -server, -client, or -cli";
        }

        if (_node.Value.Length > 0 && !_server.Value)
        {
            return "-node requires -server";
        }

        return Given(_addresses).FirstOrDefault(static text => !GoIp.TryParseHost(text, out _)) is { } address
            ? $"-additional-ipaddress: \"{address}\" is no IP address"
            : Names().FirstOrDefault(static name => !Ascii.IsValid(name)) is { } name ? $"x509: \"{name}\" cannot be encoded as an IA5String"
            : null;
    }

    private CertificateWish Wish()
    {
        IEnumerable<IPAddress> addresses = Given(_addresses).Select(GoIp.ParseHost);
        return new CertificateWish(
            OwnName,
            [.. Names()],
            [.. _cli.Value ? addresses : addresses.Append(IPAddress.Loopback)],
            _server.Value ? [_serverAuthentication, _clientAuthentication] : _client.Value ? [_clientAuthentication, _serverAuthentication] : [],
            (int)_days.Value);
    }

    private string OwnName => $"{Role}.{_datacenter.Value}.{_domain.Value}";

    private IEnumerable<string> Names()
    {
        return [.. Given(_names), .. _node.Value.Length > 0 ? [$"{_node.Value}.{OwnName}"] : Array.Empty<string>(), OwnName, "localhost"];
    }

    private static IEnumerable<string> Given(ListFlag<string> flag)
    {
        return flag.Values.Where(static text => text.Length > 0).Select(static text => text.Trim());
    }
}
