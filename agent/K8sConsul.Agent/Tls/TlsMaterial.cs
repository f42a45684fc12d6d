using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Agent.Configuration;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.Settings;

namespace K8sConsul.Agent.Tls;

/// <summary>What one endpoint shows of itself and whom it trusts, read from its files. Immutable.</summary>
/// <remarks>
/// Never disposed: connections hold it for as long as they last, and the finalizers free what a reload has replaced.
/// </remarks>
internal sealed class TlsMaterial
{
    /// <summary>In Go they cannot be switched off.</summary>
    private static readonly TlsCipherSuite[] _always =
        [TlsCipherSuite.TLS_AES_128_GCM_SHA256, TlsCipherSuite.TLS_AES_256_GCM_SHA384, TlsCipherSuite.TLS_CHACHA20_POLY1305_SHA256];

    private readonly SslStreamCertificateContext? _certificate;
    private readonly SslProtocols _versions;
    private readonly CipherSuitesPolicy? _suites;
    private readonly bool _verifyIncoming;

    /// <param name="awaitsCertificate">The agent gets or issues a certificate, so it needs none in a file.</param>
    /// <exception cref="TlsRefusedException">In the order of Consul: certificate, authorities, what is set without them.</exception>
    public TlsMaterial(TlsEndpointConfig config, bool awaitsCertificate)
    {
        _certificate = ReadCertificate(config);
        X509Certificate2Collection? authorities = ReadAuthorities(config);
        Anchors = [.. authorities ?? []];
        Authorities = authorities is null ? TrustedAuthorities.OfflineSystemRoots : new TrustedAuthorities(authorities);
        Validity = [.. ValidityOf(config, Chain, authorities)];
        _versions = TlsVersion.From(config.MinVersion) ?? throw new TlsRefusedException(
            $"TLSMinVersion: value {config.MinVersion} not supported, please specify one of [tls10, tls11, tls12, tls13]");
        if (config.VerifyOutgoing && authorities is null)
        {
            throw new TlsRefusedException("VerifyOutgoing set, and no CA certificate provided!");
        }

        if (config.VerifyIncoming && authorities is null)
        {
            throw new TlsRefusedException("VerifyIncoming set but no CA certificates were provided");
        }

        if (config.VerifyIncoming && _certificate is null && !awaitsCertificate)
        {
            throw new TlsRefusedException(
                "VerifyIncoming requires either a Cert and Key pair in the configuration file, or auto_encrypt/auto_config be enabled");
        }

        _verifyIncoming = config.VerifyIncoming;
        _suites = Suites(config.CipherSuites);
    }

    /// <summary>Whether a file has one.</summary>
    public bool HasCertificate => _certificate is not null;

    /// <summary>The certificate of the file, followed by its chain; empty without one.</summary>
    public X509Certificate2[] Chain => _certificate is { } own ? [own.TargetCertificate, .. own.IntermediateCertificates] : [];

    /// <summary>The content of <c>ca_file</c> or <c>ca_path</c>; empty without them.</summary>
    public IReadOnlyList<X509Certificate2> Anchors { get; }

    /// <summary>The system's roots if there are no <see cref="Anchors"/>.</summary>
    public TrustedAuthorities Authorities { get; }

    /// <summary>When the certificate and its CA end.</summary>
    public IReadOnlyList<CertificateValidity> Validity { get; }

    /// <param name="issued">Shown where no file has a certificate; null for none.</param>
    /// <exception cref="AuthenticationException">There is no certificate.</exception>
    public SslServerAuthenticationOptions ForServer(SslStreamCertificateContext? issued)
    {
        var options = new SslServerAuthenticationOptions
        {
            ServerCertificateContext = _certificate ?? issued ?? throw new AuthenticationException("tls: no certificates configured"),
            EnabledSslProtocols = _versions,
            CipherSuitesPolicy = _suites,
            ClientCertificateRequired = _verifyIncoming,
        };
        if (_verifyIncoming)
        {
            options.CertificateChainPolicy = Authorities.Policy();

            // ca_file may contain the root of the mesh, but service:write must not be enough to pass verify_incoming.
            options.RemoteCertificateValidationCallback = (_, certificate, chain, errors) => Judge(chain, errors) == SslPolicyErrors.None
                && certificate is X509Certificate2 shown
                && !CaCertificates.HasIdentity(shown, SpiffeKind.Service);

            // A resumed session would go on with the authorities that it began with.
            options.AllowTlsResume = false;
        }

        return options;
    }

