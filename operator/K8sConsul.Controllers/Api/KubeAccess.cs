using System.Security.Cryptography.X509Certificates;
using k8s;
using k8s.Exceptions;
using k8s.KubeConfigModels;
using K8sConsul.Contracts.Client;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace K8sConsul.Controllers.Api;

/// <summary>The client package's configuration, completed with what it ignores: <c>tokenFile</c>, bundles of CAs, and their file.</summary>
/// <param name="AuthorityFile">The file that has the cluster's CAs. Null if there is none.</param>
internal sealed record KubeAccess(KubernetesClientConfiguration Configuration, string? AuthorityFile)
{
    private const string ServiceAccountAuthorityFile = "/var/run/secrets/kubernetes.io/serviceaccount/ca.crt";

    /// <summary>Reads the kubeconfig that kubectl would use, or else the service account of the pod.</summary>
    /// <param name="kubeconfig">A file that comes before all others; null or "": none.</param>
    /// <exception cref="KubeConfigException">The kubeconfig cannot be used.</exception>
    public static KubeAccess Find(string? kubeconfig)
    {
        string[] paths = string.IsNullOrEmpty(kubeconfig) ? UsualFiles() : [kubeconfig];
        if (paths.Length > 0)
        {
            return Read(paths);
        }

        string? authorityFile = KubernetesClientConfiguration.IsInCluster() ? ServiceAccountAuthorityFile : null;
        return new KubeAccess(KubernetesClientConfiguration.BuildDefaultConfig(), authorityFile);
    }

    /// <param name="paths">At least one. If several files define a name, the first one counts.</param>
    public static KubeAccess Read(string[] paths)
    {
        K8SConfiguration[] files = [.. paths.Select(static path => KubernetesClientConfiguration.LoadKubeConfig(path))];
        var merged = new K8SConfiguration
        {
            FileName = files[0].FileName,
            CurrentContext = files.Select(static file => file.CurrentContext).FirstOrDefault(static name => name is not null),
            Contexts = [.. files.SelectMany(static file => file.Contexts ?? [])],
            Clusters = [.. files.SelectMany(static file => file.Clusters ?? [])],
            Users = [.. files.SelectMany(static file => file.Users ?? [])],
        };
        ContextDetails? context = merged.Contexts.FirstOrDefault(one => IsSameName(one.Name, merged.CurrentContext))?.ContextDetails;
        User? user = merged.Users.FirstOrDefault(one => IsSameName(one.Name, context?.User));
        string? tokenFile = null;
        string? token = user?.UserCredentials?.Token;
        if (user?.UserCredentials is { ExternalExecution: null } credentials)
        {
            tokenFile = TokenFileOf(files.First(file => file.Users?.Contains(user) == true).FileName, user.Name);

            // The package refuses a user without credentials. This value is removed again below, and is never sent.
            credentials.Token = tokenFile ?? token;
        }

        var configuration = KubernetesClientConfiguration.BuildConfigFromConfigObject(merged);
        if (tokenFile is not null)
        {
            configuration.AccessToken = null;
            configuration.TokenProvider = new TokenFileProvider(tokenFile, token);
        }

        ClusterEndpoint? cluster = merged.Clusters.FirstOrDefault(one => IsSameName(one.Name, context?.Cluster))?.ClusterEndpoint;
        if (configuration.SslCaCerts is not { Count: > 0 } || cluster is null)
        {
            return new KubeAccess(configuration, AuthorityFile: null);
        }

        if (string.IsNullOrEmpty(cluster.CertificateAuthorityData))
        {
            return new KubeAccess(configuration, Resolve(merged.FileName, cluster.CertificateAuthority));
        }

        // The package reads only the first certificate, but during a rotation there are two.
        X509Certificate2Collection bundle = [];
        var pem = PemText.Decode(Convert.FromBase64String(cluster.CertificateAuthorityData), name: string.Empty);
        if (CertificateFiles.TryAddAuthorities(pem, bundle))
        {
            configuration.SslCaCerts = bundle;
        }

        return new KubeAccess(configuration, AuthorityFile: null);
    }

    private static string[] UsualFiles()
    {
        if (Environment.GetEnvironmentVariable("KUBECONFIG") is { Length: > 0 } named)
        {
            return [.. named.Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries).Select(static path => path.Trim('"'))];
        }

        string home = KubernetesClientConfiguration.KubeConfigDefaultLocation;
        return File.Exists(home) ? [home] : [];
    }

    /// <summary>The package's model has no such field, so the file is read once more.</summary>
    private static string? TokenFileOf(string kubeconfig, string user)
    {
        var yaml = new YamlStream();
        try
        {
            using var reader = new StreamReader(kubeconfig);
            yaml.Load(reader);
        }
        catch (YamlException invalid)
        {
            throw new KubeConfigException($"{kubeconfig}: {invalid.Message}", invalid);
        }

        var users = Child(yaml.Documents.FirstOrDefault()?.RootNode, "users") as YamlSequenceNode;
        YamlNode? entry = users?.FirstOrDefault(one => Child(one, "name") is YamlScalarNode name && name.Value == user);
        YamlNode? tokenFile = Child(Child(entry, "user"), "tokenFile");
        return tokenFile is YamlScalarNode { Value: { Length: > 0 } path } ? Resolve(kubeconfig, path) : null;
    }

    private static YamlNode? Child(YamlNode? node, string name) =>
        node is YamlMappingNode mapping && mapping.Children.TryGetValue(name, out YamlNode? child) ? child : null;

    private static string Resolve(string kubeconfig, string path) => Path.Combine(Path.GetDirectoryName(kubeconfig)!, path);

    /// <summary>The package ignores case.</summary>
    private static bool IsSameName(string? one, string? other) => string.Equals(one, other, StringComparison.OrdinalIgnoreCase);
}
