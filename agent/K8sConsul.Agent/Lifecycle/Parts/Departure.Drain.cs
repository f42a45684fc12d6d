using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Membership;
using K8sConsul.Gossip;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>The shutdown of an agent that is expected back: it announces the restart, and serves until traffic has moved away.</summary>
internal sealed partial class Departure
{
    private static readonly TimeSpan AnnounceTimeout = TimeSpan.FromSeconds(2);

    private volatile Task? _draining;

    public bool IsDraining => _draining is not null;

    /// <summary>Completes when the agent may stop. Call once.</summary>
    /// <exception cref="AgentFailedException">The configured leave failed.</exception>
    public Task DrainAsync() => _draining = DrainAsync(_stopping.Token);

    private async Task DrainAsync(CancellationToken cancellationToken)
    {
        await Task.WhenAll(Task.Delay(agent.Restart.ShutdownDelay, agent.Time, cancellationToken), WithdrawAsync(cancellationToken))
            .ConfigureAwait(false);
        await sync.FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    private async Task WithdrawAsync(CancellationToken cancellationToken)
    {
        // A leave that was requested through the API is final.
        bool isLeaving = Volatile.Read(ref _leaving) is not null;
        if (!isLeaving)
        {
            await AnnounceRestartAsync(cancellationToken).ConfigureAwait(false);
        }

        if (isLeaving || agent.Config.Leave.OnTerminate)
        {
            // The leave frees the name for the next pod's address at once.
            await LeaveAsync().ConfigureAwait(false);
        }
        else if (server is not null)
        {
            await StepDownAsync(server.Raft, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Gossip may deliver the leave before the tags, so the servers also get them directly, by a push/pull.</summary>
    private async Task AnnounceRestartAsync(CancellationToken cancellationToken)
    {
        GossipPool lan = gossip.Lan;
        Member self = lan.LocalMember;
        using var deadline = new Deadline(AnnounceTimeout, agent.Time, cancellationToken);
        try
        {
            Task tagging = lan.UpdateTagsAsync(
                tags => RestartTags.Announce(self with { Tags = tags }, agent.Restart.Grace, agent.Time.GetUtcNow()), deadline.Token);
            IEnumerable<Task> pushes = lan.Members.All
                .Where(member => member.Status == MemberStatus.Alive && member.Name != self.Name && ServerParts.TryParse(member, out _))
                .Select(member => lan.JoinAsync([member.Address.ToString()], ignoreOldEvents: false, deadline.Token));
            await Task.WhenAll(pushes.Append(tagging)).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is GossipException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            LogAnnounceFailed(failure is GossipException ? failure.Message : "timeout");
        }
    }

    [LoggerMessage(3070, LogLevel.Warning, "the announcement of the restart may not have reached every server: error={Error}")]
    private partial void LogAnnounceFailed(string error);
}
