using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using K8sConsul.Api;
using K8sConsul.Server.Certificates;

namespace K8sConsul.EndToEnd.Tests.Size;

/// <summary>The calls that an agent forwards when a pod starts or ends. Like the operator's, the auth method is of the type jwt.</summary>
internal sealed class PodLogin : IDisposable
{
    private const string Method = "pods";
    private const int TooManyRequests = 429;

    private readonly ECDsa _issuer = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly Lock _signing = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    /// <summary>Tries again while the leader's rate limit refuses it, as an agent does.</summary>
    public static async Task GetCertificateAsync(SimulatedAgent agent, string service, string token)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        byte[] request = new CertificateRequest("CN=Consul service", key, HashAlgorithmName.SHA256).CreateSigningRequest();
        while (true)
        {
            try
            {
                SignedLeaf leaf = await CaRpc.SignLeafAsync(agent.ForwardAsync, agent.Source, service, request, token, Stop);
                using var certificate = X509Certificate2.CreateFromPem(leaf.CertPem);
                Assert.Equal(key.ExportSubjectPublicKeyInfo(), certificate.PublicKey.ExportSubjectPublicKeyInfo());
                return;
            }
            catch (ApiRefusedException refused) when (refused.Status == TooManyRequests)
            {
                await Task.Delay(Random.Shared.Next(500, 1000), Stop);
            }
        }
    }

    public static Task LogOutAsync(SimulatedAgent agent, string token) => PostAsync(agent, "/v1/acl/logout", body: [], token);

    public async Task ConfigureAsync(AgentProcess server)
    {
        var config = new { JWTValidationPubKeys = new[] { _issuer.ExportSubjectPublicKeyInfoPem() }, ClaimMappings = new { sub = "name" } };
        await server.PutAsync(
            "acl/auth-method", JsonSerializer.Serialize(new { Name = Method, Type = "jwt", MaxTokenTTL = "1h", Config = config }));
        await server.PutAsync(
            "acl/binding-rule", JsonSerializer.Serialize(new { AuthMethod = Method, BindType = "service", BindName = "${value.name}" }));
    }

    /// <returns>A new token with the identity of the service.</returns>
    public async Task<string> LogInAsync(SimulatedAgent agent, string service)
    {
        byte[] body = JsonSerializer.SerializeToUtf8Bytes(new { AuthMethod = Method, BearerToken = JwtOf(service) });
        return (string)JsonNode.Parse(await PostAsync(agent, "/v1/acl/login", body, token: ""))!["SecretID"]!;
    }

    public void Dispose() => _issuer.Dispose();

    private static async Task<string> PostAsync(SimulatedAgent agent, string path, byte[] body, string token)
    {
        var request = new ApiRequest { Method = "POST", Path = path, Body = body, Token = token, Source = agent.Source };
        using ApiResponse response = await agent.ForwardAsync(request, Stop);
        string text = Encoding.UTF8.GetString(response.Body.Span);
        Assert.True(response.Status == 200, $"{path}: {response.Status} {text}");
        return text;
    }

    private string JwtOf(string service)
    {
        var claims = new { sub = service, iat = DateTimeOffset.UtcNow.ToUnixTimeSeconds() };
        string signed = $"{Encode(new { alg = "ES256" })}.{Encode(claims)}";
        lock (_signing)
        {
            return $"{signed}.{Base64Url.EncodeToString(_issuer.SignData(Encoding.ASCII.GetBytes(signed), HashAlgorithmName.SHA256))}";
        }

        static string Encode<T>(T part) => Base64Url.EncodeToString(JsonSerializer.SerializeToUtf8Bytes(part));
    }
}
