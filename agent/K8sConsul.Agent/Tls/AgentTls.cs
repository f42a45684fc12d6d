using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Agent.Configuration;
using K8sConsul.Contracts.Client;
using K8sConsul.Mesh;
using K8sConsul.Server.Certificates;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Settings;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Tls;

/// <summary>
/// The agent's TLS. Each method makes the options of one handshake, so that a reload reaches the next connection and leaves those alone that are
/// open.
/// </summary>
public sealed class AgentTls : IRpcTls
{
    /// <summary>Keeps <see cref="Follow"/> from undoing a reload that happens at the same time.</summary>
    private readonly Lock _changeLock = new();

    private volatile Loaded _now;

    /// <summary>By a server (<c>auto_encrypt</c>); null before the first, and where there is none. A reload keeps it.</summary>
    private volatile SslStreamCertificateContext? _issued;

    /// <summary>Null unless the gRPC port with TLS is in use.</summary>
    private volatile TlsMaterial? _grpc;

    /// <summary>Null until <see cref="IssueBy"/>.</summary>
    private (TimeProvider Clock, ILogger Logger)? _issuing;

    /// <exception cref="TlsRefusedException">With Consul's text.</exception>
    public AgentTls(TlsConfig config)
    {
        _now = new Loaded(config);
    }

    public bool VerifiesRpcClients => _now.Config.InternalRpc.VerifyIncoming;

    public bool VerifiesRpcServers => _now.Config.InternalRpc.VerifyOutgoing;

    public bool VerifiesServerHostname => _now.Config.VerifyServerHostname;

    /// <summary>Servers may want a certificate, and the one that they sign for this agent has not come yet.</summary>
    public bool AwaitsCertificate => _issued is null && _now is { Config.AutoEncrypt.Tls: true, Rpc.HasCertificate: false };

    /// <summary>Why the last request for that certificate reached no server; empty if it did, or none was made.</summary>
    public string SignerError { get; set; } = string.Empty;

    /// <summary>Lets a server with <c>tls.ca_key_file</c> issue and renew its certificate. Call it before the first handshake.</summary>
    public void IssueBy(TimeProvider clock, ILogger logger) => _issuing = (clock, logger);

    /// <summary>When the certificates that new connections use begin and end.</summary>
    public IReadOnlyList<CertificateValidity> Validity()
    {
        Loaded now = _now;
        List<CertificateValidity> certificates = [.. now.Rpc.Validity.Union(now.Https.Validity).Union(_grpc?.Validity ?? [])];
        if (_issued is { } issued)
        {
            certificates.Add(CertificateValidity.Of(CertificateValidity.AutoEncrypt, "auto_encrypt", issued.TargetCertificate));
        }

        if (now is { Own: { } own, NeedsOwn: true } && IssuedOf(now) is { } current)
        {
            certificates.Add(CertificateValidity.Of(CertificateValidity.SelfIssued, "tls.ca_key_file", current.TargetCertificate));
            return [.. certificates.Union([own.Authority])];
        }

        return certificates;
    }

    /// <summary>The CAs and the key of one reload, so that they fit together.</summary>
    public JoinSettings ForJoining()
    {
        Loaded now = _now;
        return new JoinSettings(now.Config.Domain, [.. now.Rpc.Anchors.Select(static anchor => anchor.RawData)], now.Own?.Key);
    }

    /// <summary>Whether the agent's own CA would refuse its certificate for RPC. An expired one is a problem of another kind.</summary>
    /// <returns>Null if it is accepted, or if nothing verifies it.</returns>
    public string? FindDistrust(DateTimeOffset now)
    {
        Loaded loaded = _now;
        return Verifies(loaded.Config) && IsValidForRpc(now) ? loaded.FindDistrust(now) : null;
    }

    /// <summary>Whether the time lies within the validity of the certificates that the agent has loaded for RPC.</summary>
    public bool IsValidForRpc(DateTimeOffset now) => _now.Rpc.Validity.All(one => one.NotBefore <= now && now < one.NotAfter);

    /// <summary>Takes the place of the one before it. New connections show it, open ones go on.</summary>
    /// <param name="certificate">With its key.</param>
    /// <param name="chain">Sent with it.</param>
    public void Use(X509Certificate2 certificate, X509Certificate2Collection? chain = null) =>
        _issued = TlsIdentity.Of(certificate, chain ?? []);

    /// <summary>Takes over the settings and the files that another instance has read.</summary>
    /// <returns>Warnings about a change that may cut this agent off from its cluster. The change is made nevertheless.</returns>
    public IReadOnlyList<string> Reload(AgentTls read, DateTimeOffset now)
    {
        Loaded next = read._now;

        // An agent that has got no certificate has not worked with its former CAs, which may well have been the mistake.
        IReadOnlyList<string> warnings = Verifies(next.Config) && !AwaitsCertificate ? TrustChange.Warnings(_now.Rpc, next.Rpc, now) : [];
        lock (_changeLock)
        {
            _now = next;
        }

        return warnings;
    }

