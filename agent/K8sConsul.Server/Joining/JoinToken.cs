using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;
using K8sConsul.Server.Joining.Wire;

namespace K8sConsul.Server.Joining;

/// <summary>
/// A join token as a machine gets it: where the servers are, how to verify them, and the secret. Its text is <see cref="Prefix"/> and a
/// <see cref="JoinTokenBody"/> in Base64url, which needs no quotes in a shell, in YAML or in HCL.
/// </summary>
public sealed record JoinToken
{
    public const string Prefix = "k8sconsul-join.";
    public const int SecretBytes = 32;
    public const int AddressesMax = 16;

    /// <summary>All CAs together. In PEM they must fit into the server's reply, beside an RSA key.</summary>
    public const int AuthorityBytesMax = 6 * 1024;

    /// <summary>Above the longest token that the other bounds allow.</summary>
    public const int LengthMax = 24 * 1024;

    private const int SignatureBytesMax = 2048;

    public required string Id { get; init; }

    public required string Datacenter { get; init; }

    public required string Domain { get; init; }

    /// <summary>The servers' RPC ports, each as <c>host:port</c>.</summary>
    public required IReadOnlyList<string> Addresses { get; init; }

    /// <summary>In DER.</summary>
    public required IReadOnlyList<byte[]> Authorities { get; init; }

    public required byte[] Secret { get; init; }

    public bool IsServer { get; init; }

    /// <summary>See <see cref="JoinSignature"/>. Empty for a client token, and until a server token is signed.</summary>
    public byte[] Signature { get; init; } = [];

    /// <summary>The name that a server's certificate must have.</summary>
    public string ServerName => $"server.{Datacenter}.{Domain}";

    /// <param name="text">White space around it is ignored.</param>
    /// <param name="error">Empty if the token is valid. It never repeats a part of the text.</param>
    public static JoinToken? TryParse(string text, out string error)
    {
        ReadOnlySpan<char> trimmed = text.AsSpan().Trim();
        if (trimmed.Length > LengthMax || !trimmed.StartsWith(Prefix, StringComparison.Ordinal))
        {
            error = $"this is no join token: one begins with {Prefix} and has at most {LengthMax} characters";
            return null;
        }

        JoinToken? token = Decode(trimmed[Prefix.Length..]);
        string? fault = token is { Secret.Length: SecretBytes } ? token.FindError() : "it is truncated or damaged; copy all of it again";
        error = fault is null ? string.Empty : $"the join token is invalid: {fault}";
        return fault is null ? token : null;
    }

    /// <summary>Splits <c>host:port</c>. An IPv6 address stands in brackets.</summary>
    public static bool TrySplitAddress(string address, out string host, out ushort port)
    {
        int colon = address.LastIndexOf(':');
        host = address[..Math.Max(colon, 0)];
        if (!ushort.TryParse(address.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out port) || port == 0)
        {
            return false;
        }

        if (host is ['[', .. var inner, ']'])
        {
            host = inner;
            return HostText.IsAddress(inner);
        }

        return HostText.IsName(host);
    }

    /// <summary>The form in which Raft has a secret. The secrets are random, so they need no salt.</summary>
    public static string Hash(ReadOnlySpan<byte> secret) => Convert.ToHexStringLower(SHA256.HashData(secret));

    /// <summary>A CA in DER as PEM, with a line break at its end.</summary>
    public static string ToPem(byte[] authority) => PemEncoding.WriteString("CERTIFICATE", authority) + "\n";

    /// <returns>Why no machine could use the token, or null.</returns>
    public string? FindError()
    {
        if (Uuid.Parse(Id) is not null || !HostText.IsName(Datacenter) || !HostText.IsName(Domain) || Signature.Length > SignatureBytesMax)
        {
            return "its ID, datacenter, domain or signature is malformed";
        }

        if (Addresses.Count is 0 or > AddressesMax || !Addresses.All(static address => TrySplitAddress(address, out _, out _)))
        {
            return $"it needs 1 to {AddressesMax} addresses of the form host:port";
        }

        if (Authorities.Count == 0 || Authorities.Sum(static authority => authority.Length) > AuthorityBytesMax)
        {
            return $"it needs CA certificates of at most {AuthorityBytesMax} bytes together";
        }

        return Authorities.All(IsCertificate) ? null : "a CA certificate is malformed";
    }

    /// <summary>The caller disposes them.</summary>
    public X509Certificate2Collection LoadAuthorities() => new PemText(string.Concat(Authorities.Select(ToPem))).Certificates();

    /// <summary>The text, which contains the secret.</summary>
    public string Encode()
    {
        var body = new JoinTokenBody
        {
            Id = Id,
            Datacenter = Datacenter,
            Domain = Domain,
            Addresses = { Addresses },
            Authorities = { Authorities.Select(static authority => ByteString.CopyFrom(authority)) },
            IsServer = IsServer,
            Signature = ByteString.CopyFrom(Signature),
            Secret = ByteString.CopyFrom(Secret),
        };
        return Prefix + Base64Url.EncodeToString(body.ToByteArray());
    }

    /// <summary>For logs: never the secret.</summary>
    public override string ToString() => $"join token {Id}";

    private static JoinToken? Decode(ReadOnlySpan<char> encoded)
    {
        JoinTokenBody body;
        try
        {
            body = JoinTokenBody.Parser.ParseFrom(Base64Url.DecodeFromChars(encoded));
        }
        catch (Exception failure) when (failure is FormatException or InvalidProtocolBufferException)
        {
            return null;
        }

        return new JoinToken
        {
            Id = body.Id,
            Datacenter = body.Datacenter,
            Domain = body.Domain,
            Addresses = [.. body.Addresses],
            Authorities = [.. body.Authorities.Select(static authority => authority.ToByteArray())],
            IsServer = body.IsServer,
            Signature = body.Signature.ToByteArray(),
            Secret = body.Secret.ToByteArray(),
        };
    }

    private static bool IsCertificate(byte[] authority)
    {
        try
        {
            new PemText(ToPem(authority)).FirstCertificate().Dispose();
            return true;
        }
        catch (CryptographicException)
        {
            return false;
        }
    }
}
