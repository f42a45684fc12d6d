using K8sConsul.Entities.GatewayApi;
using K8sConsul.Operator.GatewayApi.Core;

namespace K8sConsul.Operator.Tests.GatewayApi;

/// <summary>Which version of a route a plan uses while regular expressions are being checked.</summary>
public sealed class RouteBacklogTests
{
    private const string Regex = "path: {type: RegularExpression, value: /a+}";
    private const string Plain = "path: {value: /a}";
    private const int Many = RouteBacklog.RegexesPerPlan + 1;

    private readonly Scene _scene = new();

    [Theory]
    [InlineData(Regex, "HTTPRoute")]
    [InlineData("headers: [{type: RegularExpression, name: a, value: b}]", "HTTPRoute")]
    [InlineData("queryParams: [{type: RegularExpression, name: a, value: b}]", "HTTPRoute")]
    [InlineData("method: {method: Get}", "GRPCRoute")]
    public void Only_the_route_with_many_new_regular_expressions_waits(string match, string kind)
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
    public void Ordinary_routes_do_not_wait_until_they_have_too_many_together()
    {
        var backlog = new RouteBacklog(_ => { });
        backlog.Select([]);
        KubeRoute[] routes = [Route("a", Regex, count: 1), Route("b", Regex, count: Many - 2), Route("c", Regex, count: 1)];

        Assert.Equal(routes[..2], backlog.Select(routes));
        Assert.Equal(["c"], backlog.Waiting);

        Assert.Equal(routes, backlog.Select(routes));
        Assert.Empty(backlog.Waiting);
    }

    [Fact]
    public void A_late_check_does_not_undo_a_change()
    {
        KubeRoute changed = Route("a", Plain);
        KubeRoute newest = Route("a", Regex);
        RouteBacklog backlog = null!;
        backlog = new RouteBacklog(_ =>
        {
            backlog.Select([changed]);
            backlog.Select([newest]);
        });
        backlog.Select([]);
        backlog.Select([Route("a", Regex)]);

        backlog.Check("a");

        Assert.Equal([changed], backlog.Select([newest]));
    }

    [Fact]
    public void A_late_check_does_not_restore_a_deleted_route()
    {
        RouteBacklog backlog = null!;
        backlog = new RouteBacklog(_ => backlog.Select([]));
        backlog.Select([Route("a", Plain)]);
        backlog.Select([Route("a", Regex)]);

        backlog.Check("a");

        Assert.Empty(backlog.Select([]));
        Assert.Empty(backlog.Waiting);
    }

    [Fact]
    public void A_route_that_changes_during_each_check_still_advances()
    {
        KubeRoute[] versions = [Route("a", Regex), Route("a", Regex)];
        RouteBacklog backlog = null!;
        backlog = new RouteBacklog(_ => backlog.Select([versions[1]]));
        backlog.Select([]);
        backlog.Select([versions[0]]);

        backlog.Check("a");

        Assert.Equal([versions[0]], backlog.Select([versions[1]]));
        Assert.Equal(["a"], backlog.Waiting);
    }

    [Fact]
    public void A_malformed_route_is_left_to_the_plan()
    {
        var backlog = new RouteBacklog(route => new GatewayApiPlanner().Translate(route));
        KubeRoute route = _scene.Route($"rules: [null, {{matches: [null, {{headers: [null]}}, {Matches(Regex, Many)}]}}]");
        route.Metadata.Uid = "a";
        backlog.Select([]);
        Assert.Empty(backlog.Select([route]));

        Assert.ThrowsAny<Exception>(() => backlog.Check("a"));

        Assert.Equal([route], backlog.Select([route]));
    }

    private static string Matches(string match, int count) => string.Join(", ", Enumerable.Repeat($"{{{match}}}", count));

    private KubeRoute Route(string uid, string match, string kind = "HTTPRoute", int count = Many)
    {
        KubeRoute route = _scene.Route($"rules: [{{matches: [{Matches(match, count)}]}}]", "shop/" + uid, kind);
        route.Metadata.Uid = uid;
        return route;
    }
}
