using System.Formats.Asn1;
using System.Net;
using System.Security.Cryptography.X509Certificates;

namespace K8sConsul.Contracts.Certificates;

/// <summary>
/// Extensions with names, as RFC 5280 encodes them. .NET's own builder has no name constraints, and refuses host names that Consul accepts.
/// </summary>
internal static class GeneralNames
{
    private const string SubjectAlternativeName = "2.5.29.17";
    private const string NameConstraints = "2.5.29.30";

    private static readonly Asn1Tag _dnsName = new(TagClass.ContextSpecific, 2);
    private static readonly Asn1Tag _uri = new(TagClass.ContextSpecific, 6);
    private static readonly Asn1Tag _ipAddress = new(TagClass.ContextSpecific, 7);
    private static readonly Asn1Tag _permittedSubtrees = new(TagClass.ContextSpecific, 0);

    public static X509Extension AlternativeNames(IEnumerable<string> names, IEnumerable<IPAddress> addresses, Uri? identity)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        {
            foreach (string name in names)
            {
                writer.WriteCharacterString(UniversalTagNumber.IA5String, name, _dnsName);
            }

            foreach (IPAddress address in addresses)
            {
                writer.WriteOctetString(address.GetAddressBytes(), _ipAddress);
            }

            if (identity is not null)
            {
                // A SPIFFE ID never ends with a slash, which Uri adds to an empty path.
                writer.WriteCharacterString(UniversalTagNumber.IA5String, identity.AbsoluteUri.TrimEnd('/'), _uri);
            }
        }

        return new X509Extension(SubjectAlternativeName, writer.Encode(), critical: false);
    }

    /// <summary>An authority with this can certify no other names than these and those below them.</summary>
    public static X509Extension Permitted(IEnumerable<string> names)
    {
        var writer = new AsnWriter(AsnEncodingRules.DER);
        using (writer.PushSequence())
        using (writer.PushSequence(_permittedSubtrees))
        {
            foreach (string name in names)
            {
                using (writer.PushSequence())
                {
                    writer.WriteCharacterString(UniversalTagNumber.IA5String, name, _dnsName);
                }
            }
        }

        return new X509Extension(NameConstraints, writer.Encode(), critical: true);
    }
}