    public string ServerCas(DateTimeOffset now)
    {
        TlsMaterial rpc = _now.Rpc;
        bool isTrusted = !rpc.HasCertificate || TrustChange.FindError(rpc, rpc.Chain, now) is null;
        return isTrusted ? FollowedCas.ToPem(rpc.Anchors) : string.Empty;
    }

    /// <summary>Verifies servers with these CAs from now on, also after a restart. See <see cref="FollowedCas"/>.</summary>
    /// <param name="cas">At least one, from a server whose name was verified.</param>
    /// <returns>False if the agent keeps its present ones.</returns>
    /// <exception cref="IOException">They cannot be stored, and the present ones stay.</exception>
    /// <exception cref="UnauthorizedAccessException">The same.</exception>
    /// <exception cref="TlsRefusedException">They are stored, but the configured files can no longer be read.</exception>
    public bool Follow(IReadOnlyList<X509Certificate2> cas)
    {
        lock (_changeLock)
        {
            Loaded now = _now;

            // A configured CA that this server lacks may be the next one, which has reached this agent first.
            bool isConfigEnough = !now.IsFollowing && cas.All(ca => FollowedCas.Contains(now.ConfiguredCas, ca));
            if (isConfigEnough || FollowedCas.ToPem(cas) == FollowedCas.ToPem(now.Rpc.Anchors))
            {
                return false;
            }

            FollowedCas.Store(now.Config, now.ConfiguredCas, cas);
            _now = new Loaded(now.Config);
            return true;
        }
    }

    /// <summary>Of the HTTPS port. Clients must show a certificate with <c>verify_incoming_https</c>.</summary>
    /// <exception cref="AuthenticationException">No certificate is configured.</exception>
    public SslServerAuthenticationOptions HttpsServer()
    {
        SslServerAuthenticationOptions options = ForServer(static now => now.Https);
        options.ApplicationProtocols = [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11];
        return options;
    }

    /// <summary>Of a connection to another agent's HTTPS port, with this agent's CA and certificate for HTTPS.</summary>
    public SslClientAuthenticationOptions HttpsClient(string serverName)
    {
        Loaded now = _now;
        SslClientAuthenticationOptions options = now.Https.ForClient(IssuedOf(now));
        options.TargetHost = serverName;
        return options;
    }

    /// <summary>As <see cref="HttpsServer"/>, but for peered clusters, which show a secret and no certificate.</summary>
    public SslServerAuthenticationOptions PeeringServer()
    {
        SslServerAuthenticationOptions options = HttpsServer();
        options.ClientCertificateRequired = false;
        options.RemoteCertificateValidationCallback = null;
        return options;
    }

    /// <summary>Reads the files of the gRPC port. Unlike the others, they never stop a start or a reload.</summary>
    /// <returns>Why the port's TLS stays as it was; null if it does not.</returns>
    public string? ReloadGrpc()
    {
        TlsConfig config = _now.Config;
        if (config.GrpcMistake is { } mistake)
        {
            return mistake;
        }

        bool awaitsCertificate = config.IssuesOwn || (config.GrpcUsesAutoCert && config.AutoEncrypt.Tls);
        try
        {
            var material = new TlsMaterial(config.Grpc, awaitsCertificate);
            if (!material.HasCertificate && !awaitsCertificate)
            {
                return "it needs cert_file and key_file, or tls.grpc.use_auto_cert with auto_encrypt";
            }

            _grpc = material;
            return null;
        }
        catch (Exception failure) when (failure is TlsRefusedException or IOException or UnauthorizedAccessException)
        {
            return failure.Message;
        }
    }

    /// <summary>Of the gRPC port, once <see cref="ReloadGrpc"/> has succeeded. Only a client that insists gets HTTP/2.</summary>
    /// <exception cref="AuthenticationException">The certificate of <c>auto_encrypt</c> has not come yet.</exception>
    public SslServerAuthenticationOptions GrpcServer()
    {
        SslServerAuthenticationOptions options = _grpc!.ForServer(IssuedOf(_now));
        options.ApplicationProtocols = [SslApplicationProtocol.Http11, SslApplicationProtocol.Http2];
        return options;
    }

    /// <summary>Of the internal RPC port. Clients must show a certificate with <c>verify_incoming_rpc</c>.</summary>
    /// <exception cref="AuthenticationException">No certificate is configured.</exception>
    public SslServerAuthenticationOptions RpcServer() => ForServer(static now => now.Rpc);

    /// <summary>
    /// Of a connection to a server: verified by name with <c>verify_server_hostname</c>, by its authority alone with <c>verify_outgoing</c>, and
    /// only encrypted otherwise.
    /// </summary>
    /// <param name="datacenter">The server's, which is part of the name in its certificate.</param>
    public SslClientAuthenticationOptions RpcClient(string datacenter) => RpcClientOf(_now, datacenter);

