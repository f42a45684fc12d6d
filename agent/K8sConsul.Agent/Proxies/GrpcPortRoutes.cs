using K8sConsul.Api;
using K8sConsul.Go;

namespace K8sConsul.Agent.Proxies;

/// <summary>All that the gRPC ports serve. Nomad lets every task of an allocation reach them, so it is only what a proxy needs.</summary>
/// <param name="hasProxyFor">Whether a proxy of this agent acts as the service that the request's argument names.</param>
internal sealed class GrpcPortRoutes(IClusterApi cluster, Func<ApiRequest, CancellationToken, Task<bool>> hasProxyFor)
{
    public const string Purpose = "This port serves only the proxies of the service mesh. Use the agent's HTTP port";

    private const string LeafPath = "/v1/agent/connect/ca/leaf/";

    private static readonly string[] _sharedPaths =
    [
        "/v1/agent/connect/ca/roots", "/v1/agent/connect/proxy-config/", "/v1/agent/connect/proxy-health", "/v1/agent/connect/report",
    ];

    private static readonly string[] _methods = ["GET", "PUT", "POST", "DELETE"];

    /// <param name="ofMesh">The routes that the HTTP port has for the mesh.</param>
    public IEnumerable<ApiRoute> Select(IReadOnlyList<ApiRoute> ofMesh)
    {
        ApiOperation leaf = ofMesh.Single(static route => route.Path == LeafPath).Operations.Single();
        return
        [
            .. ofMesh.Where(static route => _sharedPaths.Contains(route.Path, StringComparer.Ordinal)),
            new(LeafPath, leaf with { Handler = (request, cancellationToken) => LeafAsync(leaf.Handler, request, cancellationToken) }),
            new("/v1/status/leader", Open("GET", cluster.InvokeAsync)),
            new("/v1/query/", Open("GET", QueryAsync)),

            // Not a 404, which clients take for a key or a service that does not exist.
            new("/v1/", [.. _methods.Select(static method => Open(method, static (_, _) => Refuse()))]) { BodyBytesMax = 64 << 10 },
        ];
    }

    /// <summary>The servers authorize what is passed on to them.</summary>
    private static ApiOperation Open(string method, ApiHandler handler) => new(method, ApiScope.Agent, Permission.Open, handler);

    private static ValueTask<ApiResponse> Refuse() => new(ApiResponse.Text(403, Purpose));

    private async ValueTask<ApiResponse> LeafAsync(ApiHandler serve, ApiRequest request, CancellationToken cancellationToken) =>
        await hasProxyFor(request, cancellationToken).ConfigureAwait(false)
            ? await serve(request, cancellationToken).ConfigureAwait(false)
            : ApiResponse.Text(403, $"No proxy of this agent acts as {GoText.Quote(request.Argument)}");

    private ValueTask<ApiResponse> QueryAsync(ApiRequest request, CancellationToken cancellationToken) =>
        request.Argument.EndsWith("/execute", StringComparison.Ordinal) && request.Query["connect"] == "true"
            ? cluster.InvokeAsync(request, cancellationToken)
            : Refuse();
}
