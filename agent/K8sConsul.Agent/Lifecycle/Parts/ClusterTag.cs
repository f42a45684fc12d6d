using K8sConsul.Agent.Membership;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>Announces a server's product and cluster ID in its gossip pools. Create it before the pools start.</summary>
internal sealed partial class ClusterTag
{
    /// <summary>
    /// To HashiCorp's agents a member is no server if an <c>ft_</c> tag is not a number. Without this tag, their leader would add this
    /// server to its Raft once the pools meet, which no screening of joins can rule out. It is not for the WAN pool, where they refuse
    /// members that are no servers.
    /// </summary>
    private const string ProductTag = "ft_product";

    private readonly LogHistory _history;
    private readonly IReadOnlyList<GossipPool> _pools;
    private readonly ILogger _logger;

    public ClusterTag(LogHistory history, GossipPools gossip, ILogger logger)
    {
        _history = history;
        _pools = gossip.All;
        _logger = logger;
        ClusterId? id = history.Id;
        foreach (GossipPool pool in _pools)
        {
            pool.SetInitialTag(ConsulTags.ClusterTag, id?.ToString() ?? ConsulTags.NoCluster);
        }

        gossip.Lan.SetInitialTag(ProductTag, "k8sconsul");
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        ClusterId id = await _history.Identified.WaitAsync(cancellationToken).ConfigureAwait(false);
        await Task.WhenAll(_pools.Select(pool => AnnounceAsync(pool, id.ToString(), cancellationToken))).ConfigureAwait(false);
    }

    private async Task AnnounceAsync(GossipPool pool, string id, CancellationToken cancellationToken)
    {
        if (string.Equals(pool.LocalMember.Tag(ConsulTags.ClusterTag), id, StringComparison.Ordinal))
        {
            return;
        }

        try
        {
            await pool.UpdateTagsAsync(tags => tags.SetItem(ConsulTags.ClusterTag, id), cancellationToken).ConfigureAwait(false);
        }
        catch (GossipException failure)
        {
            // Unless the tags are too long, they are set, and the next exchange of state carries them.
            LogNotAnnounced(failure.Message);
        }
    }

    [LoggerMessage(3404, LogLevel.Warning, "failed to broadcast the cluster ID: error={Error}")]
    private partial void LogNotAnnounced(string error);
}
