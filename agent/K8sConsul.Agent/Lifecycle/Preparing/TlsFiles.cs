using K8sConsul.Agent.Configuration;

namespace K8sConsul.Agent.Lifecycle.Preparing;

/// <summary>The files and folders that TLS settings name.</summary>
internal static class TlsFiles
{
    public static IEnumerable<string> Of(params TlsEndpointConfig[] endpoints) => endpoints
        .SelectMany(static endpoint => new[] { endpoint.CaFile, endpoint.CaPath, endpoint.CertFile, endpoint.KeyFile })
        .Where(static path => path.Length > 0);

    /// <summary>Those without which an agent does not start.</summary>
    public static IEnumerable<string> OfStart(TlsConfig tls) => Of(tls.Https, tls.InternalRpc).Concat(tls.IssuesOwn ? [tls.CaKeyFile] : []);

    /// <summary>A folder counts if it has files, and all of them can be read.</summary>
    public static bool CanRead(string path)
    {
        try
        {
            if (Directory.Exists(path))
            {
                return Directory.GetFiles(path, "*", SearchOption.AllDirectories) is { Length: > 0 } files && files.All(CanRead);
            }

            File.OpenHandle(path).Dispose();
            return true;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
