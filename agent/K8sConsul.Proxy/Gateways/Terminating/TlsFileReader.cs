using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Gateways.Terminating;

/// <summary>Reads the files of links, by the rules of <see cref="PemFiles"/>.</summary>
/// <param name="directories">From <c>-tls-dir</c>.</param>
internal sealed class TlsFileReader(IReadOnlyList<string> directories, TimeProvider time)
{
    /// <summary>Blocks. Files that are missing, invalid or only partly replaced leave the previous content in use.</summary>
    public Loaded<TlsMaterial> Read(TlsFiles files, TlsMaterial? previous)
    {
        try
        {
            string roots = ReadText("CAFile", files.CaFile, [.. directories, .. LinkedServiceTls.SystemRootFolders]);
            string certificate = files.CertFile.Length > 0 ? ReadText("CertFile", files.CertFile, directories) : string.Empty;
            string key = files.KeyFile.Length > 0 ? ReadText("KeyFile", files.KeyFile, directories) : string.Empty;
            string digest = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', roots, certificate, key))));
            if (digest == previous?.Digest)
            {
                return new(previous);
            }

            SslStreamCertificateContext? identity = files.CertFile.Length > 0 ? ParseIdentity(files, certificate, key) : null;
            DateTimeOffset now = time.GetUtcNow();
            if (identity is not null && PemFiles.ValidityProblem(identity, now) is { } problem
                && previous?.Certificate is { } last && PemFiles.ValidityProblem(last, now) is null)
            {
                return new(previous, $"CertFile {files.CertFile} {problem}");
            }

            return new(new TlsMaterial(ParseRoots(files, roots), identity, digest));
        }
        catch (Exception failure) when (failure is InvalidDataException or IOException)
        {
            return new(previous, failure.Message);
        }
    }

    private static string ReadText(string field, string path, IEnumerable<string> allowed) =>
        Encoding.UTF8.GetString(PemFiles.Read(field, path, allowed));

    private static X509Certificate2Collection ParseRoots(TlsFiles files, string pem)
    {
        var roots = new X509Certificate2Collection();
        try
        {
            roots.ImportFromPem(pem);
        }
        catch (CryptographicException failure)
        {
            throw new InvalidDataException($"CAFile {files.CaFile} has an invalid certificate", failure);
        }

        return roots.Count > 0 ? roots : throw new InvalidDataException($"CAFile {files.CaFile} has no certificate in PEM format");
    }

    private static SslStreamCertificateContext ParseIdentity(TlsFiles files, string certificate, string key)
    {
        try
        {
            return PemFiles.ParseIdentity(certificate, key);
        }
        catch (CryptographicException failure)
        {
            throw new InvalidDataException(
                $"CertFile {files.CertFile} and KeyFile {files.KeyFile} are not a certificate and its key in PEM format", failure);
        }
    }
}
