using K8sConsul.Api;
using K8sConsul.Server.Settings;

namespace K8sConsul.Server.Modules;

/// <summary>Creates the operations of a route table.</summary>
/// <param name="module">Provides the handlers. Null on a client agent, which only needs the methods and limits.</param>
/// <param name="awaited">What the handlers wait for, if anything.</param>
internal sealed class RouteBinder<T>(T? module, RouteSettings settings, InitialRecords? awaited = null)
    where T : class
{
    public RouteSettings Settings => settings;

    /// <summary>Returns a binder for operations that need records which the first leader stores.</summary>
    public RouteBinder<T> After(Func<T, InitialRecords?> records) => new(module, settings, module is null ? null : records(module));

    public ApiOperation Get(ApiScope scope, Permission permission, Func<T, ApiHandler> handler) => Bind("GET", scope, permission, handler);

    public ApiOperation Put(ApiScope scope, Permission permission, Func<T, ApiHandler> handler) => Bind("PUT", scope, permission, handler);

    public ApiOperation Post(ApiScope scope, Permission permission, Func<T, ApiHandler> handler) =>
        Bind("POST", scope, permission, handler);

    public ApiOperation Delete(ApiScope scope, Permission permission, Func<T, ApiHandler> handler) =>
        Bind("DELETE", scope, permission, handler);

    private ApiOperation Bind(string method, ApiScope scope, Permission permission, Func<T, ApiHandler> handler) =>
        new(method, scope, permission, module is null ? OnlyAtServers : Guard(handler(module)));

    private ApiHandler Guard(ApiHandler handler) => awaited?.Before(handler) ?? handler;

    private static ValueTask<ApiResponse> OnlyAtServers(ApiRequest request, CancellationToken cancellationToken) =>
        throw new InvalidOperationException("a client has no handler for a cluster call");
}
