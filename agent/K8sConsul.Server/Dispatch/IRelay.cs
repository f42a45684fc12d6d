using K8sConsul.Api;

namespace K8sConsul.Server.Dispatch;

/// <summary>Lets other servers answer in place of the local state. It replaces operations, which then run like any other.</summary>
public interface IRelay
{
    /// <summary>Whether a write may wait for the other servers or for a hold, so that its duration is not that of a commit.</summary>
    bool MayDelayWrites { get; }

    /// <returns>The operation for a request to this datacenter.</returns>
    ApiOperation ForLocal(ApiRequest request, ApiRoute route, ApiOperation operation);

    /// <returns>The operation for a request to another datacenter or a peer; null if this cluster reaches those itself.</returns>
    ApiOperation? ForRemote(ApiRoute route, ApiOperation operation);
}
