using System.Text;
using K8sConsul.Agent.Membership;
using K8sConsul.Api;
using K8sConsul.Gossip;
using K8sConsul.Server.RaftPeers;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Api;

/// <summary>
/// <c>/v1/agent/force-leave/</c>. Gossip tells all agents that know the member. The leader is asked as well, because gossip does not
/// tell an agent or a leader that has restarted about the members that failed before.
/// </summary>
internal sealed class ForceLeave(IAgentControl agent, IClusterApi cluster, TimeProvider time)
{
    private const string StillAlive =
        "The member is still listed as alive. If it is running, it will join again; \"consul leave\" on its machine stops it.";

    /// <summary>A known member is also removed while there is no leader, and the command must then still return soon.</summary>
    private static readonly TimeSpan _timeoutIfKnown = TimeSpan.FromSeconds(3);

    /// <summary>Only the leader can remove the member, and it may wait for a broadcast in each pool.</summary>
    private static readonly TimeSpan _timeoutIfUnknown = TimeSpan.FromSeconds(15);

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
            : await AskLeaderAsync(request, isKnown ? _timeoutIfKnown : _timeoutIfUnknown, cancellationToken).ConfigureAwait(false);
        if (!isKnown && !leader.HasRemoved)
        {
            string doubt = leader.Error is null ? string.Empty : $" in gossip, and the leader could not be asked: {leader.Error}";
            return ApiResponse.Text(500, $"agent: No node found with name '{node}'{doubt}");
        }

        return ApiResponse.Empty().WithWarnings(
            isAlive ? StillAlive : null,
            leader.Error is null ? null : $"The node may stay in the catalog, because the leader could not be asked: {leader.Error}");
    }

    private async Task<LeaderResult> AskLeaderAsync(ApiRequest original, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var request = new ApiRequest
        {
            Method = "PUT",
            Path = ForceLeaveEndpoint.Path + original.Argument,
            Token = original.Token,
            Source = original.Source,
        };
        using var deadline = new Deadline(timeout, time, cancellationToken);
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
