using K8sConsul.Api;

namespace K8sConsul.Server.Dispatch;

/// <summary>Lets an endpoint that decides itself, from the body, how it must be served.</summary>
public interface IConsistencyGate
{
    /// <summary>Returns when the own state is fresh enough for what the request asks.</summary>
    ValueTask EnterReadAsync(ApiRequest request, ReadOptions options, CancellationToken cancellationToken);

    /// <summary>Runs <paramref name="handler"/> here if this server leads, else has the leader answer the whole request.</summary>
    ValueTask<ApiResponse> AtLeaderAsync(ApiRequest request, ApiHandler handler, CancellationToken cancellationToken);
}
