using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using k8s.Models;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Operator.GatewayApi.Core;

/// <summary>The certificate chain and the key in a Secret that a listener names.</summary>
internal sealed class CertificateSecret
{
    private const int EntryBytesMax = 64 * 1024;

    /// <summary>The key of a Secret has at most 253 characters, including its suffix.</summary>
    private const int NameLengthMax = 240;

    private CertificateSecret()
    {
    }

    /// <summary>Why the Secret cannot be used, or null.</summary>
    public string? Error { get; private init; }

    public byte[] Chain { get; private init; } = [];

    public byte[] Key { get; private init; } = [];

    /// <summary>It covers only the chain, which is public and determines the key.</summary>
    public string Digest { get; private init; } = "";

    /// <summary>The name in the model and in the gateway's own Secret. A namespace contains no dot, so it is unique.</summary>
    public static string NameOf(ObjectKey secret)
    {
        string name = $"{secret.Namespace}.{secret.Name}";
        return name.Length <= NameLengthMax ? name : Hash(Encoding.UTF8.GetBytes(name));
    }

    /// <param name="secret">Null if it does not exist.</param>
    public static CertificateSecret Of(V1Secret? secret)
    {
        if (secret is null)
        {
            return Unusable("does not exist");
        }

        if (secret.Data is not { } data || !data.TryGetValue("tls.crt", out byte[]? chain) || !data.TryGetValue("tls.key", out byte[]? key))
        {
            return Unusable("lacks tls.crt or tls.key");
        }

        if (chain.Length > EntryBytesMax || key.Length > EntryBytesMax)
        {
            return Unusable($"has a certificate chain or a key of more than {EntryBytesMax} bytes");
        }

        try
        {
            X509Certificate2.CreateFromPem(Encoding.UTF8.GetString(chain), Encoding.UTF8.GetString(key)).Dispose();
            return new CertificateSecret { Chain = chain, Key = key, Digest = Hash(chain) };
        }
        catch (Exception invalid) when (invalid is CryptographicException or ArgumentException)
        {
            return Unusable("does not hold a PEM certificate and its private key");
        }
    }

    /// <param name="error">It completes the sentence "the Secret NAME …".</param>
    private static CertificateSecret Unusable(string error) => new() { Error = error };

    private static string Hash(byte[] content) => Convert.ToHexStringLower(SHA256.HashData(content));
}
