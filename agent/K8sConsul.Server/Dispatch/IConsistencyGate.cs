using K8sConsul.Api;

namespace K8sConsul.Server.Dispatch;

/// <summary>Lets a handler choose its own consistency, for endpoints where that depends on the request, such as on its body.</summary>
public interface IConsistencyGate
{
    /// <summary>Completes when this server's state is fresh enough for the requested consistency mode.</summary>
    ValueTask EnterReadAsync(ApiRequest request, ReadOptions options, CancellationToken cancellationToken);

    /// <summary>
    /// Runs <paramref name="handler"/> if this server is the leader, and otherwise forwards the whole request to the leader.
    /// </summary>
    ValueTask<ApiResponse> AtLeaderAsync(ApiRequest request, ApiHandler handler, CancellationToken cancellationToken);
}
