using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Operator.GatewayApi;
using K8sConsul.Operator.GatewayApi.Core;

namespace K8sConsul.Operator.Tests.GatewayApi;

/// <summary>Routes and policies that do not take effect as they are written.</summary>
public sealed class WarningTests
{
    private const string Warned = "k8sconsul.io/RuleWarning:RuleWarning";
    private const string Web = "backendRefs: [{name: web, port: 80}]";
    private const string Guarded = "rules: [{matches: [{path: {value: /admin}}], " + Web
        + ", filters: [{type: ExtensionRef, extensionRef: {group: k8sconsul.io, kind: RouteProtectionFilter, name: office}}]}]";

    private const string Styles = "rules: [{matches: [{path: {type: RegularExpression, value: '.*[.]css'}}]}]";

    private readonly Scene _scene = new(
        "{name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}, {name: tcp, port: 90, protocol: TCP}");

    public WarningTests() => _scene.Add<MeshResource>("RouteProtectionFilter", "shop/office", "spec: {allowedAddresses: [10.0.0.0/8]}");

    [Theory]
    [InlineData("shop/styles", "rules[0] of HTTPRoute shop/styles has precedence, and takes GET /admin/x.css")]
    [InlineData("bank/styles", "a route of another namespace has precedence")]
    public void A_route_whose_guard_is_bypassed_stays_accepted_and_gets_a_warning(string other, string reason)
    {
        KubeRoute guarded = _scene.Route(Guarded);
        KubeRoute open = _scene.Route(Styles, other);

        Assert.Equal((Warned, ""), (Scene.Faults(ConditionsOf(guarded)), Scene.Faults(ConditionsOf(open))));
        Assert.Equal("rules[0] does not guard all its requests: " + reason, ConditionsOf(guarded)[^1].Message);
    }

    [Fact]
    public void A_warning_stays_until_the_first_review_and_ends_with_its_cause()
    {
        KubeRoute guarded = _scene.Route(Guarded);
        _scene.Route(Styles, "shop/styles");
        guarded.Status = GatewayApiStatus.OfRoute(guarded, Reviewed(), Scene.Now);
        _scene.Route("rules: [{matches: [{path: {value: /styles}}]}]", "shop/styles");

        Assert.Equal(Warned, _scene.FaultsOf(guarded));
        Assert.Equal("", Scene.Faults(ConditionsOf(guarded)));
    }

    [Fact]
    public void The_newer_of_two_TCPRoutes_is_told_that_it_gets_nothing()
    {
        KubeRoute older = _scene.Route($"rules: [{{{Web}}}]", "shop/older", "TCPRoute");
        KubeRoute newer = _scene.Route($"rules: [{{{Web}}}]", "shop/newer", "TCPRoute");

        Assert.Equal(("", Warned), (Scene.Faults(ConditionsOf(older)), Scene.Faults(ConditionsOf(newer))));
    }

    [Theory]
    [InlineData("mian", Warned)]
    [InlineData("main", "")]
    public void A_route_is_told_of_plain_text_that_a_policy_was_meant_to_prevent(string section, string expected)
    {
        AddPolicy($"name: web, sectionName: {section}");

        Assert.Equal(expected, Scene.Faults(ConditionsOf(_scene.Route($"rules: [{{{Web}}}]"))));
    }

    [Fact]
    public void The_mesh_of_a_Gateway_learns_of_its_warnings_and_of_missing_targets()
    {
        ConsulCluster cluster = _scene.Mesh();
        _scene.Route(Guarded);
        _scene.Route(Styles, "shop/styles");
        _scene.Route(Styles, "shop/unbound", parent: "sectionName: absent");
        _scene.Add<KubeRoute>("HTTPRoute", "shop/misspelled", "spec: {parentRefs: [{name: egde}, {group: '', kind: Service, name: a}]}");
        _scene.Add<KubeRoute>("HTTPRoute", "bank/foreign", "spec: {parentRefs: [{name: other}]}");
        AddPolicy("name: wbe");

        Assert.Equal(["misspelled", "foreign", "policy"], ObjectWarnings.OfMissingTargets(_scene.Input).Select(one => one.Source.Name()));
        Assert.Equal(
            ["route", "unbound", "misspelled", "policy"],
            ObjectWarnings.OfMesh(Reviewed(), ObjectKey.Of(cluster)).Select(one => one.Source.Name()));
        Assert.Empty(ObjectWarnings.OfMesh(Reviewed(), new ObjectKey("bank", "other")));
    }

    [Fact]
    public async Task A_Gateway_is_reviewed_again_only_after_a_change_of_its_routes()
    {
        var reviews = new RouteReviews();
        var key = ObjectKey.Of(_scene.Gateway);
        _scene.Route(Guarded);
        KubeRoute open = _scene.Route(Styles, "shop/styles");
        GatewayApiInput input = _scene.Input;

        Assert.True(await ReviewAsync());
        Assert.Single(reviews.Keep([key])[key]);
        Assert.False(await ReviewAsync());
        open.Metadata.Generation++;
        Assert.True(await ReviewAsync());
        Assert.Empty(reviews.Keep([]));

        Task<bool> ReviewAsync() => reviews.ReviewAsync(new GatewayApiPlanner().Plan(input).Gateways[key], CancellationToken.None);
    }

    private void AddPolicy(string target) => _scene.Add<BackendTlsPolicy>(
        "BackendTLSPolicy",
        "shop/policy",
        $"spec: {{targetRefs: [{{kind: Service, {target}}}], validation: {{hostname: web.org, wellKnownCACertificates: System}}}}");

    private GatewayApiPlan Reviewed()
    {
        GatewayApiPlan plan = _scene.Plans;
        return plan with { Reviews = plan.Gateways.ToDictionary(one => one.Key, one => RouteWarnings.Of(one.Value)) };
    }

    private IList<V1Condition> ConditionsOf(KubeRoute route) =>
        Assert.Single(GatewayApiStatus.OfRoute(route, Reviewed(), Scene.Now).Parents!).Conditions!;
}
