using System.Text;
using K8sConsul.Agent.Membership;
using K8sConsul.Api;
using K8sConsul.Gossip;
using K8sConsul.Server.RaftPeers;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Api;

/// <summary>
/// <c>/v1/agent/force-leave/</c>. Gossip tells all agents that know the member. The leader is asked as well, because a server that has
/// restarted knows a failed member only from the catalog.
/// </summary>
internal sealed class ForceLeave(IAgentControl agent, IClusterApi cluster, TimeProvider time)
{
    private const string StillAlive =
        "The member is still listed as alive. If it is running, it will join again; \"consul leave\" on its machine stops it.";

    /// <summary>The command is also used while there is no leader, and must then still return soon.</summary>
    private static readonly TimeSpan _leaderTimeout = TimeSpan.FromSeconds(3);

    public async ValueTask<ApiResponse> HandleAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        string node = request.Argument;
        bool prune = request.Query.Has("prune");
        bool wanOnly = request.Query.Has("wan");
        GossipPool pool = wanOnly ? agent.Wan ?? throw ApiRefusedException.Failed("Must be a server to remove a WAN member") : agent.Lan;
        bool isAlive = pool.Members.Find(node) is { Status: MemberStatus.Alive };
        bool isKnown = await pool.ForceLeaveAsync(node, prune, cancellationToken).ConfigureAwait(false);
        if (!wanOnly && agent.Wan is { } wan)
        {
            await wan.ForceLeaveAsync($"{node}.{agent.Self.Datacenter}", prune, cancellationToken).ConfigureAwait(false);
        }

        LeaderResult leader = wanOnly || isAlive || node.Length == 0
            ? default
            : await AskLeaderAsync(request, cancellationToken).ConfigureAwait(false);
        if (!isKnown && !leader.HasRemoved)
        {
            string doubt = leader.Error is null ? string.Empty : $" in gossip, and the leader could not be asked: {leader.Error}";
            return ApiResponse.Text(500, $"agent: No node found with name '{node}'{doubt}");
        }

        return ApiResponse.Empty().WithWarnings(
            isAlive ? StillAlive : null,
            leader.Error is null ? null : $"The node may stay in the catalog, because the leader could not be asked: {leader.Error}");
    }

    private async Task<LeaderResult> AskLeaderAsync(ApiRequest original, CancellationToken cancellationToken)
    {
        var request = new ApiRequest
        {
            Method = "PUT",
            Path = ForceLeaveEndpoint.Path + original.Argument,
            Token = original.Token,
            Source = original.Source,
        };
        using var deadline = new Deadline(_leaderTimeout, time, cancellationToken);
        try
        {
            using ApiResponse response = await cluster.InvokeAsync(request, deadline.Token).ConfigureAwait(false);
            string? error = response.Status is 200 or 404 ? null : Encoding.UTF8.GetString(response.Body.Span);
            return new LeaderResult(response.Status == 200, error);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return new LeaderResult(HasRemoved: false, "no leader responded in time");
        }
    }

    private readonly record struct LeaderResult(bool HasRemoved, string? Error);
}
