using K8sConsul.Agent.Acl;
using K8sConsul.Agent.Caching;
using K8sConsul.Agent.Cluster;
using K8sConsul.Agent.Local;
using K8sConsul.Raft;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>
/// What a client agent does when it begins to use another cluster. Views need nothing: their stream leaves a server that is no longer
/// chosen at its next heartbeat, and the next stream replaces their content.
/// </summary>
internal sealed class ClusterMoves(RpcClusterApi client, AgentCache cache, AgentAuthorizers authorizers, AntiEntropy sync)
{
    private readonly ChangeSignal _moved = new();

    /// <summary>Completes at the next move to a cluster with other data.</summary>
    public Task Next => _moved.Next;

    public async Task MoveAsync(ClusterId from, ClusterId to)
    {
        sync.Resync();

        // A blocking query would go on watching the former cluster.
        await client.AbandonFormerServersAsync().ConfigureAwait(false);

        // A recovery continues the data, and the caches may be all that the agent has until there is a leader.
        if (!to.Succeeds(from))
        {
            authorizers.ClearCache();
            cache.Clear();
            _moved.Set();
        }
    }
}
