using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli;

[Flags]
internal enum ClientFlagSets
{
    /// <summary>How the agent is reached.</summary>
    Client = 0,

    /// <summary>Which servers answer.</summary>
    Server = 1,

    Namespace = 2,
}

/// <summary>The flags that say how the agent is reached and asked.</summary>
internal sealed class ClientFlags
{
    private readonly Flag<string?> _address;
    private readonly Flag<string?> _token;
    private readonly Flag<string?> _tokenFile;
    private readonly Flag<string?> _caFile;
    private readonly Flag<string?> _caPath;
    private readonly Flag<string?> _clientCert;
    private readonly Flag<string?> _clientKey;
    private readonly Flag<string?> _tlsServerName;
    private readonly Flag<string?>? _datacenter;
    private readonly Flag<bool?>? _stale;
    private readonly Flag<string?>? _namespace;

    public ClientFlags(FlagSet flags, ClientFlagSets sets)
    {
        _address = Text(
            flags, "http-addr",
            "The `address` of the agent's HTTP API: HOST:PORT, a URL, or unix://PATH. CONSUL_HTTP_SSL=true selects HTTPS. "
            + "Default: CONSUL_HTTP_ADDR, or else http://127.0.0.1:8500.");
        _token = Text(
            flags, "token",
            "The ACL token to send. Default: that of a token file, or else CONSUL_HTTP_TOKEN, or else the agent's default token.");
        _tokenFile = Text(
            flags, "token-file",
            "A file that contains the ACL token. It overrides -token and CONSUL_HTTP_TOKEN. Without -token, the default is "
            + "CONSUL_HTTP_TOKEN_FILE.");
        _caFile = Text(flags, "ca-file", "A PEM file with the CA certificates to trust for HTTPS. CONSUL_CACERT sets it too.");
        _caPath = Text(
            flags, "ca-path", "A directory of PEM files with the CA certificates to trust for HTTPS. CONSUL_CAPATH sets it too.");
        _clientCert = Text(
            flags, "client-cert",
            "A PEM file with the client certificate, for an agent with verify_incoming. CONSUL_CLIENT_CERT sets it too.");
        _clientKey = Text(flags, "client-key", "A PEM file with the private key of -client-cert. CONSUL_CLIENT_KEY sets it too.");
        _tlsServerName = Text(
            flags, "tls-server-name",
            "The server name to send as SNI and to verify in the agent's certificate. CONSUL_TLS_SERVER_NAME sets it too.");
        if (sets.HasFlag(ClientFlagSets.Server))
        {
            _datacenter = Text(flags, "datacenter", "The datacenter to query. Default: the agent's own.");
            _stale = flags.Optional(
                "stale",
                "Let any server answer a read. This works without a leader, but the data may be out of date. Writes are not affected.",
                FlagKinds.ConsulBool, FlagGroup.HttpApi);
        }

        if (sets.HasFlag(ClientFlagSets.Namespace))
        {
            _namespace = flags.Optional(
                "namespace",
                "The namespace, such as `default`. Only Consul Enterprise has namespaces; other agents refuse this flag.",
                FlagKinds.ConsulString);
        }
    }

    public QueryOptions Query => _stale?.Value == true ? new QueryOptions { AllowStale = true } : QueryOptions.None;

    /// <summary>Whether the command has the flag <c>-stale</c>, and the user has not turned it on.</summary>
    public bool LacksStale => _stale is { Value: not true };

    /// <summary>Empty for the agent's own.</summary>
    public string Datacenter => _datacenter?.Value ?? string.Empty;

    /// <summary>Flags go before the environment; an empty address counts as not given.</summary>
    public ConsulClientOptions ToOptions(Terminal terminal)
    {
        var environment = new ClientEnvironment(terminal);
        return new ConsulClientOptions
        {
            Address = Or(_address.Value, environment.Address),
            UseTls = environment.UseTls,
            SkipTlsVerification = environment.SkipTlsVerification,
            Token = _token.Value ?? environment.Token,
            TokenFile = _tokenFile.Value ?? (string.IsNullOrEmpty(_token.Value) ? environment.TokenFile : string.Empty),
            BasicAuth = environment.BasicAuth,
            CaFile = Or(_caFile.Value, environment.CaFile),
            CaPath = Or(_caPath.Value, environment.CaPath),
            ClientCertFile = Or(_clientCert.Value, environment.ClientCertFile),
            ClientKeyFile = Or(_clientKey.Value, environment.ClientKeyFile),
            TlsServerName = _tlsServerName.Value ?? environment.TlsServerName,
            Datacenter = Datacenter,
            Namespace = _namespace?.Value ?? environment.Namespace,
            UseEnvironmentProxy = environment.HasProxy,
        };
    }

    private static string Or(string? given, string otherwise)
    {
        return string.IsNullOrEmpty(given) ? otherwise : given;
    }

    private static Flag<string?> Text(FlagSet flags, string name, string usage)
    {
        return flags.Optional(name, usage, FlagKinds.ConsulString, FlagGroup.HttpApi);
    }
}
