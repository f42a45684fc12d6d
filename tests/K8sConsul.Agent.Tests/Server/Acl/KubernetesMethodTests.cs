using System.Text.Json;
using K8sConsul.Server.Acl.Login;
using K8sConsul.State.Acl;

namespace K8sConsul.Server.Tests.Acl;

public sealed class KubernetesMethodTests
{
    [Theory]
    [InlineData("", "{}", "account")]
    [InlineData("https://", """{"consul.hashicorp.com/service-name":"web"}""", "web")]
    [InlineData("https://", """{"consul.hashicorp.com/service-name":"web","consul.hashicorp.com/service-account-name":"api"}""", "api")]
    public async Task The_host_defaults_to_https_and_annotations_rename_the_account(string scheme, string annotations, string name)
    {
        await using ScriptedKubeApi kubernetes = await ScriptedKubeApi.StartAsync(request => (200, request.Method == "POST"
            ? """{"status":{"authenticated":true,"user":{"username":"system:serviceaccount:shop:account","uid":"1"}}}"""
            : $$"""{"metadata":{"annotations":{{annotations}} } }"""));
        string config = JsonSerializer.Serialize(new
        {
            Host = scheme + kubernetes.Address.Authority,
            CACert = kubernetes.Certificate.ExportCertificatePem(),
            ServiceAccountJWT = "reviewer",
        });
        var method = AuthMethod.Of(new AuthMethodRecord { Name = "m", Type = "kubernetes", ConfigJson = config }, TimeProvider.System);

        VerifiedIdentity identity = await method.VerifyAsync("token", default);

        Assert.Equal("shop-" + name, method.Fill(identity, "${serviceaccount.namespace}-${serviceaccount.name}"));
        Assert.True(method.Matches(identity, "serviceaccount.name == " + name));
        Assert.Equal("system:serviceaccount:shop:account", identity.Subject);
    }
}
