using System.Globalization;

namespace K8sConsul.Agent.Configuration;

/// <summary>
/// Detects changes of configuration files and certificates, for <c>auto_reload_config</c>. It polls, because Kubernetes updates a mounted
/// Secret by switching a symbolic link above the files, which a watch on a file misses.
/// </summary>
public sealed class ConfigWatcher
{
    private readonly ConfigInputs _inputs;
    private string _reported;
    private string _previous;

    public ConfigWatcher(ConfigInputs inputs, TlsConfig tls)
    {
        _inputs = inputs;
        _reported = _previous = Fingerprint(tls);
    }

    /// <summary>True once for a change, when two polls in a row agree: a certificate and its key are not written at once.</summary>
    public bool Poll(TlsConfig tls)
    {
        string current = Fingerprint(tls);
        bool isDue = current == _previous && current != _reported;
        _previous = current;
        if (isDue)
        {
            _reported = current;
        }

        return isDue;
    }

    private string Fingerprint(TlsConfig tls)
    {
        IEnumerable<string> configuration = _inputs.Paths.Select(
            path => Describe(path, SearchOption.TopDirectoryOnly, file => _inputs.Format.Length > 0 || ConfigFiles.HasFormat(file)));
        IEnumerable<string> certificates = new[] { tls.Https, tls.Grpc, tls.InternalRpc }
            .SelectMany(static endpoint => new[] { endpoint.CaFile, endpoint.CaPath, endpoint.CertFile, endpoint.KeyFile })
            .Append(tls.CaKeyFile)
            .Where(static path => path.Length > 0)
            .Select(static path => Describe(path, SearchOption.AllDirectories, static _ => true));
        return string.Join('\n', configuration.Concat(certificates));
    }

    private static string Describe(string path, SearchOption depth, Func<string, bool> isRead)
    {
        try
        {
            return Directory.Exists(path)
                ? string.Join('\n', Directory.EnumerateFiles(path, "*", depth).Where(isRead).Order(StringComparer.Ordinal).Select(Stat))
                : Stat(path);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // This is a change too, and the reload reports it.
            return failure.Message;
        }
    }

    private static string Stat(string path) =>
        (File.ResolveLinkTarget(Path.GetFullPath(path), returnFinalTarget: true) ?? new FileInfo(path)) is FileInfo { Exists: true } file
            ? string.Create(CultureInfo.InvariantCulture, $"{file.FullName} {file.Length} {file.LastWriteTimeUtc.Ticks} {file.UnixFileMode}")
            : path;
}
