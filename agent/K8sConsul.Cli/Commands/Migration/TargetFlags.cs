using K8sConsul.Cli.GoFlags;
using K8sConsul.Cli.Hints;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>How the target is reached. The usual flags and variables are for the source, and none of them applies here.</summary>
internal sealed class TargetFlags(FlagSet flags)
{
    private const string TokenVariable = "CONSUL_TARGET_HTTP_TOKEN";

    private readonly Flag<string> _address = flags.String("target-http-addr", "The `address` of a target server's HTTP API. Required.");
    private readonly Flag<string> _token = flags.String("target-token", $"A management token of the target. {TokenVariable} sets it too.");
    private readonly Flag<string> _tokenFile = flags.String("target-token-file", "Like -token-file, for the target.");
    private readonly Flag<string> _caFile = flags.String("target-ca-file", "Like -ca-file, for the target.");
    private readonly Flag<string> _caPath = flags.String("target-ca-path", "Like -ca-path, for the target.");
    private readonly Flag<string> _clientCert = flags.String("target-client-cert", "Like -client-cert, for the target.");
    private readonly Flag<string> _clientKey = flags.String("target-client-key", "Like -client-key, for the target.");
    private readonly Flag<string> _serverName = flags.String("target-tls-server-name", "Like -tls-server-name, for the target.");

    public static ConnectionFlags Names { get; } = new(
        Address: "-target-http-addr",
        Token: $"-target-token, -target-token-file or {TokenVariable}",
        Ca: "-target-ca-file",
        Certificate: "-target-client-cert and -target-client-key",
        ServerName: "-target-tls-server-name");

    /// <summary>For a target that relays to the source or has its data, and so knows only the source's tokens.</summary>
    public static ConnectionFlags NamesWithSourceToken { get; } = Names with { Token = ConnectionFlags.Usual.Token };

    public ConsulClientOptions ToOptions(Terminal terminal) => new()
    {
        Address = _address.Value.Length > 0 ? _address.Value : throw new CommandFailedException("Missing -target-http-addr"),
        UseTls = _caFile.IsSet || _caPath.IsSet || _clientCert.IsSet || _serverName.IsSet,
        Token = _token.IsSet ? _token.Value : terminal.Environment(TokenVariable) ?? string.Empty,
        TokenFile = _tokenFile.Value,
        CaFile = _caFile.Value,
        CaPath = _caPath.Value,
        ClientCertFile = _clientCert.Value,
        ClientKeyFile = _clientKey.Value,
        TlsServerName = _serverName.Value,
        UseEnvironmentProxy = new ClientEnvironment(terminal).HasProxy,
    };
}