    public SslClientAuthenticationOptions? VerifyingRpcClient(string datacenter)
    {
        Loaded now = _now;
        return now.Config.InternalRpc.VerifyOutgoing ? RpcClientOf(now, datacenter) : null;
    }

    /// <summary>
    /// Of checks, with <c>enable_agent_tls_for_checks</c>. The target host is what holds where the check names none. Null without that key.
    /// </summary>
    public SslClientAuthenticationOptions? CheckClient()
    {
        Loaded now = _now;
        if (!now.Config.UseForChecks)
        {
            return null;
        }

        SslClientAuthenticationOptions options = now.Rpc.ForClient(IssuedOf(now));
        options.TargetHost = now.Config.ServerName.Length > 0 ? now.Config.ServerName : now.Config.NodeName;
        if (now.Rpc.Anchors.Count == 0)
        {
            // As for checks without the agent's certificate, a missing intermediate is downloaded.
            options.CertificateChainPolicy = TrustedAuthorities.SystemRoots.Policy();
        }

        return options;
    }

    /// <summary>The certificate of the endpoints that have none in a file.</summary>
    private SslStreamCertificateContext? IssuedOf(Loaded now) =>
        now.Own is { } own && _issuing is var (clock, logger) ? own.At(clock.GetUtcNow(), logger) : _issued;

    private SslServerAuthenticationOptions ForServer(Func<Loaded, TlsMaterial> endpoint)
    {
        Loaded now = _now;
        return endpoint(now).ForServer(IssuedOf(now));
    }

    private SslClientAuthenticationOptions RpcClientOf(Loaded now, string datacenter)
    {
        SslClientAuthenticationOptions options = now.Rpc.ForClient(IssuedOf(now));
        options.TargetHost = $"server.{datacenter}.{now.Config.Domain}";
        bool verify = now.Config.VerifyServerHostname || now.Config.InternalRpc.VerifyOutgoing;
        SslPolicyErrors ignored = now.Config.VerifyServerHostname ? SslPolicyErrors.None : SslPolicyErrors.RemoteCertificateNameMismatch;

        // ca_file may contain the root of the mesh, whose services and client agents are no servers.
        options.RemoteCertificateValidationCallback = (_, certificate, chain, errors) => certificate is X509Certificate2 shown
            && (!verify || (now.Rpc.Judge(chain, errors) & ~ignored) == SslPolicyErrors.None)
            && !CaCertificates.IdentitiesOf(shown).Any(static id => id.Kind is SpiffeKind.Service or SpiffeKind.Agent);
        return options;
    }

    private static bool Verifies(TlsConfig config) =>
        config.InternalRpc.VerifyIncoming || config.InternalRpc.VerifyOutgoing || config.VerifyServerHostname;

    private sealed class Loaded
    {
        /// <summary>Empty if the certificate is accepted. Building a chain is slow, and the files of this object do not change.</summary>
        private string? _distrust;

        public Loaded(TlsConfig config)
        {
            bool getsCertificate = config.AutoEncrypt.Tls || config.IssuesOwn;
            Config = config;
            Https = new TlsMaterial(config.Https, getsCertificate);
            Rpc = new TlsMaterial(config.InternalRpc, getsCertificate);
            ConfiguredCas = Rpc.Anchors;
            if (FollowedCas.Find(config, ConfiguredCas) is { } followed)
            {
                Rpc = new TlsMaterial(config.InternalRpc with { CaFile = followed }, getsCertificate);
                IsFollowing = true;
            }

            Own = config.IssuesOwn ? new ServerCertificates(config, Rpc.Anchors) : null;
        }

        public TlsConfig Config { get; }

        public TlsMaterial Https { get; }

        public TlsMaterial Rpc { get; }

        /// <summary>Those of <see cref="Rpc"/>, unless <see cref="FollowedCas"/> have replaced them.</summary>
        public IReadOnlyList<X509Certificate2> ConfiguredCas { get; }

        /// <summary>Whether <see cref="FollowedCas"/> have replaced the configured ones.</summary>
        public bool IsFollowing { get; }

        /// <summary>Null without <c>tls.ca_key_file</c>.</summary>
        public ServerCertificates? Own { get; }

        public bool NeedsOwn => !Rpc.HasCertificate || !Https.HasCertificate;

        public string? FindDistrust(DateTimeOffset now)
        {
            _distrust ??= Rpc.Chain.Length > 0 && TrustChange.FindError(Rpc, Rpc.Chain, now) is { } error
                ? $"the agent's CA does not accept its certificate {Config.InternalRpc.CertFile}: {error}"
                : string.Empty;
            return _distrust.Length > 0 ? _distrust : null;
        }
    }
}
