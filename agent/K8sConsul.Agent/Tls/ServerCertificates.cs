using System.Net;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using K8sConsul.Agent.Configuration;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Contracts.Client;
using K8sConsul.Server.Settings;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Tls;

/// <summary>Issues a server's own certificates with <c>tls.ca_key_file</c>. Their keys stay in memory. It is thread-safe.</summary>
/// <remarks>
/// Each handshake asks for the certificate of its time. So there is no timer that a suspended machine or a corrected clock could miss,
/// and a renewal needs neither a quorum nor a disk.
/// </remarks>
internal sealed partial class ServerCertificates
{
    private const int LifetimeDays = 90;

    /// <summary>Peers whose clocks are behind by less accept a new certificate.</summary>
    private static readonly TimeSpan _backdating = TimeSpan.FromDays(1);

    /// <summary>From the beginning of the validity. Thirty days are then left.</summary>
    private static readonly TimeSpan _renewalAge = TimeSpan.FromDays(60);

    /// <summary>A clock that is set back by more has used up too much of the backdating.</summary>
    private static readonly TimeSpan _stepBackMax = TimeSpan.FromHours(1);

    private readonly X509Certificate2 _authority;
    private readonly PemText _key;
    private readonly CertificateWish _wish;
    private readonly Lock _lock = new();

    /// <summary>Null before the first use. Guarded by <see cref="_lock"/>.</summary>
    private (DateTimeOffset Start, SslStreamCertificateContext Certificate)? _current;

    /// <param name="anchors">The CAs that the server trusts for RPC. The key must belong to one of them.</param>
    /// <exception cref="TlsRefusedException">The key cannot sign a certificate that the server itself would accept.</exception>
    public ServerCertificates(TlsConfig config, IReadOnlyList<X509Certificate2> anchors)
    {
        Key = GoFile.TryReadAll(config.CaKeyFile, CertificateFiles.BytesMax, out string error) is { } content
            ? Encoding.UTF8.GetString(content)
            : throw Refusal(error);
        _key = new PemText(Key, config.CaKeyFile);
        _authority = FindAuthority(anchors);
        TlsEndpointConfig rpc = config.InternalRpc;
        Authority = CertificateValidity.Of(CertificateValidity.AgentCa, rpc.CaFile.Length > 0 ? rpc.CaFile : rpc.CaPath, _authority);
        _wish = FindAllowedWish(config);
    }

    /// <summary>The CA's key, in PEM.</summary>
    public string Key { get; }

    /// <summary>Of the CA that signs.</summary>
    public CertificateValidity Authority { get; }

    /// <summary>The present certificate, or a new one if the present one does not fit the time.</summary>
    public SslStreamCertificateContext At(DateTimeOffset now, ILogger logger)
    {
        DateTimeOffset start = StartFor(now);
        lock (_lock)
        {
            if (_current is { } current && start >= current.Start - _stepBackMax && start + _backdating < current.Start + _renewalAge)
            {
                return current.Certificate;
            }

            // The constructor has issued the same, and the time is within the CA's validity.
            X509Certificate2 issued = TryIssue(_wish, start, out string error) ?? throw new CryptographicException(error);
            SslStreamCertificateContext certificate = TlsIdentity.Of(issued, _authority.Issuer == _authority.Subject ? [] : [_authority]);
            _current = (start, certificate);
            LogIssued(logger, start.UtcDateTime, start.UtcDateTime.AddDays(LifetimeDays));
            return certificate;
        }
    }

    private static TlsRefusedException Refusal(string reason) => new($"tls.ca_key_file: {reason}");

    private static bool IsHostName(string name) => Ascii.IsValid(name) && Uri.CheckHostName(name) == UriHostNameType.Dns;

    /// <summary>A clock outside the CA's validity, as in 1970, must not stop the server. The diagnosis reports it.</summary>
    private DateTimeOffset StartFor(DateTimeOffset now)
    {
        long latest = Math.Max(Authority.NotAfter.AddSeconds(-1).UtcTicks, Authority.NotBefore.UtcTicks);
        return new DateTimeOffset(Math.Clamp(now.UtcTicks - _backdating.Ticks, Authority.NotBefore.UtcTicks, latest), TimeSpan.Zero);
    }

    /// <summary>A CA that was extended has two certificates for one key, of which the later one counts.</summary>
    private X509Certificate2 FindAuthority(IReadOnlyList<X509Certificate2> anchors)
    {
        string error = "neither ca_file nor ca_path is set";
        foreach (X509Certificate2 anchor in anchors.OrderByDescending(static anchor => anchor.NotAfter))
        {
            using CertificateAuthority? opened = TryOpen(anchor, out error);
            if (opened is not null)
            {
                return anchor;
            }
        }

        throw Refusal($"{_key.Name} is not the key of a CA that this server trusts: {error}");
    }

    /// <summary>Other agents need only the first name. The others are for HTTPS, unless name constraints forbid them.</summary>
    private CertificateWish FindAllowedWish(TlsConfig config)
    {
        string name = $"server.{config.Datacenter}.{config.Domain}";
        if (!Ascii.IsValid(name))
        {
            throw Refusal($"a certificate cannot have the name {name}");
        }

        OidCollection serverAndClient = [new Oid("1.3.6.1.5.5.7.3.1"), new Oid("1.3.6.1.5.5.7.3.2")];
        var least = new CertificateWish(name, [name], Addresses: [], serverAndClient, LifetimeDays);
        CertificateWish local = least with
        {
            Names = [name, "localhost"],
            Addresses = [.. config.AdvertisedAddresses.Union([IPAddress.Loopback, IPAddress.IPv6Loopback])],
        };
        CertificateWish full = IsHostName(config.NodeName) ? local with { Names = [.. local.Names, config.NodeName] } : local;
        string error = string.Empty;
        foreach (CertificateWish wish in new[] { full, local, least })
        {
            using X509Certificate2? trial = TryIssue(wish, Authority.NotBefore, out error);
            if (trial is not null)
            {
                return wish;
            }
        }

        throw Refusal($"its CA cannot sign a certificate for {name}: {error}");
    }

    private CertificateAuthority? TryOpen(X509Certificate2 authority, out string error) =>
        CertificateAuthority.TryOpen(new PemText(authority.ExportCertificatePem()), _key, out error);

    private X509Certificate2? TryIssue(CertificateWish wish, DateTimeOffset start, out string error)
    {
        using CertificateAuthority? authority = TryOpen(_authority, out error);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2? certificate = authority?.TryCertify(new PublicKey(key), wish, start, out error);
        return certificate?.CopyWithPrivateKey(key);
    }

    [LoggerMessage(3058, LogLevel.Information, "issued this server's TLS certificate: valid_from={Start:u} valid_until={End:u}")]
    private static partial void LogIssued(ILogger logger, DateTime start, DateTime end);
}
