using K8sConsul.Api;
using K8sConsul.Server;
using K8sConsul.Server.Settings;

namespace K8sConsul.Agent.Tests.Requests;

/// <summary>An example with the operation that declares it.</summary>
internal sealed record DeclaredExample(ApiRoute Route, ApiOperation Operation, RequestExample Example)
{
    /// <summary>The examples of all write operations of a server, except for those that say why they have none.</summary>
    public static IReadOnlyList<DeclaredExample> OfWrites { get; } = Of(ServerModules.RoutesForClients(new RouteSettings()));

    /// <summary>The examples that this one may refer to.</summary>
    private IReadOnlyList<DeclaredExample> Family { get; init; } = [];

    /// <summary>Whether the example refers to data that exists before it, so that its cost depends on the size of the state.</summary>
    public bool UsesExistingData => new[] { "app/", "\"big\"", "[holder]" }
        .Any(name => (Example.Target + Example.Body).Contains(name, StringComparison.Ordinal));

    public static IReadOnlyList<DeclaredExample> Of(IEnumerable<ApiRoute> routes)
    {
        List<DeclaredExample> family = [];
        family.AddRange(
            from route in routes
            from operation in route.Operations
            where operation is { Method: not "GET", Scope: not ApiScope.Read, ReasonForNoExamples: null }
            from example in operation.Examples.DefaultIfEmpty(Plainest(route))
            select new DeclaredExample(route, operation, example) { Family = family });
        return family;
    }

    public DeclaredExample Named(string name) => Family.Single(declared => declared.Example.Name == name);

    public override string ToString() => $"{Operation.Method} {Route.Path}{Example.Target}";

    private static RequestExample Plainest(ApiRoute route) => new(route.Path.EndsWith('/') ? "[new]" : string.Empty, "{}");
}
