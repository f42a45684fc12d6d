using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace K8sConsul.Contracts.Client;

/// <summary>One block of a <see cref="PemText"/>.</summary>
public sealed class PemSection
{
    private readonly Range _base64;

    internal PemSection(ReadOnlySpan<char> text, PemFields fields)
    {
        int start = fields.Location.Start.Value;
        Label = text[fields.Label].ToString();
        Text = text[fields.Location].ToString();
        _base64 = (fields.Base64Data.Start.Value - start)..(fields.Base64Data.End.Value - start);
    }

    /// <summary>What follows <c>BEGIN</c>, such as <c>EC PRIVATE KEY</c>.</summary>
    public string Label { get; }

    /// <summary>The block as it was written, without a final line break.</summary>
    public string Text { get; }

    public bool IsCertificate => Label == "CERTIFICATE";

    public bool IsPrivateKey => Label == "PRIVATE KEY" || Label.EndsWith(" PRIVATE KEY", StringComparison.Ordinal);

    public byte[] Decode() => Convert.FromBase64String(Text[_base64]);

    /// <exception cref="CryptographicException">The content is not a certificate.</exception>
    public X509Certificate2 ToCertificate() => X509CertificateLoader.LoadCertificate(Decode());
}
