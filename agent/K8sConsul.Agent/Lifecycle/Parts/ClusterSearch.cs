using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Membership;
using K8sConsul.Agent.Membership.AutoJoin;
using K8sConsul.Gossip;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Leader;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>Lets an empty server in bootstrap mode look for a cluster at its join addresses. Finding one ends that mode.</summary>
internal sealed partial class ClusterSearch(AgentContext agent, GossipPools gossip, Founder founder)
{
    private readonly ILogger _logger = agent.Logger;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        JoinConfig join = agent.Config.Join;
        var search = new JoinSearch(gossip.Lan, agent.Time, _logger);
        try
        {
            if (!await founder.LookAsync(stop => search.RunAsync([.. join.StartLan, .. join.RetryLan], stop), cancellationToken)
                .ConfigureAwait(false))
            {
                return;
            }
        }
        catch (ConsensusException)
        {
            // The Raft loop has ended, and its own task reports the reason.
            return;
        }

        await Task.WhenAll(gossip.All.Select(pool => DropBootstrapTagAsync(pool, cancellationToken))).ConfigureAwait(false);
    }

    /// <summary>A leader of 2.2 or earlier that has the tag adds no other server that has it.</summary>
    private async Task DropBootstrapTagAsync(GossipPool pool, CancellationToken cancellationToken)
    {
        if (!pool.LocalMember.Tags.ContainsKey(ConsulTags.BootstrapTag))
        {
            return;
        }

        try
        {
            await pool.UpdateTagsAsync(static tags => tags.Remove(ConsulTags.BootstrapTag), cancellationToken).ConfigureAwait(false);
        }
        catch (GossipException failure)
        {
            // The tag is removed, and the next exchange of state carries that.
            LogNotAnnounced(failure.Message);
        }
    }

    [LoggerMessage(3420, LogLevel.Warning, "failed to broadcast the end of bootstrap mode: error={Error}")]
    private partial void LogNotAnnounced(string error);
}
