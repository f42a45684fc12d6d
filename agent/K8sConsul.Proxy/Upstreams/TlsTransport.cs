using System.Net.Security;
using K8sConsul.Contracts.Client;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Identity;
using K8sConsul.Proxy.Security;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>Calls instances outside the mesh with TLS.</summary>
internal abstract record TlsTransport : OutsideTransport
{
    public abstract SslClientAuthenticationOptions TlsOptions(InstanceAddress instance, Offer offer, ServiceContext service);

    /// <summary>Changes when the CAs or the own certificate do. Null if a change of them replaces this record.</summary>
    public virtual string? DigestOfFiles(ServiceContext service) => null;

    /// <summary>The caller adds a validation callback, which must call <see cref="TrustedAuthorities.Judge"/>.</summary>
    /// <param name="own">Null unless TLS is mutual.</param>
    protected static SslClientAuthenticationOptions OptionsFor(
        string serverName, TrustedAuthorities roots, SslStreamCertificateContext? own, Offer offer, ServiceContext service) => new()
        {
            TargetHost = serverName,
            ClientCertificateContext = own,
            CertificateChainPolicy = roots.Policy(service.Runtime.Time.GetUtcNow()),
            EnabledSslProtocols = TlsPolicy.Of(config: null, warnings: []).Versions,

            // The runtime finds a session by the server name, in a cache that does not tell services or their CAs apart.
            AllowTlsResume = false,
            AllowRenegotiation = false,
            ApplicationProtocols = offer switch
            {
                Offer.Http2 => [SslApplicationProtocol.Http2],
                Offer.Http1 => [SslApplicationProtocol.Http11],
                _ => null,
            },
        };
}
