using K8sConsul.Entities;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Mesh;

namespace K8sConsul.Operator.Tests.GatewayApi;

/// <summary>The service that decides is in another namespace than the Gateway and its route.</summary>
public sealed class ExternalAuthTests
{
    private const string Login = "backendRef: {name: login, namespace: bank, port: 80}";
    private const string Web = "backendRefs: [{name: web, port: 80}]";

    private readonly Scene _scene = new("{name: http, port: 80, protocol: HTTP}, {name: tcp, port: 90, protocol: TCP}");

    public ExternalAuthTests() => _scene.Service("bank/login");

    [Theory]
    [InlineData("http: {}", "/", "", "*")]
    [InlineData("http: {path: /authz, allowedHeaders: [Cookie], allowedResponseHeaders: [X-User]}", "/authz", "Cookie", "X-User")]
    [InlineData("forwardBody: {maxSize: 0}", "/", "", "*")]
    public void The_filter_of_a_route_becomes_a_guard(string more, string prefix, string sent, string taken)
    {
        _scene.Grant("bank", "kind: HTTPRoute, namespace: shop", "kind: Service");
        KubeRoute route = AddRoute($"protocol: HTTP, {Login}, {more}");

        GatewayExternalAuth guard = Assert.Single(_scene.Rules).ExternalAuth!;

        Assert.Equal("", _scene.FaultsOf(route));
        Assert.Equal(("bank/login:80", prefix), (guard.Service, guard.PathPrefix));
        Assert.Equal((sent, taken), (string.Concat(guard.RequestHeaders), string.Concat(guard.ResponseHeaders)));
        Assert.Contains(_scene.Plan.Model.Backends, backend => backend.Name == guard.Service);
    }

    [Theory]
    [InlineData(Login, "ResolvedRefs:RefNotPermitted")]
    [InlineData("backendRef: {name: absent, port: 80}", "ResolvedRefs:BackendNotFound")]
    [InlineData("backendRef: {name: 'shop/web:80', port: 80}", "ResolvedRefs:BackendNotFound")]
    public void A_guard_without_its_service_stays_and_names_no_backend(string reference, string faults)
    {
        KubeRoute route = AddRoute($"protocol: HTTP, {reference}");

        Assert.Equal(faults, _scene.FaultsOf(route));
        Assert.DoesNotContain(_scene.Plan.Model.Backends, backend => backend.Name == Assert.Single(_scene.Rules).ExternalAuth!.Service);
    }

    [Theory]
    [InlineData("protocol: GRPC, grpc: {}", "only with the protocol HTTP")]
    [InlineData("protocol: HTTP, forwardBody: {maxSize: 1}", "without forwardBody")]
    [InlineData("protocol: HTTP, later: true", "later is not supported")]
    [InlineData("protocol: HTTP, http: {later: true}", "later is not supported")]
    [InlineData("protocol: HTTP, http: {allowedResponseHeaders: [Host]}", "cannot set the header")]
    public void A_filter_that_cannot_be_enforced_fails_its_rule(string members, string error)
    {
        AddRoute($"{members}, {Login}");

        Assert.Contains(error, Assert.Single(_scene.Rules).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Gateway", null)]
    [InlineData("HTTPRoute", "RefNotPermitted")]
    public void A_policy_needs_a_grant_for_Gateways(string granted, string? fault)
    {
        _scene.Grant("bank", $"kind: {granted}, namespace: shop", "kind: Service");
        _scene.Route($"rules: [{{{Web}}}]");
        _scene.Add<MeshResource>(
            "GatewayPolicy",
            "shop/login",
            $"spec: {{targetRef: {{name: edge}}, default: {{externalAuth: {{{Login}, path: /auth, signInURL: /start, timeout: 2s}}}}}}");

        GatewayModel model = _scene.Plan.Model;
        GatewayExternalAuth guard = model.Listeners[0].Default.ExternalAuth!;

        Assert.Equal(("/auth", "/start", TimeSpan.FromSeconds(2)), (guard.Path, guard.SignInUrl, guard.Timeout));
        Assert.Equal(fault, _scene.Plan.Listeners[0].Listener.Unresolved?.Reason);
        Assert.Equal(fault is null, model.Backends.Any(backend => backend.Name == guard.Service));
        Assert.False(model.Listeners[1].Default.Restricts());
        Assert.StartsWith("needs a gateway", GatewayModelGuard.Protect(model).Listeners[0].Protocol, StringComparison.Ordinal);
    }

    private KubeRoute AddRoute(string auth) =>
        _scene.Route($"rules: [{{filters: [{{type: ExternalAuth, externalAuth: {{{auth}}}}}], {Web}}}]");
}
