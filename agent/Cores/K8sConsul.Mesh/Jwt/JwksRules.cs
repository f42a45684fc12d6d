using System.Buffers.Text;
using static K8sConsul.Go.GoText;
using static K8sConsul.Mesh.Rules.CommonRules;

namespace K8sConsul.Mesh;

/// <summary>Validates the source of a provider's keys.</summary>
public static class JwksRules
{
    /// <summary>Providers publish a few keys. Anyone can send a token without a key ID, which is tried with all of them.</summary>
    public const int KeysMax = 32;

    /// <summary>For an inline key set or inline CAs, which go to every proxy and into the ConfigMap of a gateway.</summary>
    private const int InlineBytesMax = 64 * 1024;

    private const int UrlBytesMax = 2048;
    private const int RetriesMax = 10;

    /// <summary>Requests wait for a fetch while a proxy has no keys.</summary>
    private static readonly TimeSpan _waitMax = TimeSpan.FromMinutes(1);

    internal static string? Validate(JwksSource? source) => source switch
    {
        null => "JSONWebKeySet is required",
        { Local: { } local, Remote: null } => Local(local),
        { Local: null, Remote: { } remote } => Remote(remote),
        _ => "must specify exactly one of Local or Remote JSON Web key set",
    };

    private static string? Local(LocalJwks local) =>
        When(CountSet(local.Jwks, local.Filename) != 1, "must specify exactly one of JWKS or Filename for a local key set")
        ?? Name("Filename", local.Filename)
        ?? Length("JWKS", local.Jwks, InlineBytesMax)
        ?? When(!Base64.IsValid(local.Jwks), "JWKS must be valid base64 encoded string")
        ?? (local.Jwks.Length > 0 ? KeySet(Convert.FromBase64String(local.Jwks)) : null);

    private static string? KeySet(byte[] json)
    {
        IReadOnlyDictionary<string, object?>[] keys = KeysOf(json);
        return When(keys.Length > KeysMax, $"JWKS can have at most {KeysMax} keys")
            ?? When(
                keys.Any(static key => key.ContainsKey("d") || key.ContainsKey("k")),
                "JWKS must not have a private or symmetric key, because every proxy can read it")
            ?? When(
                !keys.Any(static key => key.GetValueOrDefault("kty") is "RSA" or "EC"),
                "JWKS must be a JSON Web Key Set with an RSA or EC key");
    }

    /// <returns>None if the text is no key set.</returns>
    private static IReadOnlyDictionary<string, object?>[] KeysOf(byte[] json)
    {
        try
        {
            object? keys = (MeshJson.ParseTree(KeySetText.ToUtf8(json)) as IReadOnlyDictionary<string, object?>)?.GetValueOrDefault("keys");
            return keys is IReadOnlyList<object?> list ? [.. list.OfType<IReadOnlyDictionary<string, object?>>()] : [];
        }
        catch (MeshFormatException)
        {
            return [];
        }
    }

    private static string? Remote(RemoteJwks remote)
    {
        if (!Uri.TryCreate(remote.Uri, UriKind.Absolute, out Uri? url) || url is not { Scheme: "http" or "https", UserInfo: "" })
        {
            return "Remote JWKS URI is required, and must be an HTTP or HTTPS URL without a user name";
        }

        return Length("URI", remote.Uri, UrlBytesMax)
            ?? Wait("RequestTimeoutMs", TimeSpan.FromMilliseconds(remote.RequestTimeoutMs))
            ?? When(
                remote.CacheDuration != TimeSpan.Zero && remote.CacheDuration < TimeSpan.FromSeconds(1),
                "CacheDuration must be at least 1s; a number without a unit means nanoseconds")
            ?? Retries(remote.RetryPolicy ?? new())
            ?? When(url.Scheme == "http" && remote.JwksCluster?.TlsCertificates is not null, "TLSCertificates needs an HTTPS URI")
            ?? Cluster(remote.JwksCluster ?? new());
    }

    private static string? Retries(JwksRetryPolicy policy)
    {
        JwksBackOff pauses = policy.RetryPolicyBackOff ?? new();
        return Between("NumRetries", policy.NumRetries, 0, RetriesMax)
            ?? Wait("BaseInterval", pauses.BaseInterval)
            ?? Wait("MaxInterval", pauses.MaxInterval)
            ?? When(
                pauses.MaxInterval != TimeSpan.Zero && pauses.MaxInterval < pauses.BaseInterval,
                "retry policy backoff's MaxInterval should be greater or equal to BaseInterval");
    }

    private static string? Cluster(JwksCluster cluster) =>
        When(
            cluster.DiscoveryType is not ("" or "STRICT_DNS" or "LOGICAL_DNS" or "STATIC"),
            $"unsupported jwks cluster discovery type: {Quote(cluster.DiscoveryType)}")
        ?? Wait("ConnectTimeout", cluster.ConnectTimeout)
        ?? cluster.TlsCertificates switch
        {
            null => null,
            { CaCertificateProviderInstance.Count: 0, TrustedCa: { } authorities } => TrustedCa(authorities),
            _ => "TLSCertificates must have TrustedCA; CaCertificateProviderInstance needs Envoy",
        };

    private static string? TrustedCa(JwksTrustedCa authorities)
    {
        string pem = authorities.InlinePem();
        return When(authorities.EnvironmentVariable.Length > 0, "TrustedCA.EnvironmentVariable is not supported; use InlineString")
            ?? When(
                CountSet(authorities.Filename, authorities.InlineString, authorities.InlineBytes) != 1,
                "TrustedCA must have exactly one of Filename, InlineString or InlineBytes")
            ?? Name("TrustedCA.Filename", authorities.Filename)
            ?? Length("TrustedCA", pem, InlineBytesMax)
            ?? When(pem.Contains("PRIVATE KEY-----", StringComparison.Ordinal), "TrustedCA must not have a private key")
            ?? When(
                authorities.Filename.Length == 0 && !pem.Contains("-----BEGIN CERTIFICATE-----", StringComparison.Ordinal),
                "TrustedCA must have certificates in PEM");
    }

    private static string? Wait(string field, TimeSpan value) =>
        When(value < TimeSpan.Zero || value > _waitMax, $"{field} must be between zero and one minute");
}
