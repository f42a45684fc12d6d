using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Operator.GatewayApi;
using K8sConsul.Operator.GatewayApi.Core;

namespace K8sConsul.Operator.Tests.GatewayApi;

/// <summary>What a listener serves and reports while the content of its Secret changes.</summary>
public sealed class RenewalTests
{
    private const string Kept = ", so the listener keeps its last good certificate";
    private const string Expired = "the certificate that is served for the Secret bank/tls has expired";

    private static readonly ObjectKey Key = new("bank", "tls");

    private readonly Scene _scene = new("{name: a, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: tls, namespace: bank}]}}");
    private readonly V1Secret _good = Scene.NewCertificate(days: 30);

    public RenewalTests() => Grant("shop");

    private V1Condition ResolvedRefs => _scene.Status.Listeners![0].Conditions!.Single(it => it.Type == "ResolvedRefs");

    [Theory]
    [InlineData("other key", "does not hold a certificate and its key (tls: private key does not match public key)")]
    [InlineData("junk", "does not hold a PEM certificate in tls.crt")]
    [InlineData("empty", "lacks tls.crt or tls.key")]
    [InlineData("expired", "holds an expired certificate")]
    public void A_bad_renewal_leaves_the_last_good_certificate_until_a_good_one_follows(string fault, string message)
    {
        Read(_good);
        Read(Bad(fault));
        Read(Bad(fault));
        AssertServes(_good);
        Assert.Equal(("False", $"the Secret bank/tls {message}{Kept}"), (ResolvedRefs.Status, ResolvedRefs.Message));

        V1Secret shorter = Scene.NewCertificate(days: 20);
        Read(shorter);
        AssertServes(shorter);
        Assert.Equal(("True", ""), (ResolvedRefs.Status, ResolvedRefs.Message));
    }

    [Fact]
    public void An_expired_certificate_without_a_better_one_is_served_and_reported()
    {
        Read(_good, day: 31);
        AssertServes(_good);
        Assert.Equal(("True", Expired), (ResolvedRefs.Status, ResolvedRefs.Message));

        Read(Bad("junk"), day: 31);
        AssertServes(_good);
        Assert.EndsWith($"{Kept}; {Expired}", ResolvedRefs.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Deleting_the_Secret_withdraws_its_certificate(bool isDeletionSeen)
    {
        Read(_good);
        if (isDeletionSeen)
        {
            Read(null);
            Assert.Empty(_scene.Plan.Certificates);
        }

        Read(Bad("junk") with { Metadata = new() { Uid = "another" } });
        Assert.Empty(_scene.Plan.Certificates);
    }

    [Fact]
    public void A_kept_certificate_still_needs_its_grant()
    {
        Read(_good);
        Read(Bad("junk"));
        Grant("other");
        Assert.Empty(_scene.Plan.Certificates);
        Assert.Equal("RefNotPermitted", ResolvedRefs.Reason);
    }

    [Theory]
    [InlineData("junk", "first", true)]
    [InlineData("expired", "first", true)]
    [InlineData("junk", "created again", false)]
    public async Task A_restarted_operator_takes_the_last_good_certificate_from_the_Secret_of_the_Gateway(
        string fault, string uid, bool isKept)
    {
        await using ObjectServer server = await ObjectServer.StartAsync();
        Read(_good with { Metadata = new() { Uid = "first" } });
        await server.Api.ApplyAsync(KubeResources.Secrets, new GatewayParts(_scene.Plan).Secret(), default);
        V1Secret renewal = Bad(fault) with { Metadata = new() { NamespaceProperty = Key.Namespace, Name = Key.Name, Uid = uid } };
        await server.Api.ApplyAsync(KubeResources.Secrets, renewal, default);
        var use = new SecretUse(ObjectKey.Of(_scene.Gateway), Key);
        var ofOtherGateway = new SecretUse(new ObjectKey("bank", "edge"), Key);
        var time = new ManualTime(new DateTimeOffset(Scene.Now.AddDays(10)));
        var restarted = new CertificateSecrets(server.Api, time, new CollectingLogger<RenewalTests>());

        Assert.True(await restarted.ReadAsync(use, default));
        Assert.False(await restarted.ReadAsync(use, default));
        Assert.True(await restarted.ReadAsync(ofOtherGateway, default));

        Dictionary<SecretUse, CertificateSecret> read = restarted.Keep([use, ofOtherGateway]);
        Assert.NotEqual(_good.Data["tls.crt"], read[ofOtherGateway].Chain);
        _scene.Secrets[Key] = read[use];
        Assert.Equal("False", ResolvedRefs.Status);
        if (isKept)
        {
            AssertServes(_good);
        }
        else
        {
            Assert.Empty(_scene.Plan.Certificates);
        }
    }

    private static V1Secret Bad(string fault)
    {
        V1Secret secret = Scene.NewCertificate(days: fault == "expired" ? 1 : 60);
        switch (fault)
        {
            case "other key":
                secret.Data["tls.key"] = Scene.NewCertificate().Data["tls.key"];
                break;
            case "junk":
                secret.Data["tls.crt"] = "junk"u8.ToArray();
                break;
            case "empty":
                secret.Data.Clear();
                break;
        }

        return secret;
    }

    private void Grant(string toNamespace) => _scene.Add<ReferenceGrant>(
        "ReferenceGrant",
        "bank/grant",
        $"spec: {{from: [{{group: gateway.networking.k8s.io, kind: Gateway, namespace: {toNamespace}}}], to: [{{kind: Secret}}]}}");

    private void Read(V1Secret? secret, int day = 10) =>
        _scene.Secrets[Key] = CertificateSecret.Of(secret).Replacing(_scene.Secrets.GetValueOrDefault(Key), new(Scene.Now.AddDays(day)));

    private void AssertServes(V1Secret secret)
    {
        IDictionary<string, byte[]> served = new GatewayParts(_scene.Plan).Secret().Data;
        Assert.Equal(secret.Data["tls.crt"], served["bank.tls.crt"]);
        Assert.Equal(secret.Data["tls.key"], served["bank.tls.key"]);
    }
}
