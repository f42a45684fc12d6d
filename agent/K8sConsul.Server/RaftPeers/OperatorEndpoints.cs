using K8sConsul.Api;
using K8sConsul.Clustering.Autopilot;
using K8sConsul.Clustering.Serving;
using K8sConsul.Go;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Membership;

namespace K8sConsul.Server.RaftPeers;

/// <summary><c>/v1/operator/raft/…</c></summary>
public sealed class OperatorEndpoints(RaftHost raft, IServerDirectory directory)
{
    /// <summary>Autopilot's last view of the servers. Only the leader has one; elsewhere each <c>LastIndex</c> is 0.</summary>
    public Func<ClusterHealth> Health { get; init; } = static () => ClusterHealth.Unknown;

    /// <summary>
    /// With <c>?stale</c>, any server returns the Raft configuration in its log. That is the only one available while there is no leader.
    /// </summary>
    internal static Need NeedOfConfiguration(ApiRequest request) =>
        ReadOptions.Parse(request).Consistency == Consistency.Stale ? Need.Inspection : Need.LeaderReport;

    internal ValueTask<ApiResponse> ConfigurationAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        ConsensusView view = raft.View;
        IReadOnlyList<ServerHealth> health = Health().Servers;
        return ValueTask.FromResult(ApiResponse.Json(request, json =>
        {
            json.BeginObject();
            json.Name("Servers"u8);
            json.BeginArray();
            foreach (RaftServer server in view.Configuration.Servers)
            {
                json.BeginObject();
                json.Name("ID"u8);
                json.String(server.Id.Value);
                json.Name("Node"u8);
                json.String(directory.FindById(server.Id.Value!)?.Name ?? "(unknown)");
                json.Name("Address"u8);
                json.String(server.Address);
                json.Name("Leader"u8);
                json.Bool(server.Id == view.Leader);
                json.Name("ProtocolVersion"u8);
                json.String("3");
                json.Name("Voter"u8);
                json.Bool(server.IsVoter);
                json.Name("LastIndex"u8);
                json.Number(health.FirstOrDefault(one => one.Id == server.Id)?.Stats?.LastEntry.Index.Value ?? 0);
                json.EndObject();
            }

            json.EndArray();
            json.Name("Index"u8);
            json.Number(0);
            json.EndObject();
        }));
    }

    internal async ValueTask<ApiResponse> RemovePeerAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string id = request.Query["id"];
        string address = request.Query["address"];
        bool byId = request.Query.Has("id");
        bool byAddress = request.Query.Has("address");
        if (!byId && !byAddress)
        {
            throw ApiRefusedException.BadRequest(
                "Bad request: Must specify either ?id with the server's ID or ?address with IP:port of peer to remove");
        }

        if (byId && byAddress)
        {
            throw ApiRefusedException.BadRequest("Bad request: Must specify only one of ?id or ?address");
        }

        RaftServer server = raft.View.Configuration.Servers.FirstOrDefault(s => byId
                ? string.Equals(s.Id.Value, id, StringComparison.Ordinal)
                : string.Equals(s.Address, address, StringComparison.Ordinal))
            ?? throw ApiRefusedException.Failed(byId
                ? $"id {GoText.Quote(id)} was not found in the Raft configuration"
                : $"address {GoText.Quote(address)} was not found in the Raft configuration");
        await raft.ChangeAsync(new ConfigurationChange(ConfigurationChangeKind.Remove, server.Id), cancellationToken).ConfigureAwait(false);
        return ApiResponse.Empty();
    }

    internal async ValueTask<ApiResponse> TransferAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string id = request.Query["id"];
        ServerId target = id.Length == 0 ? ServerId.None : new ServerId(id);
        if (!target.IsNone && raft.View.Configuration.Find(target) is null)
        {
            throw ApiRefusedException.Failed($"id {GoText.Quote(id)} was not found in the Raft configuration");
        }

        string? failure = await raft.TransferLeadershipAsync(target, cancellationToken).ConfigureAwait(false);
        return failure is null
            ? ApiResponse.Json(request, json =>
            {
                json.BeginObject();
                json.Name("Success"u8);
                json.Bool(value: true);
                json.EndObject();
            })
            : ApiResponse.Text(500, failure);
    }
}
