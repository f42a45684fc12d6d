namespace K8sConsul.Api;

/// <summary>Handles the requests that need a server. A server handles them itself, and a client agent forwards them to one.</summary>
public interface IClusterApi
{
    ValueTask<ApiResponse> InvokeAsync(ApiRequest request, CancellationToken cancellationToken);

    /// <summary>
    /// Passes on a request for a route that every agent handles itself, such as firing an event. A server needs to be given that route,
    /// because it is not among those of its modules.
    /// </summary>
    ValueTask<ApiResponse> InvokeAgentRouteAsync(ApiRequest request, ApiRoute route, CancellationToken cancellationToken) =>
        InvokeAsync(request, cancellationToken);
}
