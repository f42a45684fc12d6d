using System.Net.Security;
using K8sConsul.Agent.Configuration.Schema;
using K8sConsul.Go;

namespace K8sConsul.Agent.Configuration;

/// <summary>
/// From the settings to TLS for each endpoint. What an endpoint's section does not say is taken from <c>tls.defaults</c>, and then from the flat
/// keys of Consul before 1.12.
/// </summary>
internal sealed class TlsSettings(Settings settings, ErrorList mistakes)
{
    private static readonly Dictionary<string, TlsCipherSuite> _suites = new[]
    {
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
        TlsCipherSuite.TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
    }.ToDictionary(suite => suite.ToString(), StringComparer.Ordinal);

    private readonly Settings _tls = settings.Section("tls");

    /// <summary>Endpoints share their texts, and a mistake in one is told once.</summary>
    private readonly Dictionary<string, List<TlsCipherSuite>> _read = new(StringComparer.Ordinal);

    public TlsConfig Resolve(string domain, IdentityConfig identity, AddressConfig addresses)
    {
        bool verifyHostname = _tls.Section("internal_rpc").Flag("verify_server_hostname")
            ?? _tls.Section("defaults").Flag("verify_server_hostname")
            ?? settings.Flag("verify_server_hostname")
            ?? false;
        TlsEndpointConfig rpc = Endpoint("internal_rpc", "verify_incoming_rpc");
        AutoEncryptConfig autoEncrypt = AutoEncrypt(settings.Section("auto_encrypt"));
        var grpcMistakes = new ErrorList();
        return new TlsConfig
        {
            Https = Endpoint("https", "verify_incoming_https"),
            Grpc = new TlsSettings(settings, grpcMistakes).Grpc(),
            GrpcMistake = grpcMistakes.Any ? string.Join("; ", grpcMistakes.All) : null,
            GrpcUsesAutoCert = _tls.Section("grpc").Flag("use_auto_cert") ?? false,
            InternalRpc = rpc with { VerifyOutgoing = rpc.VerifyOutgoing || verifyHostname || autoEncrypt.Tls },
            VerifyServerHostname = verifyHostname,
            Domain = domain.TrimEnd('.'),
            UseForChecks = _tls.Flag("enable_agent_tls_for_checks") ?? settings.Flag("enable_agent_tls_for_checks") ?? false,
            ServerName = _tls.Text("server_name") ?? settings.Text("server_name") ?? string.Empty,
            NodeName = identity.NodeName,
            AutoEncrypt = autoEncrypt,
            CaKeyFile = _tls.Text("ca_key_file") ?? string.Empty,
            Datacenter = identity.Datacenter,
            DataDirectory = identity.DataDirectory,
            AdvertisedAddresses = [addresses.AdvertiseLan, addresses.AdvertiseWan],
        };
    }

    /// <summary>Addresses that are none were warned of.</summary>
    private static AutoEncryptConfig AutoEncrypt(Settings section) => new()
    {
        AllowTls = section.Flag("allow_tls") ?? false,
        Tls = section.Flag("tls") ?? false,
        FollowsCa = section.Flag("follow_ca") ?? false,
        DnsNames = section.Texts("dns_san"),
        IpAddresses = [.. section.Texts("ip_san").Where(static text => IpText.TryParse(text, out _)).Select(GoIp.ParseHost)],
    };

    /// <summary>As in Consul, the flat <c>verify_incoming</c> does not apply. The endpoint makes no outgoing connections.</summary>
    private TlsEndpointConfig Grpc() => Endpoint("grpc", flatVerifyIncoming: null) with { VerifyOutgoing = false };

    private TlsEndpointConfig Endpoint(string section, string? flatVerifyIncoming)
    {
        Settings[] levels = [_tls.Section(section), _tls.Section("defaults"), settings];

        // Of the two ways to name authorities, a level that uses one has decided against the other.
        Settings authorities = Array.Find(levels, level => level.Has("ca_file") || level.Has("ca_path")) ?? Settings.Empty;
        return new TlsEndpointConfig
        {
            CaFile = authorities.Text("ca_file") ?? string.Empty,
            CaPath = authorities.Text("ca_path") ?? string.Empty,
            CertFile = First("cert_file"),
            KeyFile = First("key_file"),
            MinVersion = First("tls_min_version"),
            CipherSuites = CipherSuites(First("tls_cipher_suites")),
            VerifyIncoming = FirstFlag("verify_incoming")
                ?? (flatVerifyIncoming is not null && (IsOn("verify_incoming") || IsOn(flatVerifyIncoming))),
            VerifyOutgoing = FirstFlag("verify_outgoing") ?? settings.Flag("verify_outgoing") ?? false,
        };

        string First(string key) => levels.Select(level => level.Text(key)).FirstOrDefault(text => text is not null) ?? string.Empty;

        bool? FirstFlag(string key) => levels[0].Flag(key) ?? levels[1].Flag(key);

        bool IsOn(string flatKey) => settings.Flag(flatKey) ?? false;
    }

    private List<TlsCipherSuite> CipherSuites(string names)
    {
        if (_read.TryGetValue(names, out List<TlsCipherSuite>? known))
        {
            return known;
        }

        var suites = new List<TlsCipherSuite>();
        _read.Add(names, suites);
        foreach (string name in names.Trim() is { Length: > 0 } list ? list.Split(',') : [])
        {
            if (!_suites.TryGetValue(name, out TlsCipherSuite suite))
            {
                mistakes.Add($"tls_cipher_suites: invalid tls cipher suites: unsupported cipher {GoText.Quote(name)}");
                break;
            }

            suites.Add(suite);
        }

        return suites;
    }
}
