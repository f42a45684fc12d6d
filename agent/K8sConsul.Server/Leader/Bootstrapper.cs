using K8sConsul.Clustering.Bootstrap;
using K8sConsul.Clustering.Identity;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Identity;
using K8sConsul.Server.Membership;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.Settings;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Leader;

/// <summary>Forms a new cluster by the <see cref="BootstrapRule"/>, once the expected servers have found each other by gossip.</summary>
public sealed partial class Bootstrapper(
    ConsulServerOptions options,
    RaftHost raft,
    GossipServerDirectory directory,
    PeerQuery ask,
    TimeProvider time,
    ILogger<Bootstrapper> logger)
{
    private static readonly ExponentialBackoff PeerBackoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(32));

    /// <summary>Makes a decision and a report exclude each other, as <see cref="BootstrapRule"/> requires.</summary>
    private readonly Lock _lock = new();

    /// <summary>The first change of the members after the last decision.</summary>
    private volatile Task _undecided = Task.CompletedTask;

    /// <summary>The configuration that this server has decided to write.</summary>
    private RaftConfiguration? _forming;

    /// <summary>Whether all changes so far have been processed.</summary>
    internal bool IsIdle => !_undecided.IsCompleted;

    /// <summary>Adds the decided configuration to a response that says that the log is still empty.</summary>
    public void AddReport(PeersReply reply)
    {
        lock (_lock)
        {
            if (_forming is not null)
            {
                reply.MergeFrom(PeerReports.ToReply(PeerReport.Of(_forming, RaftBootstrap.Last)));
            }
        }
    }

    /// <summary>Returns when a cluster was formed or found, and at once without <c>bootstrap_expect</c>.</summary>
    /// <param name="nextMembersAsync">Completes when the LAN pool changes next.</param>
    public async Task RunAsync(Func<Task> nextMembersAsync, CancellationToken cancellationToken)
    {
        try
        {
            int failures = 0;
            while (options.BootstrapExpect > 0 && raft.Applied.Last.Index.Value == 0 && raft.View.Configuration.IsEmpty)
            {
                Task changed = nextMembersAsync();
                BootstrapStep step = await TryAsync(cancellationToken).ConfigureAwait(false);
                if (step is BootstrapStep.Form or BootstrapStep.Join)
                {
                    return;
                }

                _undecided = changed;
                failures = step == BootstrapStep.Ask ? failures + 1 : 0;
                TimeSpan pause = failures > 0 ? PeerBackoff.Pause(failures - 1) : Timeout.InfiniteTimeSpan;
                await FirstTask.WaitAsync([changed], pause, time, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (ConsensusException)
        {
            // The Raft loop has ended, and its own task reports the reason.
        }
    }

    private async Task<BootstrapStep> TryAsync(CancellationToken cancellationToken)
    {
        BootstrapDecision decision = Decide(new Dictionary<string, PeerReport>(StringComparer.Ordinal));
        if (decision.Step == BootstrapStep.Ask)
        {
            IReadOnlyList<ServerParts> others = BootstrapRule.ServersToAsk(options.Raft.Self, directory.Members);
            decision = Decide(await PeerReports.CollectAsync(ask, others, LogPeerUnreachable, cancellationToken).ConfigureAwait(false));
        }

        switch (decision.Step)
        {
            case BootstrapStep.ConflictingExpect:
                LogExpectConflict(decision.Cause!.Name, decision.Cause.Expect);
                break;
            case BootstrapStep.OtherFounder:
                LogBootstrapPeer(decision.Cause!.Name);
                break;
            case BootstrapStep.Indistinct:
                LogAlike();
                break;
            case BootstrapStep.Join:
                LogExistingCluster(decision.Cause!.Name);
                break;
            case BootstrapStep.Form:
                await FormAsync(decision.Configuration!).ConfigureAwait(false);
                break;
            default:
                break;
        }

        return decision.Step;
    }

    private BootstrapDecision Decide(Dictionary<string, PeerReport> reports)
    {
        lock (_lock)
        {
            BootstrapDecision decision = BootstrapRule.Decide(options.Raft.Self, options.BootstrapExpect, directory.Members, reports);
            _forming = decision.Configuration;
            return decision;
        }
    }

    private async Task FormAsync(RaftConfiguration configuration)
    {
        LogBootstrapping(string.Join(',', configuration.Servers.Select(static server => server.Address)));
        if (!await raft.BootstrapAsync(configuration).ConfigureAwait(false))
        {
            lock (_lock)
            {
                _forming = null;
            }
        }
    }

    [LoggerMessage(1301, LogLevel.Information, "found expected number of peers, attempting bootstrap: peers={Peers}")]
    private partial void LogBootstrapping(string peers);

    [LoggerMessage(1302, LogLevel.Error, "Member has a conflicting expect value. All nodes should expect the same number.: member={Member} expect={Expect}")]
    private partial void LogExpectConflict(string member, int expect);

    [LoggerMessage(1303, LogLevel.Error, "Member has bootstrap mode. Expect disabled.: member={Member}")]
    private partial void LogBootstrapPeer(string member);

    [LoggerMessage(1304, LogLevel.Information, "Existing Raft peers reported by server, disabling bootstrap mode: server={Server}")]
    private partial void LogExistingCluster(string server);

    [LoggerMessage(1306, LogLevel.Error, "Members without an ID, or with the same ID or address, cannot form a cluster.")]
    private partial void LogAlike();

    [LoggerMessage(1305, LogLevel.Error, "Failed to confirm peer status for server (will retry).: server={Server} error={Error}")]
    private partial void LogPeerUnreachable(string server, string error);
}
