using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using K8sConsul.Contracts.Client;

namespace K8sConsul.TemplateRunner.Secrets;

/// <summary>Finds the result of a <c>pkiCert</c> call in rendered text. In any doubt it finds none, and a new one is issued.</summary>
internal static class CertificateSearch
{
    // The tags of GeneralName (RFC 5280, section 4.2.1.6).
    private const int EmailTag = 1;
    private const int DnsTag = 2;
    private const int UriTag = 6;
    private const int AddressTag = 7;

    private static readonly string[] NameParameters = ["alt_names", "ip_sans", "uri_sans"];

    /// <param name="text">The content of all files that may have a part of the result.</param>
    /// <param name="parameters">The call's arguments. The certificate must have exactly the names that they ask for.</param>
    /// <param name="needsCa">Whether a template uses the CA, which must then be in the text too.</param>
    public static PkiCertificate? Find(string text, IReadOnlyDictionary<string, string> parameters, bool needsCa)
    {
        List<X509Certificate2> certificates = PemBlock.CertificatesIn(text);
        try
        {
            // A file that writeToFile appends to also has earlier certificates, whose keys are gone.
            string[] keys = [.. PemBlock.KeysIn(text)];
            (X509Certificate2 Leaf, string? Key)[] usable = certificates
                .Where(certificate => !IsCa(certificate) && Satisfies(certificate, parameters))
                .Select(one => (Leaf: one, Key: parameters.ContainsKey("csr") ? string.Empty : Array.Find(keys, key => HasKey(one, key))))
                .Where(static pair => pair.Key is not null)
                .Take(2)
                .ToArray();
            if (usable is not [(var leaf, { } leafKey)])
            {
                return null;
            }

            List<X509Certificate2> chain = ChainOf(leaf, certificates);
            return needsCa && chain.Count == 0 ? null : PkiCertificate.Of(leaf, leafKey, chain);
        }
        catch (Exception malformed) when (malformed is CryptographicException or AsnContentException)
        {
            return null;
        }
        finally
        {
            certificates.ForEach(static certificate => certificate.Dispose());
        }
    }

    private static bool IsCa(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(static constraints => constraints.CertificateAuthority);

    private static bool Satisfies(X509Certificate2 certificate, IReadOnlyDictionary<string, string> parameters)
    {
        if (parameters.TryGetValue("csr", out string? csr))
        {
            // Vault takes the names from the request, so the request's key identifies the certificate.
            PemSection? request = new PemText(csr).Sections.FirstOrDefault(static section => section.Label == "CERTIFICATE REQUEST");
            return request is not null
                && CertificateRequest.LoadSigningRequest(request.Decode(), HashAlgorithmName.SHA256).PublicKey.ExportSubjectPublicKeyInfo()
                    .AsSpan().SequenceEqual(certificate.PublicKey.ExportSubjectPublicKeyInfo());
        }

        string commonName = parameters.GetValueOrDefault("common_name", string.Empty);
        IEnumerable<string> wanted = NameParameters
            .SelectMany(name => parameters.GetValueOrDefault(name, string.Empty).Split(',', StringSplitOptions.TrimEntries))
            .Where(static name => name.Length > 0)
            .Select(static name => IPAddress.TryParse(name, out IPAddress? address) ? address.ToString() : name);
        var names = new HashSet<string>(AlternativeNamesOf(certificate).Append(commonName), StringComparer.OrdinalIgnoreCase);
        return CommonNameOf(certificate).Equals(commonName, StringComparison.OrdinalIgnoreCase)
            && names.SetEquals(wanted.Append(commonName));
    }

    private static string CommonNameOf(X509Certificate2 certificate) => certificate.SubjectName.EnumerateRelativeDistinguishedNames()
        .FirstOrDefault(static name => !name.HasMultipleElements && name.GetSingleElementType().Value == "2.5.4.3")
        ?.GetSingleElementValue() ?? string.Empty;

    /// <summary>The framework lists only DNS names and addresses, and no URIs.</summary>
    private static IEnumerable<string> AlternativeNamesOf(X509Certificate2 certificate)
    {
        if (certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault() is not { } extension)
        {
            yield break;
        }

        AsnReader names = new AsnReader(extension.RawData, AsnEncodingRules.DER).ReadSequence();
        while (names.HasData)
        {
            int tag = names.PeekTag().TagValue;
            byte[] value = names.PeekContentBytes().ToArray();
            names.ReadEncodedValue();
            if (tag is EmailTag or DnsTag or UriTag)
            {
                yield return Encoding.ASCII.GetString(value);
            }
            else if (tag == AddressTag && value.Length is 4 or 16)
            {
                yield return new IPAddress(value).ToString();
            }
        }
    }

    private static bool HasKey(X509Certificate2 certificate, string key)
    {
        using X509Certificate2? pair = CertificateFiles.TryJoin(PemBlock.Encode(certificate), key, out _, out _);
        return pair is not null;
    }

    private static List<X509Certificate2> ChainOf(X509Certificate2 leaf, List<X509Certificate2> certificates)
    {
        List<X509Certificate2> chain = [];
        X509Certificate2 last = leaf;
        while (certificates.Find(ca => IsCa(ca) && HasIssued(ca, last) && !chain.Exists(known => ReferenceEquals(known, ca))) is { } issuer)
        {
            chain.Add(issuer);
            last = issuer;
        }

        return chain;
    }

    /// <summary>A CA that was rotated keeps its name, so the key identifiers must agree too.</summary>
    private static bool HasIssued(X509Certificate2 ca, X509Certificate2 certificate)
    {
        ReadOnlyMemory<byte>? wanted = certificate.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier;
        if (wanted is null && certificate.Subject == certificate.Issuer)
        {
            // RFC 5280, section 4.2.1.1: a self-signed root may omit the identifier, which would be its own.
            wanted = KeyIdOf(certificate);
        }

        return ca.Subject == certificate.Issuer && (wanted is not { } id || KeyIdOf(ca) is not { } own || id.Span.SequenceEqual(own.Span));
    }

    private static ReadOnlyMemory<byte>? KeyIdOf(X509Certificate2 certificate) =>
        certificate.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault()?.SubjectKeyIdentifierBytes;
}
