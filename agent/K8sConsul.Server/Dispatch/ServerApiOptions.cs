using K8sConsul.Api;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;

namespace K8sConsul.Server.Dispatch;

/// <summary>Applies rate limits.</summary>
/// <param name="isLeader">Whether this server is the leader.</param>
/// <returns>The response that rejects the request, or null to serve it.</returns>
public delegate ApiResponse? RequestThrottle(ApiRequest request, ApiRoute route, bool isLeader);

/// <summary>The server settings that the dispatcher needs.</summary>
/// <param name="RpcAddressOf">Gets a peer's RPC address from gossip or the Raft configuration; null when neither has it.</param>
public sealed record ServerApiOptions(string Datacenter, TimeSpan RpcHoldTimeout, Func<ServerId, ConsensusView, string?> RpcAddressOf)
{
    public bool HasPeering { get; init; } = true;

    public RequestThrottle? Throttle { get; init; }

    /// <summary>For the deadlines of blocking queries.</summary>
    public required TimeProvider Time { get; init; }
}
