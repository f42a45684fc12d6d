using K8sConsul.Api;

namespace K8sConsul.Server.Dispatch;

/// <summary>Lets other servers answer in place of the local state. It replaces operations, which then run like any other.</summary>
public interface IRelay
{
    /// <returns>The operation for a request to this datacenter.</returns>
    ApiOperation ForLocal(ApiRequest request, ApiRoute route, ApiOperation operation);

    /// <returns>The operation for a request to another datacenter or a peer; null if this cluster reaches those itself.</returns>
    ApiOperation? ForRemote(ApiRoute route, ApiOperation operation);
}
