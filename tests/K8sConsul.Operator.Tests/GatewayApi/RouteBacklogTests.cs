using K8sConsul.Entities.GatewayApi;
using K8sConsul.Operator.GatewayApi.Core;

namespace K8sConsul.Operator.Tests.GatewayApi;

/// <summary>Which version of a route a plan uses while regular expressions are being checked.</summary>
public sealed class RouteBacklogTests
{
    private const string Regex = "path: {type: RegularExpression, value: /a+}";
    private const string Plain = "path: {value: /a}";

    private readonly Scene _scene = new();

    [Theory]
    [InlineData(Regex, "HTTPRoute")]
    [InlineData("headers: [{type: RegularExpression, name: a, value: b}]", "HTTPRoute")]
    [InlineData("queryParams: [{type: RegularExpression, name: a, value: b}]", "HTTPRoute")]
    [InlineData("method: {method: Get}", "GRPCRoute")]
    public void Only_the_route_with_new_regular_expressions_waits(string match, string kind)
    {
        List<KubeRoute> seen = [];
        var backlog = new RouteBacklog(seen.Add);
        KubeRoute atStart = Route("a", match, kind);
        Assert.Equal([atStart], backlog.Select([atStart]));
        Assert.Empty(backlog.Waiting);

        KubeRoute[] later = [Route("a", match, kind), Route("b", match, kind), Route("c", Plain)];
        Assert.Equal([atStart, later[2]], backlog.Select(later));
        Assert.Equal(["a", "b"], backlog.Waiting.Order(StringComparer.Ordinal));

        backlog.Check("a");
        backlog.Check("b");
        Assert.Equal(later[..2], seen);
        Assert.Equal(later, backlog.Select(later));
        Assert.Empty(backlog.Waiting);
    }

    [Fact]
    public void A_late_check_neither_undoes_a_change_nor_restores_a_deleted_route()
    {
        KubeRoute changed = Route("a", Plain);
        RouteBacklog backlog = null!;
        backlog = new RouteBacklog(route => backlog.Select(route.Metadata.Uid == "a" ? [changed, Route("b", Regex)] : [changed]));
        backlog.Select([]);
        backlog.Select([Route("a", Regex), Route("b", Regex)]);

        backlog.Check("a");
        backlog.Check("b");

        Assert.Equal([changed], backlog.Select([changed]));
    }

    [Fact]
    public void A_malformed_route_is_left_to_the_plan()
    {
        var backlog = new RouteBacklog(route => new GatewayApiPlanner().Translate(route));
        KubeRoute route = _scene.Route($"rules: [null, {{matches: [null, {{headers: [null], {Regex}}}]}}]");
        route.Metadata.Uid = "a";
        backlog.Select([]);
        Assert.Empty(backlog.Select([route]));

        Assert.ThrowsAny<Exception>(() => backlog.Check("a"));

        Assert.Equal([route], backlog.Select([route]));
    }

    private KubeRoute Route(string uid, string match, string kind = "HTTPRoute")
    {
        KubeRoute route = _scene.Route($"rules: [{{matches: [{{{match}}}]}}]", "shop/" + uid, kind);
        route.Metadata.Uid = uid;
        return route;
    }
}
