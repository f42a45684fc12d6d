using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Hosting;
using K8sConsul.Agent.Local;
using K8sConsul.Agent.Membership;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server;
using K8sConsul.Server.Consensus;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>
/// Leaves the cluster when somebody asks for it. As the last part it stops first: a leave that is under way uses the others, and ends one way or
/// the other before they do.
/// </summary>
/// <param name="server">Null on clients.</param>
internal sealed partial class Departure(AgentContext agent, GossipPools gossip, ConsulServer? server, AntiEntropy sync) : IAgentPart
{
    private static readonly TimeSpan RemovalGrace = TimeSpan.FromSeconds(5);

    private readonly ILogger _logger = agent.Logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Lock _gate = new();
    private Task? _leaving;

    public string Name => "departure";

    /// <summary>A signal may ask for what the API has begun, or the other way round: there is one leave, which both wait for.</summary>
    /// <exception cref="AgentFailedException">The cluster may take this agent for failed.</exception>
    public Task LeaveAsync()
    {
        lock (_gate)
        {
            return _leaving is null or { IsFaulted: true } ? _leaving = LeaveOnceAsync() : _leaving;
        }
    }

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public async Task StopAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        Task? leaving;
        lock (_gate)
        {
            leaving = _leaving;
        }

        // Whoever asked for it sees how it ends.
        await Task.WhenAll(leaving ?? Task.CompletedTask, _draining ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task LeaveOnceAsync()
    {
        try
        {
            await LeaveOnceAsync(_stopping.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException failure)
        {
            throw new AgentFailedException("the agent was stopped before it had left", failure);
        }
        catch (Exception failure) when (failure is GossipException or ConsensusException)
        {
            sync.EndSuspension();
            throw new AgentFailedException(failure.Message, failure);
        }
    }

    private async Task LeaveOnceAsync(CancellationToken cancellationToken)
    {
        bool hasPeers = server?.Raft.View.Configuration.Servers.Count > 1;
        if (server is not null)
        {
            LogServerLeaving();
            await StepDownAsync(server.Raft, cancellationToken).ConfigureAwait(false);
        }

        // The leader deregisters the node when it leaves, and a later sync would bring it back without its serfHealth check. An agent
        // that has announced a restart stays in the catalog, and keeps it up to date. HashiCorp's leader ignores that announcement.
        if (RestartTags.GraceOf(gossip.Lan.LocalMember) == TimeSpan.Zero || gossip.HasLiveForeignServer())
        {
            await sync.SuspendAsync(cancellationToken).ConfigureAwait(false);
        }

        // At the same time: news takes seconds to spread in the WAN pool, and whoever stops the agent waits for both.
        await Task.WhenAll(gossip.Wan?.LeaveAsync(cancellationToken) ?? Task.CompletedTask, gossip.Lan.LeaveAsync(cancellationToken)).ConfigureAwait(false);
        if (server is not null && hasPeers)
        {
            await WaitForRemovalAsync(server.Raft, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task StepDownAsync(RaftHost raft, CancellationToken cancellationToken)
    {
        if (raft.View is { IsLeader: true, Configuration.VoterCount: > 1 }
            && await HandOverAsync(raft, cancellationToken).ConfigureAwait(false) is { } failure)
        {
            LogTransferFailed(failure);
        }
    }

    /// <returns>Why nobody took over, or null. The others then elect a leader without being asked.</returns>
    private static async Task<string?> HandOverAsync(RaftHost raft, CancellationToken cancellationToken)
    {
        try
        {
            return await raft.TransferLeadershipAsync(default, cancellationToken).ConfigureAwait(false);
        }
        catch (ConsensusException failure)
        {
            return failure.Message;
        }
    }

    /// <summary>Keeps answering for a while, and until the new leader has taken this server out of the configuration.</summary>
    private async Task WaitForRemovalAsync(RaftHost raft, CancellationToken cancellationToken)
    {
        await Task.Delay(agent.Config.Leave.DrainTime, agent.Time, cancellationToken).ConfigureAwait(false);
        var self = new ServerId(agent.NodeId);
        using var grace = new Deadline(RemovalGrace, agent.Time, cancellationToken);
        try
        {
            while (true)
            {
                // Asked for before the view is looked at, so that no change is missed.
                Task changed = raft.NextViewAsync();
                ConsensusView now = raft.View;
                if (now.IsLeader || now.Configuration.Find(self) is null)
                {
                    return;
                }

                await changed.WaitAsync(grace.Token).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            LogNotRemoved();
        }
    }

    [LoggerMessage(3009, LogLevel.Information, "server starting leave")]
    private partial void LogServerLeaving();

    [LoggerMessage(3010, LogLevel.Error, "failed to transfer leadership: error={Error}")]
    private partial void LogTransferFailed(string error);

    [LoggerMessage(3011, LogLevel.Warning, "failed to leave Raft configuration gracefully, timeout")]
    private partial void LogNotRemoved();
}
