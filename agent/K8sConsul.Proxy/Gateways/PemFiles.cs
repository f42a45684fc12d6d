using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography;
using System.Text;
using K8sConsul.Contracts.Client;
using K8sConsul.Posix;

namespace K8sConsul.Proxy.Gateways;

/// <summary>Reads the files that config entries name, but only from the directories that the gateway's own operator has named.</summary>
/// <remarks>
/// Anyone with <c>mesh:write</c> chooses the paths. Without this limit they could make the gateway authenticate with any key on its host,
/// such as the agent's, and find out which files exist. Symbolic links within a directory are followed: Kubernetes and ACME clients rely
/// on them, and the author of an entry cannot create one.
/// </remarks>
internal static class PemFiles
{
    /// <summary>A system's whole bundle of roots has about 250 KiB.</summary>
    public const int FileBytesMax = 1024 * 1024;

    /// <inheritdoc cref="ReadBytes"/>
    public static PemText Read(string field, string path, IEnumerable<string> directories) =>
        PemText.Decode(ReadBytes(field, path, directories), path);

    /// <param name="field">The entry's field that has the path, for errors.</param>
    /// <param name="directories">From <c>-tls-dir</c>.</param>
    /// <exception cref="IOException">The file is not permitted, or cannot be read.</exception>
    public static byte[] ReadBytes(string field, string path, IEnumerable<string> directories)
    {
        // The path that was checked is the one that is opened, so no ".." follows a symbolic link.
        string? full = path.Length == 0 || path.Contains('\0', StringComparison.Ordinal) ? null : Path.GetFullPath(path);
        if (full is null || !directories.Any(directory => IsWithin(full, directory)))
        {
            throw new IOException($"{field} {path} is not in a directory that -tls-dir names");
        }

        // Opening a pipe would wait until something writes to it.
        if (File.Exists(full) && !FileStatus.IsRegular(full, followLinks: true))
        {
            throw new IOException($"{field} {path} is not a regular file");
        }

        return GoFile.TryReadAll(full, FileBytesMax, out string error) ?? throw new IOException($"{field}: {error}");
    }

    /// <summary>Changes when a block of one of the files does.</summary>
    public static byte[] Digest(params IEnumerable<PemText> files)
    {
        IEnumerable<string> texts = files.Select(static file => string.Concat(file.Sections.Select(static section => section.Text)));
        return SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', texts)));
    }

    /// <returns>Why a peer would refuse the leaf at this time; null if it is valid.</returns>
    public static string? ValidityProblem(SslStreamCertificateContext identity, DateTimeOffset now)
    {
        DateTime from = identity.TargetCertificate.NotBefore.ToUniversalTime();
        DateTime until = identity.TargetCertificate.NotAfter.ToUniversalTime();
        if (now.UtcDateTime < from)
        {
            return string.Create(CultureInfo.InvariantCulture, $"is not valid before {from:u}");
        }

        return now.UtcDateTime > until ? string.Create(CultureInfo.InvariantCulture, $"expired at {until:u}") : null;
    }

    private static bool IsWithin(string fullPath, string directory)
    {
        string prefix = Path.GetFullPath(directory).TrimEnd(Path.DirectorySeparatorChar) + Path.DirectorySeparatorChar;
        return fullPath.StartsWith(prefix, StringComparison.Ordinal);
    }
}
