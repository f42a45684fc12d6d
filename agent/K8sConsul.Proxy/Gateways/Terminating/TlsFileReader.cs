using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Proxy.Gateways.Terminating;

/// <summary>Reads the files of links, but only from the directories that the gateway's own operator has named.</summary>
/// <remarks>
/// Anyone with <c>mesh:write</c> chooses the paths. Without this limit they could make the gateway authenticate with any key on its host,
/// such as the agent's, and find out which files exist. Symbolic links within a directory are followed: Kubernetes and ACME clients rely
/// on them, and the author of an entry cannot create one.
/// </remarks>
/// <param name="directories">From <c>-tls-dir</c>.</param>
internal sealed class TlsFileReader(IReadOnlyList<string> directories)
{
    /// <summary>A system's whole bundle of roots has about 250 KiB.</summary>
    public const int FileBytesMax = 1024 * 1024;

    /// <summary>Where systems keep their public roots. They count only for a <c>CAFile</c>.</summary>
    private static readonly string[] _systemRoots = ["/etc/ssl/certs", "/etc/pki/tls/certs"];

    /// <summary>Blocks. Files that are missing, invalid or only partly replaced leave the previous content in use.</summary>
    public Loaded<TlsMaterial> Read(TlsFiles files, TlsMaterial? previous)
    {
        try
        {
            string roots = ReadText("CAFile", files.CaFile, [.. directories, .. _systemRoots]);
            string certificate = files.CertFile.Length > 0 ? ReadText("CertFile", files.CertFile, directories) : string.Empty;
            string key = files.KeyFile.Length > 0 ? ReadText("KeyFile", files.KeyFile, directories) : string.Empty;
            string digest = Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', roots, certificate, key))));
            if (digest == previous?.Digest)
            {
                return new(previous);
            }

            SslStreamCertificateContext? identity = files.CertFile.Length > 0 ? ParseIdentity(files, certificate, key) : null;
            return new(new TlsMaterial(ParseRoots(files, roots), identity, digest));
        }
        catch (Exception failure) when (failure is InvalidDataException or IOException)
        {
            return new(previous, failure.Message);
        }
    }

    private static string ReadText(string field, string path, IEnumerable<string> allowed)
    {
        // The path that was checked is the one that is opened, so no ".." follows a symbolic link.
        string? full = path.Contains('\0', StringComparison.Ordinal) ? null : Path.GetFullPath(path);
        if (full is null || !allowed.Any(directory => IsWithin(full, directory)))
        {
            throw new InvalidDataException($"{field} {path} is not in a directory that -tls-dir names");
        }

        byte[] content = GoFile.TryReadAll(full, FileBytesMax, out string error) ?? throw new InvalidDataException($"{field}: {error}");
        return Encoding.UTF8.GetString(content);
    }

    private static bool IsWithin(string fullPath, string directory)
    {
        string prefix = Path.GetFullPath(directory).TrimEnd(Path.DirectorySeparatorChar) + Path.DirectorySeparatorChar;
        return fullPath.StartsWith(prefix, StringComparison.Ordinal);
    }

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
            var leaf = X509Certificate2.CreateFromPem(certificate, key);
            var intermediates = new X509Certificate2Collection();
            intermediates.ImportFromPem(certificate);
            intermediates.RemoveAt(0);
            return SslStreamCertificateContext.Create(leaf, intermediates, offline: true);
        }
        catch (Exception failure) when (failure is CryptographicException or ArgumentException or NotSupportedException)
        {
            throw new InvalidDataException(
                $"CertFile {files.CertFile} and KeyFile {files.KeyFile} are not a certificate and its key in PEM format", failure);
        }
    }
}
