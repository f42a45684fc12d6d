using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Api;
using K8sConsul.Go;
using K8sConsul.Mesh;

namespace K8sConsul.Server.Certificates;

/// <summary>The contents of a leaf certificate.</summary>
/// <param name="SigningRequest">A PKCS #10 request for <paramref name="Key"/>. Vault needs it, and takes only the key from it.</param>
/// <exception cref="ApiRefusedException">No leaf can have this identity.</exception>
internal sealed record LeafProfile(SpiffeId Identity, PublicKey Key, byte[] SigningRequest, TimeSpan Ttl)
{
    public SpiffeId Identity { get; init => field = RequireValid(value); } = RequireValid(Identity);

    public IReadOnlyList<string> DnsNames { get; init; } = [];

    public IReadOnlyList<IPAddress> Addresses { get; init; } = [];

    /// <summary>Null means a random serial number. Vault always chooses its own.</summary>
    public ulong? Serial { get; init; }

    /// <summary>A short-lived leaf whose key is thrown away. Signing and verifying it shows that an issuer works.</summary>
    public static LeafProfile Probe(string trustDomain)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=probe", key, HashAlgorithmName.SHA256);
        var id = SpiffeId.ForService(trustDomain, "probe", "probe");
        return new LeafProfile(id, request.PublicKey, request.CreateSigningRequest(), TimeSpan.FromMinutes(10));
    }

    /// <exception cref="ApiRefusedException">
    /// The identity has no URI that verifiers would read back unchanged. The status 400 tells the agent that the CA is not at fault.
    /// </exception>
    public static SpiffeId RequireValid(SpiffeId identity)
    {
        string uri = identity.ToString();
        if (uri.Length > SpiffeId.LengthMax)
        {
            throw ApiRefusedException.BadRequest(
                $"the name is too long: its SPIFFE ID has {uri.Length} characters when it is escaped, and may have {SpiffeId.LengthMax}");
        }

        if (!SpiffeId.TryParse(uri, out SpiffeId? parsed) || parsed != identity)
        {
            throw ApiRefusedException.BadRequest($"SPIFFE ID is not in the expected format: {GoText.Quote(uri)}");
        }

        return identity;
    }
}
