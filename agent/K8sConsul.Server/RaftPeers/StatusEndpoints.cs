using K8sConsul.Api;
using K8sConsul.Api.Json;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Membership;

namespace K8sConsul.Server.RaftPeers;

/// <summary><c>/v1/status/…</c>. A server responds from its own view, whether or not there is a leader.</summary>
public sealed class StatusEndpoints(RaftHost raft, IServerDirectory directory)
{
    internal ValueTask<ApiResponse> LeaderAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        _ = ReadOptions.Parse(request);
        ConsensusView view = raft.View;
        string address = view.Leader.IsNone ? string.Empty : Address(view, view.Leader);
        return ValueTask.FromResult(ApiResponse.Json(request, json => json.String(address)));
    }

    internal ValueTask<ApiResponse> PeersAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        _ = ReadOptions.Parse(request);
        List<string> peers = [.. raft.View.Configuration.Servers.Select(server => server.Address)];
        return ValueTask.FromResult(ApiResponse.Json(request, json => RecordJson.WriteTexts(json, peers)));
    }

    /// <summary>The address in the Raft configuration or, for a server that is not in it, the address that gossip knows.</summary>
    private string Address(ConsensusView view, ServerId id) =>
        view.Configuration.Find(id)?.Address ?? directory.FindById(id.Value!)?.RpcAddress ?? string.Empty;
}
