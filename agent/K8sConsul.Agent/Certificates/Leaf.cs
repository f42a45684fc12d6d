using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Mesh;
using K8sConsul.Server.Certificates;

namespace K8sConsul.Agent.Certificates;

/// <summary>A service's certificate with its private key. Immutable.</summary>
internal sealed class Leaf
{
    /// <summary>Prevents a loop of renewals when the CA is about to expire, or the clocks differ.</summary>
    private static readonly TimeSpan RenewalDelayMin = TimeSpan.FromSeconds(10);

    private readonly SignedLeaf _signed;
    private readonly string _keyPem;
    private readonly string _serial;
    private readonly SpiffeId _identity;
    private readonly DateTimeOffset _notBefore;
    private readonly DateTimeOffset _renewAt;
    private readonly CaVersion _requestedAt;
    private readonly double _jitter;

    /// <param name="requestedAt">What the agent knew before the request. The leaf is never older, and may be newer.</param>
    /// <param name="jitter">0 to 1.</param>
    public Leaf(SignedLeaf signed, ECDsa key, CaVersion requestedAt, DateTimeOffset now, double jitter)
    {
        using X509Certificate2 certificate = new PemText(signed.CertPem).FirstCertificate();
        (_signed, _requestedAt, _jitter) = (signed, requestedAt, jitter);
        _keyPem = key.ExportECPrivateKeyPem() + "\n";
        _serial = CaCertificates.Hex(certificate.SerialNumberBytes.Span.TrimStart((byte)0));
        _identity = CaCertificates.IdentitiesOf(certificate).Single();
        _notBefore = new DateTimeOffset(certificate.NotBefore.ToUniversalTime());
        NotAfter = new DateTimeOffset(certificate.NotAfter.ToUniversalTime());
        DateTimeOffset due = _notBefore + ((NotAfter - _notBefore) * (0.6 + (0.3 * jitter)));
        _renewAt = due > now + RenewalDelayMin ? due : now + RenewalDelayMin;
    }

    public ulong Index => _signed.Index;

    public DateTimeOffset NotAfter { get; }

    /// <summary>At 60 to 90 % of the lifetime, within <paramref name="spread"/> of a rotation, or at once for other DNS names.</summary>
    public DateTimeOffset RenewAt(CaVersion ca, TimeSpan spread)
    {
        LeafVersion wanted = ReferenceEquals(ca, _requestedAt) ? _signed.Version : ca.Status.VersionOf(_identity.Name);
        DateTimeOffset outdated = wanted == _signed.Version ? _renewAt
            : wanted.DnsNames == _signed.Version.DnsNames ? ca.ReceivedAt + (spread * _jitter)
            : ca.ReceivedAt;
        return outdated < _renewAt ? outdated : _renewAt;
    }

    public void Write(GoJsonWriter json)
    {
        json.BeginObject();
        json.Name("SerialNumber"u8);
        json.String(_serial);
        json.Name("CertPEM"u8);
        json.String(_signed.CertPem);
        json.Name("PrivateKeyPEM"u8);
        json.String(_keyPem);
        json.Name("Service"u8);
        json.String(_identity.Name);
        json.Name("ServiceURI"u8);
        json.String(_identity.ToString());
        json.Name("ValidAfter"u8);
        json.String(Format(_notBefore));
        json.Name("ValidBefore"u8);
        json.String(Format(NotAfter));
        json.Name("CreateIndex"u8);
        json.Number(Index);
        json.Name("ModifyIndex"u8);
        json.Number(Index);
        json.EndObject();
    }

    private static string Format(DateTimeOffset time) => time.UtcDateTime.ToString("s", CultureInfo.InvariantCulture) + "Z";
}
