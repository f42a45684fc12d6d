using K8sConsul.Api;
using K8sConsul.Server;
using K8sConsul.Server.Settings;

namespace K8sConsul.Agent.Tests.Requests;

/// <summary>An example with the operation that declares it.</summary>
internal sealed record DeclaredExample(ApiRoute Route, ApiOperation Operation, RequestExample Example)
{
    /// <summary>The examples of all write operations of a server, except for those that say why they have none.</summary>
    public static IReadOnlyList<DeclaredExample> OfWrites { get; } =
    [
        .. from route in ServerModules.RoutesForClients(new RouteSettings())
           from operation in route.Operations
           where operation is { Method: not "GET", Scope: not ApiScope.Read, ReasonForNoExamples: null }
           from example in operation.Examples.DefaultIfEmpty(Plainest(route))
           select new DeclaredExample(route, operation, example),
    ];

    /// <summary>Whether the example refers to data that exists before it, so that its cost depends on the size of the state.</summary>
    public bool UsesExistingData => new[] { "app/", "\"big\"", "[holder]" }
        .Any(name => (Example.Target + Example.Body).Contains(name, StringComparison.Ordinal));

    public static DeclaredExample Named(string name) => OfWrites.Single(declared => declared.Example.Name == name);

    public override string ToString() => $"{Operation.Method} {Route.Path}{Example.Target}";

    private static RequestExample Plainest(ApiRoute route) => new(route.Path.EndsWith('/') ? "[new]" : string.Empty, "{}");
}
