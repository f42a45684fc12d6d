using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Operator.GatewayApi.Core;

namespace K8sConsul.Operator.Tests.GatewayApi;

/// <summary>The Gateway shop/edge routes to shop/web. The Gateway bank/door has no routes.</summary>
public sealed class PlanReuseTests
{
    [Theory]
    [InlineData("nothing", "")]
    [InlineData("unused Service", "")]
    [InlineData("Service", "edge")]
    [InlineData("new endpoints", "edge")]
    [InlineData("deleted endpoints", "edge")]
    [InlineData("pod", "edge")]
    [InlineData("own Service", "door")]
    [InlineData("route", "door edge")]
    [InlineData("grant", "door edge")]
    [InlineData("authority", "door edge")]
    [InlineData("Deployment", "door edge")]
    public void Only_the_Gateways_that_a_change_can_affect_are_planned_again(string change, string expected)
    {
        var scene = new Scene();
        scene.Add<KubeGateway>("Gateway", "bank/door", "spec: {gatewayClassName: ours, listeners: [{name: a, port: 80, protocol: HTTP}]}");
        scene.Route("rules: [{backendRefs: [{name: web, port: 80}]}]");
        scene.Slice("{addresses: [10.0.0.1]}");
        GatewayApiInput before = scene.Input with { Authorities = new Dictionary<ObjectKey, AuthorityBundle>() };
        var planner = new GatewayApiPlanner();

        GatewayApiPlan plan = planner.Plan(After(change, scene, before), planner.Plan(before));

        Assert.Equal(2, plan.Gateways.Count);
        IEnumerable<string> planned = plan.Gateways.Keys.Where(key => !plan.IsReused(key)).Select(key => key.Name);
        Assert.Equal(expected, string.Join(' ', planned.Order(StringComparer.Ordinal)));
    }

    private static GatewayApiInput After(string change, Scene scene, GatewayApiInput before)
    {
        before = before with { Routes = [.. before.Routes] };
        switch (change)
        {
            case "unused Service" or "Service" or "own Service":
                scene.Service(change switch { "Service" => "shop/web", "own Service" => "bank/door-gateway", _ => "shop/other" });
                return before with { Services = scene.Input.Services };
            case "new endpoints":
                return before with { Slices = [.. before.Slices, scene.Slice("{addresses: [10.0.0.2]}", "web-2")] };
            case "deleted endpoints":
                return before with { Slices = [] };
            case "pod":
                scene.Add<V1Pod>("Pod", "shop/web-1");
                return before with { Pods = scene.Input.Pods };
            case "route":
                return before with { Routes = [scene.Route()] };
            case "grant":
                return before with { Grants = [scene.Grant("bank", "kind: HTTPRoute, namespace: shop", "kind: Service")] };
            case "authority":
                scene.Authority("shop/ca");
                return before with { Authorities = scene.Authorities };
            case "Deployment":
                scene.Run();
                return before with { Deployments = scene.Input.Deployments };
            default:
                return before;
        }
    }
}
