using K8sConsul.Api;
using K8sConsul.Server.Rpc;

namespace K8sConsul.Agent.Cluster;

/// <summary>Asks the agent's server whether the cluster has a leader.</summary>
internal static class LeaderQueries
{
    private static readonly TimeSpan _step = TimeSpan.FromSeconds(1);

    public static async Task<bool> KnowsLeaderAsync(this IClusterApi cluster, ApiSource source, CancellationToken cancellationToken)
    {
        ApiRequest request = LeaderRequest.Create(source, ApiQuery.Parse("stale"));
        using ApiResponse response = await cluster.InvokeAsync(request, cancellationToken).ConfigureAwait(false);
        return LeaderRequest.NamesLeader(response);
    }

    /// <summary>Waits like a delay, but counts only the seconds in which the server responds and knows a leader.</summary>
    public static async Task DelayWithLeaderAsync(
        this IClusterApi cluster, ApiSource source, TimeSpan delay, TimeProvider time, CancellationToken cancellationToken)
    {
        TimeSpan left = delay;
        while (left > TimeSpan.Zero)
        {
            bool hasLeader = await cluster.KnowsLeaderAsync(source, cancellationToken).ConfigureAwait(false);
            await Task.Delay(_step, time, cancellationToken).ConfigureAwait(false);
            if (hasLeader)
            {
                left -= _step;
            }
        }
    }
}
