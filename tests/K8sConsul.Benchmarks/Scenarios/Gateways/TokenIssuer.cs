using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using K8sConsul.Mesh;

namespace K8sConsul.Benchmarks.Scenarios.Gateways;

/// <summary>A JWT provider with one RSA key, and a token of it.</summary>
internal sealed record TokenIssuer(JwtProvider Provider, string Token, string PublicKeyPem)
{
    public const string Name = "sso";

    public static TokenIssuer Create()
    {
        using var key = RSA.Create(2048);
        RSAParameters parameters = key.ExportParameters(includePrivateParameters: false);
        string modulus = Base64Url.EncodeToString(parameters.Modulus);
        string exponent = Base64Url.EncodeToString(parameters.Exponent);
        byte[] keys = Encoding.UTF8.GetBytes($$"""{"keys": [{"kty": "RSA", "kid": "one", "n": "{{modulus}}", "e": "{{exponent}}"}]}""");
        ConfigEntry entry = MeshJson.ParseEntry(Encoding.UTF8.GetBytes($$"""
            {"Kind": "jwt-provider", "Name": "{{Name}}", "Issuer": "https://id.example.com", "Audiences": ["shop"],
             "JSONWebKeySet": {"Local": {"JWKS": "{{Convert.ToBase64String(keys)}}"} } }
            """));

        string signed = Base64Url.EncodeToString("""{"alg":"RS256","kid":"one"}"""u8) + "."
            + Base64Url.EncodeToString("""{"iss":"https://id.example.com","aud":"shop","sub":"ann","iat":1700000000,"exp":4102444800}"""u8);
        byte[] signature = key.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        string token = signed + "." + Base64Url.EncodeToString(signature);
        return new TokenIssuer(JwtProvider.Of(entry.Normalize())!, token, key.ExportSubjectPublicKeyInfoPem());
    }
}
