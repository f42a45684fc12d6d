using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Contracts.Client;
using K8sConsul.Posix;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace K8sConsul.Kubernetes.Access;

/// <summary>The files that kubectl reads: of what two of them name, the first one's word counts.</summary>
public sealed class KubeConfig
{
    private const long FileBytesMax = 4 * 1024 * 1024;

    private readonly IReadOnlyList<ConfigFile> _files;

    private KubeConfig(IReadOnlyList<ConfigFile> files)
    {
        _files = files;
    }

    /// <summary>Those of <c>KUBECONFIG</c>, or the one in the home folder.</summary>
    public static IReadOnlyList<string> UsualFiles(Func<string, string?> environment)
    {
        string[] named = (environment("KUBECONFIG") ?? string.Empty).Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries);
        return named.Length > 0 ? named : [Path.Combine(HostSystem.HomeFolder(environment), ".kube", "config")];
    }

    /// <param name="paths">Missing files are passed over.</param>
    /// <exception cref="KubernetesException">None is there, or one is not YAML.</exception>
    public static KubeConfig Read(IReadOnlyList<string> paths)
    {
        ConfigFile[] files = [.. paths.Where(File.Exists).Select(ReadFile)];
        return files.Length > 0
            ? new KubeConfig(files)
            : throw new KubernetesException($"no Kubernetes cluster is known: this is no pod with a service account, and there is no {string.Join(" and no ", paths)}");
    }

    /// <summary>The current context's.</summary>
    /// <exception cref="KubernetesException">Something that it names is missing or cannot be used.</exception>
    public ClusterAccess ToAccess()
    {
        string current = _files.Select(file => Text(file.Root, "current-context")).FirstOrDefault(name => name.Length > 0)
            ?? throw new KubernetesException($"{_files[0].Path}: current-context is not set");
        (YamlMappingNode context, _) = Named("contexts", "context", current);
        (YamlMappingNode cluster, ConfigFile clusterFile) = Named("clusters", "cluster", Text(context, "cluster"));
        (YamlMappingNode user, ConfigFile userFile) = Named("users", "user", Text(context, "user"));
        RefuseUnknownWays(user, userFile);
        string server = Text(cluster, "server");
        if (!Uri.TryCreate(server, UriKind.Absolute, out Uri? address) || (address.Scheme != Uri.UriSchemeHttps && address.Scheme != Uri.UriSchemeHttp))
        {
            throw new KubernetesException($"{clusterFile.Path}: server is no address: {server}");
        }

        string tokenFile = Text(user, "tokenFile");
        string caFile = Text(cluster, "certificate-authority-data").Length > 0 ? string.Empty : Text(cluster, "certificate-authority");
        string home = Text(context, "namespace");
        return new ClusterAccess
        {
            Server = address,
            Authorities = Authorities(cluster, clusterFile),
            AuthorityFile = caFile.Length > 0 ? clusterFile.Resolve(caFile) : string.Empty,
            ServerName = Text(cluster, "tls-server-name"),
            SkipVerify = Text(cluster, "insecure-skip-tls-verify") == "true",
            ClientCertificate = ClientCertificate(user, userFile),
            Token = Text(user, "token"),
            TokenFile = tokenFile.Length > 0 ? userFile.Resolve(tokenFile) : string.Empty,
            Namespace = home.Length > 0 ? home : "default",
        };
    }

    private static ConfigFile ReadFile(string path)
    {
        try
        {
            if (new FileInfo(path).Length > FileBytesMax)
            {
                throw new KubernetesException($"{path}: larger than {FileBytesMax} bytes, which no kubeconfig is");
            }

            var yaml = new YamlStream();
            using (var reader = new StreamReader(path))
            {
                yaml.Load(reader);
            }

            return new ConfigFile(path, yaml.Documents is [{ RootNode: YamlMappingNode root }, ..] ? root : []);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or YamlException)
        {
            throw new KubernetesException($"{path}: {failure.Message}", failure);
        }
    }

    private static void RefuseUnknownWays(YamlMappingNode user, ConfigFile file)
    {
        foreach (string way in (string[])["exec", "auth-provider", "username", "as"])
        {
            if (user.Children.ContainsKey(way))
            {
                throw new KubernetesException($"{file.Path}: users with '{way}' are not supported; use a token, tokenFile or client certificate");
            }
        }
    }

    private static X509Certificate2Collection? Authorities(YamlMappingNode cluster, ConfigFile file)
    {
        if (Pem(cluster, file, "certificate-authority") is not { } pem)
        {
            return null;
        }

        try
        {
            return pem.Certificates();
        }
        catch (CryptographicException failure)
        {
            throw new KubernetesException($"{file.Path}: certificate-authority: {failure.Message}", failure);
        }
    }

    private static SslStreamCertificateContext? ClientCertificate(YamlMappingNode user, ConfigFile file)
    {
        if (Pem(user, file, "client-certificate") is not { } certificate)
        {
            return null;
        }

        PemText key = Pem(user, file, "client-key") ?? throw new KubernetesException($"{file.Path}: client-certificate without client-key");
        return TlsIdentity.TryLoad(certificate, key, out string error)
            ?? throw new KubernetesException($"{file.Path}: client-certificate: {error}");
    }

    /// <summary>What <c>NAME-data</c> holds, or else the file that <c>NAME</c> names.</summary>
    private static PemText? Pem(YamlMappingNode node, ConfigFile file, string name)
    {
        string data = Text(node, name + "-data");
        string path = Text(node, name);
        try
        {
            return data.Length > 0 ? PemText.Decode(Convert.FromBase64String(data), name + "-data")
                : path.Length > 0 ? PemText.Decode(File.ReadAllBytes(file.Resolve(path)), path)
                : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new KubernetesException($"{file.Path}: {name}: {failure.Message}", failure);
        }
    }

    private (YamlMappingNode Node, ConfigFile File) Named(string list, string kind, string name)
    {
        foreach (ConfigFile file in _files)
        {
            if (file.Root.Children.TryGetValue(list, out YamlNode? entries) && entries is YamlSequenceNode sequence)
            {
                foreach (YamlMappingNode entry in sequence.OfType<YamlMappingNode>())
                {
                    if (Text(entry, "name") == name && entry.Children.TryGetValue(kind, out YamlNode? value) && value is YamlMappingNode found)
                    {
                        return (found, file);
                    }
                }
            }
        }

        throw new KubernetesException($"{_files[0].Path}: {list} has no '{name}'");
    }

    private static string Text(YamlMappingNode node, string name)
    {
        return node.Children.TryGetValue(name, out YamlNode? value) && value is YamlScalarNode { Value: { } text } ? text : string.Empty;
    }

    private sealed record ConfigFile(string Path, YamlMappingNode Root)
    {
        /// <summary>Relative paths are relative to the file that has them.</summary>
        public string Resolve(string path) => System.IO.Path.Combine(System.IO.Path.GetDirectoryName(System.IO.Path.GetFullPath(Path))!, path);
    }
}
