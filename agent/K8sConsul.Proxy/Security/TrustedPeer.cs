using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Security;

/// <summary>A peered cluster. Its roots are never mixed with ours or another peer's, so they vouch only for its own trust domain.</summary>
/// <remarks>It compares by value, because it is part of a cluster's configuration.</remarks>
internal sealed class TrustedPeer(FeedPeer peer) : IEquatable<TrustedPeer>
{
    private readonly FeedPeer _peer = peer with { Exports = [] };
    private readonly Lazy<X509Certificate2Collection> _roots = new(() => Parse(peer.Roots));

    public string Name => _peer.Name;

    public string TrustDomain => _peer.TrustDomain;

    /// <summary>The domain of all names from <see cref="SniOf"/>.</summary>
    public string SniDomain => SniNames.Exports(_peer.NameAtPeer, TrustDomain);

    public bool Equals(TrustedPeer? other) => _peer == other?._peer;

    public override bool Equals(object? obj) => Equals(obj as TrustedPeer);

    public override int GetHashCode() => HashCode.Combine(Name, TrustDomain);

    /// <summary>The TLS server name under which the peer's mesh gateways offer one of its services to this cluster.</summary>
    public string SniOf(string service) => SniNames.Peered(service, _peer.NameAtPeer, TrustDomain);

    /// <param name="handshake">The handshake's own attempt with our roots. It has the intermediates that were sent, and the time.</param>
    /// <returns>The peer's service that the certificate names.</returns>
    /// <exception cref="AuthenticationException">It names none, or does not chain to the peer's roots.</exception>
    public SpiffeId Verify(X509Certificate2 leaf, X509Chain handshake)
    {
        if (Credentials.IdentityOf(leaf) is not { } id || id.TrustDomain != TrustDomain)
        {
            throw new AuthenticationException($"the certificate names no service of the peer {Name}");
        }

        using var chain = new X509Chain { ChainPolicy = handshake.ChainPolicy.Clone() };
        chain.ChainPolicy.CustomTrustStore.Clear();
        try
        {
            chain.ChainPolicy.CustomTrustStore.AddRange(_roots.Value);
            if (chain.Build(leaf))
            {
                return id;
            }

            string reasons = string.Join(", ", chain.ChainStatus.Select(static status => status.StatusInformation));
            throw new AuthenticationException($"the certificate is not trusted by the roots of the peer {Name}: {reasons}");
        }
        catch (CryptographicException failure)
        {
            throw new AuthenticationException($"the certificate or the roots of the peer {Name} cannot be read", failure);
        }
        finally
        {
            foreach (X509ChainElement element in chain.ChainElements)
            {
                element.Certificate.Dispose();
            }
        }
    }

    private static X509Certificate2Collection Parse(string pem)
    {
        X509Certificate2Collection roots = [];
        roots.ImportFromPem(pem);
        return roots;
    }
}
