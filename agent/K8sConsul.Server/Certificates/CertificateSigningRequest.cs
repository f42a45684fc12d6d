using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Go;
using K8sConsul.Server.Rpc.Wire;

namespace K8sConsul.Server.Certificates;

/// <summary>A client agent's request for a certificate, after validation.</summary>
/// <param name="Node">The agent's node name. The request's token must grant <c>node:write</c> for it.</param>
/// <param name="Key">The public key. The sender has proved that it has the private key.</param>
/// <param name="Encoded">The PKCS #10 request that the key is from.</param>
internal sealed record CertificateSigningRequest(
    string Node, string Datacenter, PublicKey Key, byte[] Encoded, IReadOnlyList<string> Names, IReadOnlyList<IPAddress> Addresses)
{
    /// <summary>The maximum length of a host name (RFC 1035).</summary>
    public const int NameLengthMax = 253;

    private const int NodeLengthMax = 255;

    /// <summary>The maximum number of DNS names, and separately of IP addresses.</summary>
    private const int AlternativeNamesMax = 64;

    /// <param name="datacenter">This server's datacenter.</param>
    /// <param name="domains">Consul's DNS domains, in which the servers of all datacenters have their names.</param>
    /// <param name="error">The reason why the request is refused; empty if it is accepted.</param>
    public static CertificateSigningRequest? TryRead(SignRequest request, string datacenter, IReadOnlyList<string> domains, out string error)
    {
        error = Validate(request, datacenter, domains) ?? string.Empty;
        if (error.Length > 0)
        {
            return null;
        }

        var addresses = new List<IPAddress>();
        foreach (string text in request.Addresses)
        {
            if (!IPAddress.TryParse(text, out IPAddress? address))
            {
                error = $"{GoText.Quote(text)} is no IP address";
                return null;
            }

            addresses.Add(address);
        }

        byte[] encoded = request.Request.ToByteArray();
        return ReadKey(encoded, out error) is { } key
            ? new CertificateSigningRequest(request.Node, request.Datacenter, key, encoded, [.. request.Names], addresses)
            : null;
    }

    private static string? Validate(SignRequest request, string datacenter, IReadOnlyList<string> domains)
    {
        if (request.Node.Length is 0 or > NodeLengthMax)
        {
            return "the request names no node";
        }

        if (!string.Equals(request.Datacenter, datacenter, StringComparison.Ordinal))
        {
            return $"the request is for datacenter {GoText.Quote(request.Datacenter)}, and this is {GoText.Quote(datacenter)}";
        }

        if (request.Names.Count > AlternativeNamesMax || request.Addresses.Count > AlternativeNamesMax)
        {
            return $"the request has more than {AlternativeNamesMax} names or addresses";
        }

        return request.Names.FirstOrDefault(name => !IsForClients(name, datacenter, domains)) is { } refused
            ? $"{GoText.Quote(refused)} is no host name that a client may have"
            : null;
    }

    /// <summary>
    /// Whether a client may have this DNS name. A server's name, or a wildcard that matches it, would let the client impersonate a server.
    /// </summary>
    private static bool IsForClients(string name, string datacenter, IReadOnlyList<string> domains)
    {
        string host = name.StartsWith("*.", StringComparison.Ordinal) ? "server" + name[1..] : name;
        return host.Length is > 0 and <= NameLengthMax
            && host.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_')
            && !(host + ".").StartsWith($"server.{datacenter}.", StringComparison.OrdinalIgnoreCase)
            && !NamesServer(host, domains);
    }

    /// <summary>One root serves all datacenters, so a server's name in any of them is reserved. The names of DNS lookups are not.</summary>
    private static bool NamesServer(string host, IReadOnlyList<string> domains) =>
        host.TrimEnd('.').ToLowerInvariant().Split('.', 3) is ["server", var datacenter, var domain]
        && datacenter is not ("service" or "node" or "query" or "connect" or "ingress" or "virtual" or "addr")
        && domains.Any(known => known.Trim('.').Equals(domain, StringComparison.OrdinalIgnoreCase));

    private static PublicKey? ReadKey(byte[] signingRequest, out string error)
    {
        try
        {
            // This throws unless the request is signed by the key that it contains. The names in the request are ignored.
            PublicKey key = CertificateRequest.LoadSigningRequest(signingRequest, HashAlgorithmName.SHA256).PublicKey;
            using ECDsa? curve = key.GetECDsaPublicKey();
            error = curve is null ? "the key of the signing request is not ECDSA" : string.Empty;
            return curve is null ? null : key;
        }
        catch (CryptographicException)
        {
            error = "the signing request is damaged, or not signed by its own key";
            return null;
        }
    }
}
