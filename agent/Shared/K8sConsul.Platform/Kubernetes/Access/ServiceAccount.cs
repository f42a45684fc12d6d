using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Kubernetes.Access;

/// <summary>What Kubernetes gives to the containers of a pod: the server's address as variables, and three files.</summary>
internal static class ServiceAccount
{
    public const string DefaultFolder = "/var/run/secrets/kubernetes.io/serviceaccount";

    /// <summary>Null outside of a pod, and in one that does not mount its token.</summary>
    /// <exception cref="KubernetesException">The files cannot be read.</exception>
    public static ClusterAccess? Find(Func<string, string?> environment, string folder)
    {
        string? host = environment("KUBERNETES_SERVICE_HOST");
        string? port = environment("KUBERNETES_SERVICE_PORT");
        string token = Path.Combine(folder, "token");
        if (string.IsNullOrEmpty(host) || string.IsNullOrEmpty(port) || !File.Exists(token))
        {
            return null;
        }

        if (!int.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out int number))
        {
            throw new KubernetesException($"KUBERNETES_SERVICE_PORT is no port: {port}");
        }

        try
        {
            string caFile = Path.Combine(folder, "ca.crt");
            X509Certificate2Collection authorities = PemText.Decode(File.ReadAllBytes(caFile), caFile).Certificates();
            string home = Path.Combine(folder, "namespace");
            return new ClusterAccess
            {
                Server = new UriBuilder(Uri.UriSchemeHttps, host, number).Uri,
                Authorities = authorities,
                AuthorityFile = caFile,
                TokenFile = token,
                Namespace = File.Exists(home) ? File.ReadAllText(home).Trim() : "default",
            };
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new KubernetesException($"the service account in {folder} cannot be used: {failure.Message}", failure);
        }
    }
}
