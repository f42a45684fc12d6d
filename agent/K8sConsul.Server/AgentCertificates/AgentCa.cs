using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Certificates;
using K8sConsul.State.Records;

namespace K8sConsul.Server.AgentCertificates;

/// <summary>An authority that signs certificates for client agents. Told the time, and free of state and network.</summary>
internal sealed class AgentCa
{
    /// <summary>As Consul's for agents: 72 hours.</summary>
    public const int CertificateDays = 3;

    private const int Days = 3650;

    /// <summary>By RFC 5280.</summary>
    private const int CommonNameLengthMax = 64;

    /// <summary>Clocks differ: what is signed now must be good on a machine that is behind by this much.</summary>
    private static readonly TimeSpan ClockSkew = TimeSpan.FromMinutes(1);

    /// <summary>Clients use it for servers, and for their own HTTPS port.</summary>
    private static readonly OidCollection Usages = [new Oid("1.3.6.1.5.5.7.3.2"), new Oid("1.3.6.1.5.5.7.3.1")];

    private readonly CertificateAuthority _signer;

    /// <exception cref="InvalidDataException">The record does not hold a certificate and its key.</exception>
    public AgentCa(AgentCaRecord record)
    {
        _signer = CertificateAuthority.TryOpen(record.Certificate, record.Key, out string error)
            ?? throw new InvalidDataException($"the authority {record.Id} for agents' certificates cannot be used: {error}");
        TrustDomain = record.Id[AgentCaRecord.OwnPrefix.Length..] + ".consul";
        Record = record;
        Root = X509Certificate2.CreateFromPem(record.Certificate);
    }

    /// <summary>What certificates of this authority are verified with.</summary>
    public X509Certificate2 Root { get; }

    public AgentCaRecord Record { get; }

    /// <summary>SPIFFE's name for the cluster.</summary>
    public string TrustDomain { get; }

    /// <param name="id">A new UUID; names the trust domain of SPIFFE too.</param>
    public static AgentCaRecord Create(string id, DateTimeOffset now)
    {
        IssuedCertificate made = CertificateAuthority.Create(Days, permitted: [], now - ClockSkew);
        return new AgentCaRecord { Id = AgentCaRecord.OwnPrefix + id, Certificate = made.Certificate, Key = made.Key };
    }

    /// <summary>In the middle of its life the next one takes over, so that it outlives whatever it has signed.</summary>
    public bool IsYoung(DateTimeOffset now) => Root.NotAfter.ToUniversalTime() - now.UtcDateTime > TimeSpan.FromDays(Days / 2);

    /// <returns>PEM; null with an <paramref name="error"/> where nobody would accept the certificate.</returns>
    public string? TrySign(CertificateSigningRequest wish, DateTimeOffset now, out string error)
    {
        var identity = new Uri($"spiffe://{TrustDomain}/agent/client/dc/{Uri.EscapeDataString(wish.Datacenter)}/id/{Uri.EscapeDataString(wish.Node)}");
        using X509Certificate2? signed = _signer.TryCertify(
            wish.Key,
            new CertificateWish(CommonName(wish.Node), wish.Names, wish.Addresses, Usages, CertificateDays) { Identity = identity },
            now - ClockSkew,
            out error);
        return signed?.ExportCertificatePem();
    }

    /// <summary>As Consul's. Programs look at the SPIFFE name.</summary>
    private string CommonName(string node)
    {
        string suffix = $".agnt.{TrustDomain[..8]}.consul";
        return string.Concat(node.Where(char.IsAsciiLetterOrDigit).Take(CommonNameLengthMax - suffix.Length)).ToLowerInvariant() + suffix;
    }
}
