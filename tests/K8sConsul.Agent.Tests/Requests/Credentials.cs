using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace K8sConsul.Agent.Tests.Requests;

/// <summary>The values of the placeholders that need a private key.</summary>
internal static class Credentials
{
    public static IReadOnlyDictionary<string, object> ByPlaceholder { get; } = Create();

    private static Dictionary<string, object> Create()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=generated", key, HashAlgorithmName.SHA256);
        byte[] signingRequest = request.CreateSigningRequest();

        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using X509Certificate2 root = request.CreateSelfSigned(now.AddDays(-1), now.AddDays(7));

        string claims = $$"""{"sub": "a", "aud": "consul", "nbf": 1, "exp": {{now.AddDays(7).ToUnixTimeSeconds()}} }""";
        string signed = $"{Encode("""{"alg": "ES256"}""")}.{Encode(claims)}";
        return new()
        {
            ["csr"] = signingRequest,
            ["root"] = root.ExportCertificatePem(),
            ["jwtkey"] = key.ExportSubjectPublicKeyInfoPem(),
            ["jwt"] = $"{signed}.{Base64Url.EncodeToString(key.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256))}",
        };
    }

    private static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));
}
