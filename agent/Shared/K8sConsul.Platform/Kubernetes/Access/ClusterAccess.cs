using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace K8sConsul.Kubernetes.Access;

/// <summary>Where an API server is, how it is known, and who asks it.</summary>
public sealed record ClusterAccess
{
    public required Uri Server { get; init; }

    /// <summary>Who may have signed the server's certificate, and nobody else. Null: whom this machine trusts.</summary>
    public X509Certificate2Collection? Authorities { get; init; }

    /// <summary>The file of <see cref="Authorities"/>, which is read again for each connection. Empty: they never change.</summary>
    public string AuthorityFile { get; init; } = string.Empty;

    /// <summary>The name that the certificate must have. Empty: the host of <see cref="Server"/>.</summary>
    public string ServerName { get; init; } = string.Empty;

    /// <summary>Whoever answers is believed. Only a kubeconfig can ask for this.</summary>
    public bool SkipVerify { get; init; }

    public SslStreamCertificateContext? ClientCertificate { get; init; }

    public string Token { get; init; } = string.Empty;

    /// <summary>Beats <see cref="Token"/>. It is read for every request, since the tokens of pods are replaced about once an hour.</summary>
    public string TokenFile { get; init; } = string.Empty;

    /// <summary>That of the pod, or of the kubeconfig's context.</summary>
    public string Namespace { get; init; } = "default";

    /// <summary>What this process was given: the service account of its pod, or else the kubeconfig that kubectl would use.</summary>
    /// <exception cref="KubernetesException">Neither is there, or it cannot be used.</exception>
    public static ClusterAccess Find(Func<string, string?> environment)
    {
        return ServiceAccount.Find(environment, ServiceAccount.DefaultFolder) ?? KubeConfig.Read(KubeConfig.UsualFiles(environment)).ToAccess();
    }
}
