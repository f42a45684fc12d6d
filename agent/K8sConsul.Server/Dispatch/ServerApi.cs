using K8sConsul.Api;

namespace K8sConsul.Server.Dispatch;

/// <summary>The cluster API of a server. It finds the route of a request, and passes both to the <see cref="RouteDispatcher"/>.</summary>
/// <param name="peerRead">Handles the reads with <c>?peer</c>, whose data comes from a peered cluster.</param>
/// <param name="agentRouter">The routes that every agent handles itself. The RPC port has them too, for requests from other agents.</param>
public sealed class ServerApi(RouteDispatcher dispatcher, ApiRouter router, ApiOperation? peerRead = null, ApiRouter? agentRouter = null)
    : IClusterApi
{
    /// <summary>The routes of the modules.</summary>
    public ApiRouter Router => router;

    public ValueTask<ApiResponse> InvokeAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        if ((router.Find(request.Path, out string argument) ?? agentRouter?.Find(request.Path, out argument)) is not { } route)
        {
            return new(ApiResponse.EmptyWithStatus(404));
        }

        request.Argument = argument;
        return dispatcher.InvokeAsync(request, route, peerRead, cancellationToken);
    }

    public ValueTask<ApiResponse> InvokeAgentRouteAsync(ApiRequest request, ApiRoute route, CancellationToken cancellationToken) =>
        dispatcher.InvokeAsync(request, route, cancellationToken);
}
