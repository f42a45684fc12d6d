using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using K8sConsul.Contracts.Client;

namespace K8sConsul.TemplateRunner.Secrets;

/// <summary>Finds PEM blocks in rendered text. A template may have indented them, or put them into a JSON string.</summary>
internal static partial class PemBlock
{
    /// <returns>The private keys in canonical PEM, as Go writes it.</returns>
    public static IEnumerable<string> KeysIn(string text) => Find(text)
        .Where(static block => block.Label.EndsWith("PRIVATE KEY", StringComparison.Ordinal))
        .Select(static block => Encode(block.Label, block.Bytes));

    /// <returns>Each certificate once, in the order of the text. The caller disposes them.</returns>
    public static List<X509Certificate2> CertificatesIn(string text) =>
    [
        .. Find(text)
            .Where(static block => block.Label == "CERTIFICATE")
            .DistinctBy(static block => Convert.ToHexString(block.Bytes), StringComparer.Ordinal)
            .Select(static block => TryLoad(block.Bytes))
            .OfType<X509Certificate2>(),
    ];

    /// <param name="text">Rendered text.</param>
    /// <param name="pem">One block in canonical PEM.</param>
    public static bool IsIn(string text, string pem) => Find(text).Any(block => Encode(block.Label, block.Bytes) == pem);

    public static string Encode(X509Certificate2 certificate) => Encode("CERTIFICATE", certificate.RawData);

    private static string Encode(string label, byte[] bytes) => PemEncoding.WriteString(label, bytes) + "\n";

    private static IEnumerable<(string Label, byte[] Bytes)> Find(string text) => Block()
        .Matches(text.Replace(@"\n", "\n", StringComparison.Ordinal))
        .Where(static block => Base64.IsValid(block.Groups["body"].Value))
        .Select(static block => (block.Groups["label"].Value, Convert.FromBase64String(block.Groups["body"].Value)));

    private static X509Certificate2? TryLoad(byte[] bytes)
    {
        try
        {
            return new PemText(Encode("CERTIFICATE", bytes)).FirstCertificate();
        }
        catch (CryptographicException)
        {
            return null;
        }
    }

    [GeneratedRegex(
        @"-----BEGIN (?<label>[A-Z]+( [A-Z]+){0,3})-----(?<body>[A-Za-z0-9+/= \t\r\n]+)-----END ", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex Block();
}
