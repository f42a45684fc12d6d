using K8sConsul.Api;

namespace K8sConsul.Agent.Lifecycle.Restarts;

/// <summary>
/// Fails a read with the parameter <c>ready</c> while this agent should get no traffic. A parameter and not a route, so that the same
/// readiness probe works with older releases.
/// </summary>
/// <param name="started">Completes when the agent has started.</param>
internal sealed class ReadinessGate(IClusterApi cluster, Task started, Func<bool> isDraining) : IClusterApi
{
    private string? Obstacle =>
        isDraining() ? "The agent is shutting down" : started.IsCompleted ? null : "The agent has not synced with the catalog yet";

    public ValueTask<ApiResponse> InvokeAsync(ApiRequest request, CancellationToken cancellationToken) =>
        Obstacle is { } obstacle && request.Method is "GET" && request.Query.Has("ready")
            ? new(ApiResponse.Text(503, obstacle))
            : cluster.InvokeAsync(request, cancellationToken);
}