    /// <summary>Without a target host, which is the caller's. The server is verified by its authority and its name.</summary>
    public SslClientAuthenticationOptions ForClient(SslStreamCertificateContext? issued) => new()
    {
        RemoteCertificateValidationCallback = (_, _, chain, errors) => Judge(chain, errors) == SslPolicyErrors.None,
        ClientCertificateContext = _certificate ?? issued,
        EnabledSslProtocols = _versions,
        CipherSuitesPolicy = _suites,
        CertificateChainPolicy = Authorities.Policy(),
    };

    /// <summary>What is wrong with a peer's certificate.</summary>
    public SslPolicyErrors Judge(X509Chain? chain, SslPolicyErrors errors) => Authorities.Judge(chain, errors);

    /// <summary>Of several CAs, the one that signed the certificate counts. The others may be left from a rotation.</summary>
    private static IEnumerable<CertificateValidity> ValidityOf(
        TlsEndpointConfig config, X509Certificate2[] chain, X509Certificate2Collection? authorities)
    {
        // Peers use their own copy of a root, so the one in the certificate's file does not count.
        IEnumerable<X509Certificate2> used = chain.Where(static (one, index) => index == 0 || one.Issuer != one.Subject);
        if (used.MinBy(static certificate => certificate.NotAfter) is { } first)
        {
            yield return CertificateValidity.Of(CertificateValidity.AgentCertificate, config.CertFile, first);
        }

        bool HasSigned(X509Certificate2 authority) => Array.Exists(chain, certificate => certificate.Issuer == authority.Subject);
        if (authorities?.MaxBy(authority => (HasSigned(authority), authority.NotAfter)) is { } signer)
        {
            yield return CertificateValidity.Of(CertificateValidity.AgentCa, config.CaFile.Length > 0 ? config.CaFile : config.CaPath, signer);
        }
    }

    private static SslStreamCertificateContext? ReadCertificate(TlsEndpointConfig config)
    {
        if (config.CertFile.Length == 0 || config.KeyFile.Length == 0)
        {
            return null;
        }

        return TlsIdentity.TryRead(config.CertFile, config.KeyFile, out string error)
            ?? throw new TlsRefusedException($"Failed to load cert/key pair: {error}");
    }

    private static X509Certificate2Collection? ReadAuthorities(TlsEndpointConfig config)
    {
        var authorities = new X509Certificate2Collection();
        if (config.CaFile.Length > 0)
        {
            Add(config.CaFile, authorities);
            return authorities;
        }

        if (config.CaPath.Length == 0)
        {
            return null;
        }

        string[] files = File.Exists(config.CaPath) ? [config.CaPath]
            : Directory.Exists(config.CaPath) ? Directory.GetFiles(config.CaPath, "*", SearchOption.AllDirectories)
            : throw new TlsRefusedException($"lstat {config.CaPath}: no such file or directory");
        foreach (string file in files.Order(StringComparer.Ordinal))
        {
            Add(file, authorities);
        }

        return authorities.Count > 0 ? authorities : throw new TlsRefusedException("Error loading from CAPath: no CAs found");
    }

    private static void Add(string path, X509Certificate2Collection authorities)
    {
        PemText pem = PemText.TryRead(path, out string error) ?? throw new TlsRefusedException($"Error loading from {path}: {error}");
        if (!CertificateFiles.TryAddAuthorities(pem, authorities))
        {
            // Consul shows the file's text here, which may be a private key.
            throw new TlsRefusedException($"Couldn't parse PEM {path}");
        }
    }

    private static CipherSuitesPolicy? Suites(IReadOnlyList<TlsCipherSuite> chosen)
    {
        if (chosen.Count == 0)
        {
            return null;
        }

        return OperatingSystem.IsWindows()
            ? throw new TlsRefusedException("tls_cipher_suites: Windows does not let a program choose them")
            : new CipherSuitesPolicy([.. _always, .. chosen]);
    }
}
