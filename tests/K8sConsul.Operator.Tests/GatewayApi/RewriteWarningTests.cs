using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Operator.GatewayApi.Core;

namespace K8sConsul.Operator.Tests.GatewayApi;

/// <summary>A route guards /admin of the service web--shop, and a rewrite leads other requests there.</summary>
public sealed class RewriteWarningTests
{
    private const string Guard = "{type: ExtensionRef, extensionRef: {group: k8sconsul.io, kind: RouteProtectionFilter, name: office}}";
    private const string Rewrite = "{type: URLRewrite, urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: /admin}}}";

    private readonly Scene _scene = new("{name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}");
    private readonly ConsulCluster _cluster;

    public RewriteWarningTests()
    {
        _cluster = _scene.Mesh();
        _scene.Add<MeshResource>("RouteProtectionFilter", "shop/office", "spec: {allowedAddresses: [10.0.0.0/8]}");
        AddRoute("shop/guarded", "/admin", Guard);
    }

    private IEnumerable<string> WarningsOfGuard => RouteWarnings.Of(_scene.Plan)["HTTPRoute shop/guarded"];

    [Theory]
    [InlineData("shop")]
    [InlineData("consul")]
    public void The_authors_of_the_guard_and_of_the_router_are_told(string inNamespace)
    {
        AddRoute("shop/open", "/");
        MeshResource router = AddRouter(inNamespace, "/admin");
        GatewayApiPlan plan = _scene.Plans;
        plan = plan with { Reviews = plan.Gateways.ToDictionary(one => one.Key, one => RouteWarnings.Of(one.Value)) };

        Assert.Matches(@"forwards GET /pub.* path /admin.*because of Routes\[0\] of service-router/web", Assert.Single(WarningsOfGuard));
        ObjectWarning warning = Assert.Single(ObjectWarnings.OfRouters(plan));
        Assert.Same(router, warning.Source);
        Assert.Matches(@"^Routes\[0\] opens what a rule of an API gateway guards: a request for /pub", warning.Text);
        Assert.Contains(warning, ObjectWarnings.OfMesh(plan, ObjectKey.Of(_cluster)));
    }

    [Theory]
    [InlineData("shop", "/static")]
    [InlineData("shop", "not-a-path")]
    [InlineData("bank", "/admin")]
    public void A_harmless_an_invalid_or_a_forbidden_router_causes_no_warning(string inNamespace, string target)
    {
        AddRoute("shop/open", "/");
        AddRouter(inNamespace, target);

        Assert.Empty(RouteWarnings.Of(_scene.Plan));
    }

    [Fact]
    public void Only_the_older_of_two_routers_counts()
    {
        AddRoute("shop/open", "/");
        AddRouter("shop", "/admin");
        AddRouter("consul", "/static");

        Assert.Single(WarningsOfGuard);
    }

    [Theory]
    [InlineData("shop/open", "rules[0] of HTTPRoute shop/open forwards GET /pub")]
    [InlineData("consul/open", "a route of another namespace reaches the same paths of the service because of a rewrite")]
    public void A_rewrite_to_another_backend_of_the_same_service_is_found(string route, string reason)
    {
        AddRoute(route, "/pub", Rewrite);

        Assert.Contains(reason, Assert.Single(WarningsOfGuard), StringComparison.Ordinal);
    }

    [Fact]
    public void The_rewrite_of_a_narrower_rule_has_a_warning_of_its_own()
    {
        AddRoute("shop/open", "/admin/pub", Rewrite);

        Assert.Collection(
            WarningsOfGuard,
            text => Assert.EndsWith("has precedence, and takes GET /admin/pub", text, StringComparison.Ordinal),
            text => Assert.Contains("forwards GET /admin/pub to the guarded path /admin", text, StringComparison.Ordinal));
    }

    [Fact]
    public void A_change_of_a_router_or_of_the_service_behind_a_backend_needs_a_new_review()
    {
        AddRoute("shop/open", "/");
        MeshResource router = AddRouter("shop", "/admin");
        GatewayApiInput input = _scene.Input;
        object[] first = InputsOf(input);
        Assert.Equal(first, InputsOf(input));

        router.Metadata.Generation++;
        Assert.NotEqual(first, InputsOf(input));

        _scene.Add<MeshResource>("MeshService", "shop/open", "spec: {name: other--shop}");
        Assert.NotEqual(InputsOf(input), InputsOf(input with { MeshServices = _scene.Input.MeshServices }));

        static object[] InputsOf(GatewayApiInput all) => RouteWarnings.InputsOf(new GatewayApiPlanner().Plan(all).Gateways.Values.Single());
    }

    /// <summary>Each route has a MeshService of its own.</summary>
    private void AddRoute(string key, string prefix, string filter = "")
    {
        string backend = $"{{group: consul.hashicorp.com, kind: MeshService, name: {key.Split('/')[1]}}}";
        _scene.Add<MeshResource>("MeshService", key, "spec: {name: web--shop}");
        _scene.Route($"rules: [{{matches: [{{path: {{value: {prefix}}}}}], filters: [{filter}], backendRefs: [{backend}]}}]", key);
    }

    private MeshResource AddRouter(string inNamespace, string target) => _scene.Add<MeshResource>(
        "ServiceRouter",
        inNamespace + "/web--shop",
        "spec: {routes: [{match: {http: {pathPrefix: /pub}}, destination: {prefixRewrite: " + target + "}}]}");
}
