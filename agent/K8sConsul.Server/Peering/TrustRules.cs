using System.Security.Cryptography.X509Certificates;
using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.Server.Certificates;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Peering;

/// <summary>Decides what becomes of the <see cref="TrustBundle"/> that a peer has sent. Pure.</summary>
internal static class TrustRules
{
    /// <summary>Of a bundle's JSON. It holds the 64 roots that a CA can have, with the default type of key.</summary>
    public const int BundleBytesMax = 64 * 1024;

    /// <summary>A trust domain ends TLS server names, which have at most 253 characters.</summary>
    private const int TrustDomainCharactersMax = 128;

    /// <remarks>
    /// Nothing is stored until both clusters have a mesh and one has a mesh gateway, so an upgrade alone stores nothing that an earlier
    /// release cannot read. Only our own gateway lets the peer call: it must not open the services that were exported for discovery by
    /// what it says about itself.
    /// </remarks>
    /// <param name="own">What this cluster tells that peer.</param>
    /// <param name="all">The stored peerings.</param>
    /// <returns>The record to store, which equals <paramref name="peering"/> if nothing changes.</returns>
    /// <exception cref="ApiRefusedException">400: the bundle is invalid, or its trust domain is in use or has changed.</exception>
    public static PeeringRecord Adopt(PeeringRecord peering, TrustBundle sent, TrustBundle own, IEnumerable<PeeringRecord> all)
    {
        bool isWanted = sent.HasMeshGateway || own.HasMeshGateway || peering.PeerTrustDomain.Length > 0;
        if (!isWanted || sent.TrustDomain.Length == 0 || own.TrustDomain.Length == 0)
        {
            return peering;
        }

        if (sent.TrustDomain.Length > TrustDomainCharactersMax
            || !SpiffeId.TryParse(SpiffeId.ForCa(sent.TrustDomain).ToString(), out SpiffeId? id)
            || id.Kind != SpiffeKind.Ca)
        {
            throw ApiRefusedException.BadRequest("the trust domain is invalid");
        }

        if (id.TrustDomain.Equals(own.TrustDomain, StringComparison.OrdinalIgnoreCase))
        {
            throw ApiRefusedException.BadRequest($"both clusters have the trust domain {id.TrustDomain}");
        }

        // The peer reads this error, so it does not name the other peering.
        if (RivalOf(peering, id.TrustDomain, all) is not null)
        {
            throw ApiRefusedException.BadRequest($"another peering has the trust domain {id.TrustDomain}");
        }

        // Nothing proves that a trust domain is the sender's. A peer that could change it could take any that becomes free.
        if (peering.PeerTrustDomain.Length > 0 && peering.PeerTrustDomain != id.TrustDomain)
        {
            throw ApiRefusedException.BadRequest(
                $"the trust domain has changed from {peering.PeerTrustDomain} to {id.TrustDomain}, which needs a new peering token");
        }

        PeeringBody.RequireName(sent.PeerName);
        return peering with
        {
            PeerTrustDomain = id.TrustDomain,
            PeerRoots = OnlyCertificates(sent.Roots),
            NameAtPeer = sent.PeerName,
            MayCallServices = peering.MayCallServices || own.HasMeshGateway,
        };
    }

    /// <returns>Another peering that has the trust domain, or null.</returns>
    public static PeeringRecord? RivalOf(PeeringRecord peering, string trustDomain, IEnumerable<PeeringRecord> all) =>
        all.FirstOrDefault(other =>
            other.Name != peering.Name && other.PeerTrustDomain.Equals(trustDomain, StringComparison.OrdinalIgnoreCase));

    /// <summary>Encodes the certificates again, so that no other text of the peer's reaches the state and the proxies.</summary>
    private static string OnlyCertificates(string pem)
    {
        X509Certificate2Collection roots = CaCertificates.Parse(pem);
        try
        {
            return roots.Count > 0
                ? roots.ExportCertificatePems() + "\n"
                : throw ApiRefusedException.BadRequest("the roots are no certificates");
        }
        finally
        {
            foreach (X509Certificate2 root in roots)
            {
                root.Dispose();
            }
        }
    }
}
