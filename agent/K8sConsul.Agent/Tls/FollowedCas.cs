using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Hosting;

namespace K8sConsul.Agent.Tls;

/// <summary>
/// The CAs that a client agent has got from a verified server (<c>auto_encrypt.follow_ca</c>). For RPC, they take the place of the
/// configured ones. They are kept in the data directory, because an agent may not write its configuration.
/// </summary>
/// <remarks>
/// The file is first written when a server has a CA that is not configured. Its first line identifies the configured CAs. If a user
/// replaces those, the file no longer applies.
/// </remarks>
public static class FollowedCas
{
    public const string FileName = "server-cas.pem";

    /// <returns>The path of the file; null if there is none for these configured CAs.</returns>
    internal static string? Find(TlsConfig config, IReadOnlyList<X509Certificate2> configured)
    {
        string path = Path.Combine(config.DataDirectory, FileName);
        return config.AutoEncrypt.FollowsCa && File.Exists(path) && File.ReadLines(path).FirstOrDefault() == Heading(configured)
            ? path
            : null;
    }

    internal static void Store(TlsConfig config, IReadOnlyList<X509Certificate2> configured, IEnumerable<X509Certificate2> current) =>
        PrivateFile.Replace(
            Path.Combine(config.DataDirectory, FileName), Encoding.ASCII.GetBytes($"{Heading(configured)}\n{ToPem(current)}"));

    internal static bool Contains(IEnumerable<X509Certificate2> certificates, X509Certificate2 wanted) =>
        certificates.Any(one => one.RawDataMemory.Span.SequenceEqual(wanted.RawDataMemory.Span));

    /// <summary>The same set of certificates gives the same text, in any order.</summary>
    internal static string ToPem(IEnumerable<X509Certificate2> certificates) => string.Concat(certificates
        .Select(static one => one.ExportCertificatePem() + "\n")
        .Distinct(StringComparer.Ordinal)
        .Order(StringComparer.Ordinal));

    private static string Heading(IReadOnlyList<X509Certificate2> configured) =>
        $"# Replaces the configured CAs {Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(ToPem(configured))))}";
}
