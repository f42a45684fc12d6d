using System.Net;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Operator.GatewayApi;
using K8sConsul.Operator.GatewayApi.Core;

namespace K8sConsul.Operator.Tests.GatewayApi;

/// <summary>A Secret or a ConfigMap that the operator cannot read holds back nothing else of its Gateway.</summary>
public sealed class UnreadableObjectTests : IAsyncLifetime
{
    private const string SecretPath = "/api/v1/namespaces/bank/secrets/tls";
    private const string Unreadable = "the Secret bank/tls cannot be read by the operator";

    private static readonly ObjectKey _key = new("bank", "tls");

    private readonly Scene _scene = new(
        "{name: a, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: tls, namespace: bank}]}}, "
        + "{name: b, port: 80, protocol: HTTP}");

    private ObjectServer _server = null!;
    private CertificateSecrets _secrets = null!;

    private V1Condition ResolvedRefs => _scene.Status.Listeners![0].Conditions!.Single(it => it.Type == "ResolvedRefs");

    public async ValueTask InitializeAsync()
    {
        _server = await ObjectServer.StartAsync();
        V1Secret secret = Scene.NewCertificate();
        secret.Metadata = new() { NamespaceProperty = _key.Namespace, Name = _key.Name, Uid = "first", ResourceVersion = "1" };
        await _server.Api.ApplyAsync(KubeResources.Secrets, secret, default);
        _scene.Grant("bank", "kind: Gateway, namespace: shop", "kind: Secret");
        RestartOperator();
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    [Theory]
    [InlineData(HttpStatusCode.Forbidden)]
    [InlineData(HttpStatusCode.InternalServerError)]
    public async Task A_new_listener_reports_its_Secret_and_the_others_follow_their_routes(HttpStatusCode failure)
    {
        _server.Failures[SecretPath] = failure;
        await ReadAsync();
        KubeRoute route = _scene.Route("rules: [{backendRefs: [{name: web, port: 80}]}]", parent: "sectionName: b");
        Assert.False(_scene.Plan.IsIncomplete);
        Assert.Equal(("False", Unreadable), (ResolvedRefs.Status, ResolvedRefs.Message));
        Assert.Equal("", _scene.FaultsOf(route));
        Assert.Single(_scene.Rules);

        _server.Failures.Clear();
        await ReadAsync();
        Assert.Equal("True", ResolvedRefs.Status);
        Assert.Single(_scene.Plan.Certificates);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_served_certificate_stays_until_its_grant_is_revoked(bool hasRestarted)
    {
        await ServeAsync();
        _server.Failures[SecretPath] = HttpStatusCode.Forbidden;
        if (hasRestarted)
        {
            RestartOperator();
        }

        await ReadAsync();
        await ReadAsync();
        Assert.Single(_scene.Plan.Certificates);
        Assert.Equal(Unreadable + ", so the listener keeps its last good certificate", ResolvedRefs.Message);

        _scene.Grant("bank", "kind: Gateway, namespace: other", "kind: Secret");
        Assert.False(_scene.Plan.IsIncomplete);
        Assert.Empty(_scene.Plan.Certificates);
    }

    [Fact]
    public async Task A_Secret_that_was_deleted_meanwhile_is_withdrawn()
    {
        await ServeAsync();
        _server.Failures[SecretPath] = HttpStatusCode.Forbidden;
        await ReadAsync();

        _server.Failures[SecretPath] = HttpStatusCode.NotFound;
        await ReadAsync();
        Assert.Empty(_scene.Plan.Certificates);
    }

    [Fact]
    public async Task An_outage_takes_no_certificate_away()
    {
        await ServeAsync();
        _server.Failures[SecretPath] = HttpStatusCode.InternalServerError;
        _server.Failures["/api/v1/namespaces/shop/secrets/edge-gateway"] = HttpStatusCode.InternalServerError;
        await ReadAsync();
        Assert.Equal("True", ResolvedRefs.Status);

        RestartOperator();
        await ReadAsync();
        Assert.True(_scene.Plan.IsIncomplete);
    }

    [Fact]
    public async Task A_forbidden_ConfigMap_is_unusable_and_an_outage_leaves_it_unknown()
    {
        const string MapPath = "/api/v1/namespaces/bank/configmaps/tls";
        var maps = new AuthorityConfigMaps(_server.Api, new CollectingLogger<UnreadableObjectTests>());
        _server.Failures[MapPath] = HttpStatusCode.InternalServerError;
        Assert.False(await maps.ReadAsync(_key, default));
        Assert.Empty(maps.Known);

        _server.Failures[MapPath] = HttpStatusCode.Forbidden;
        Assert.True(await maps.ReadAsync(_key, default));
        Assert.False(await maps.ReadAsync(_key, default));
        Assert.Equal("cannot be read by the operator", maps.Snapshot()[_key].Error);

        _server.Failures.Clear();
        Assert.True(await maps.ReadAsync(_key, default));
        Assert.Equal("does not exist", maps.Snapshot()[_key].Error);
    }

    [Fact]
    public async Task A_known_ConfigMap_that_becomes_forbidden_is_reported_and_keeps_its_certificates()
    {
        string certificate = _scene.Authority("bank/tls");
        var map = new V1ConfigMap
        {
            Metadata = new() { NamespaceProperty = _key.Namespace, Name = _key.Name },
            Data = new Dictionary<string, string>(StringComparer.Ordinal) { ["ca.crt"] = certificate },
        };
        await _server.Api.ApplyAsync(KubeResources.ConfigMaps, map, default);
        var maps = new AuthorityConfigMaps(_server.Api, new CollectingLogger<UnreadableObjectTests>());
        await maps.ReadAsync(_key, default);

        _server.Failures["/api/v1/namespaces/bank/configmaps/tls"] = HttpStatusCode.Forbidden;
        Assert.True(await maps.ReadAsync(_key, default));
        AuthorityBundle bundle = maps.Snapshot()[_key];
        Assert.Equal((certificate, "cannot be read by the operator"), (bundle.Certificates, bundle.Error));
    }

    private void RestartOperator()
    {
        var time = new ManualTime(new DateTimeOffset(Scene.Now));
        _secrets = new CertificateSecrets(_server.Api, time, new CollectingLogger<UnreadableObjectTests>());
        _scene.Secrets.Clear();
    }

    private async Task ServeAsync()
    {
        await ReadAsync();
        await _server.Api.ApplyAsync(KubeResources.Secrets, new GatewayParts(_scene.Plan).Secret(), default);
    }

    private async Task ReadAsync()
    {
        var use = new SecretUse(ObjectKey.Of(_scene.Gateway), _key);
        await _secrets.ReadAsync(use, default);
        if (_secrets.Keep([use]).TryGetValue(use, out CertificateSecret? read))
        {
            _scene.Secrets[_key] = read;
        }
    }
}
