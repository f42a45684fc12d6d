using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Client;
using K8sConsul.State.Records;

namespace K8sConsul.Server.Certificates.Vault;

/// <summary>Checks that Vault signed what was asked for. Its roles and issuers can be changed by others. Pure.</summary>
/// <remarks>An error completes the sentence "Vault returned a certificate that".</remarks>
internal static class VaultResults
{
    private const string OtherKey = "is for another key";

    /// <summary>How far Vault's clock may be ahead before a lifetime looks too long.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(5);

    /// <summary>A shorter lifetime is accepted: the mount or the issuer may limit it, and agents then renew sooner.</summary>
    public static string? FindLeafError(
        X509Certificate2 signed, LeafProfile leaf, AgentCaRecord issuer, DateTimeOffset now) => signed switch
    {
        _ when !HasKey(signed, leaf.Key) => OtherKey,
        _ when IsCa(signed) => "is a CA and not a leaf",
        _ when !HasExactNames(signed, leaf) => "has other names than were requested",
        _ when Lifetime.Of(signed).NotAfter > now + leaf.Ttl + Tolerance => "lasts longer than was requested",
        _ when !CaCertificates.Verify(signed, [], CaCertificates.Parse(issuer.IntermediateCertificate), now) =>
            "is not valid now for the CA's intermediate; check the clocks",
        _ => null,
    };

    public static string? FindCaError(X509Certificate2 signed, PublicKey key, string root, DateTimeOffset now) => signed switch
    {
        _ when !HasKey(signed, key) => OtherKey,
        _ when !IsCa(signed) => "is not a CA",
        _ when new TrustedAuthorities(CaCertificates.Parse(root)).FindError(signed, [], now) is { } error =>
            $"is not valid now for the CA's root: {error}; check the clocks, and the default issuer of RootPKIPath",
        _ => null,
    };

    private static bool HasKey(X509Certificate2 signed, PublicKey key) =>
        signed.PublicKey.EncodedKeyValue.RawData.AsSpan().SequenceEqual(key.EncodedKeyValue.RawData);

    private static bool IsCa(X509Certificate2 signed) =>
        signed.Extensions.OfType<X509BasicConstraintsExtension>().Any(static constraints => constraints.CertificateAuthority);

    private static bool HasExactNames(X509Certificate2 signed, LeafProfile leaf)
    {
        if (signed.Extensions.OfType<X509SubjectAlternativeNameExtension>().ToList() is not [var names])
        {
            return false;
        }

        try
        {
            List<string> dnsNames = [.. names.EnumerateDnsNames()];
            List<IPAddress> addresses = [.. names.EnumerateIPAddresses()];
            return CountOf(names) == 1 + dnsNames.Count + addresses.Count
                && CaCertificates.IdentitiesOf(signed) is [var identity]
                && identity == leaf.Identity
                && dnsNames.ToHashSet(StringComparer.OrdinalIgnoreCase).SetEquals(leaf.DnsNames)
                && addresses.Select(Unmapped).ToHashSet().SetEquals(leaf.Addresses.Select(Unmapped));
        }
        catch (Exception failure) when (failure is AsnContentException or CryptographicException)
        {
            return false;
        }
    }

    /// <summary>Go writes an IPv4-mapped address with four bytes.</summary>
    private static IPAddress Unmapped(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;

    private static int CountOf(X509Extension names)
    {
        int count = 0;
        for (AsnReader reader = new AsnReader(names.RawData, AsnEncodingRules.DER).ReadSequence(); reader.HasData; count++)
        {
            reader.ReadEncodedValue();
        }

        return count;
    }
}
