using System.Globalization;
using K8sConsul.Agent.Cluster;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Membership;
using K8sConsul.Agent.Membership.AutoJoin;
using K8sConsul.Clustering.Joining;
using K8sConsul.Gossip;
using K8sConsul.Loops;
using K8sConsul.Outcomes;
using K8sConsul.Server;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle.Parts;

/// <summary>Joins the members that the configuration names, at the start and whenever the agent has lost its servers.</summary>
/// <param name="server">Null on clients.</param>
/// <param name="client">Null on servers.</param>
/// <param name="end">Ends the agent, where it may not run alone.</param>
internal sealed partial class ClusterJoin(
    AgentContext agent, GossipPools gossip, ConsulServer? server, ClientCluster? client, Action<AgentEnd> end)
{
    private static readonly TimeSpan _rejoinIntervalMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _rejoinIntervalMax = TimeSpan.FromDays(1);

    private readonly ILogger _logger = agent.Logger;
    private readonly ItemGuard _guard = new(agent.Logger, "join");

    /// <summary>Why the last attempt to join the LAN pool failed; empty if it succeeded, or none was made.</summary>
    public string LanError { get; private set; } = string.Empty;

    public Task RunAsync(CancellationToken cancellationToken)
    {
        JoinConfig join = agent.Config.Join;
        List<JoinPlan> plans =
        [
            new(gossip.Lan, "LAN", join.StartLan, join.RetryIntervalLan, join.RetryMaxLan, join.ShortPausesLan),
            new(gossip.Lan, "LAN", join.RetryLan, join.RetryIntervalLan, join.RetryMaxLan, join.ShortPausesLan),
        ];
        if (gossip.Wan is { } wan)
        {
            plans.Add(new(wan, "WAN", join.StartWan, join.RetryIntervalWan, join.RetryMaxWan, join.ShortPausesWan));
            plans.Add(new(wan, "WAN", join.RetryWan, join.RetryIntervalWan, join.RetryMaxWan, join.ShortPausesWan));
        }

        plans.RemoveAll(static plan => plan.Addresses.Count == 0);
        List<Task<string?>> firstAttempts = plans.ConvertAll(plan => AttemptAsync(plan, _logger, cancellationToken));
        return LinkedTasks.RunAsync([.. plans.Zip(firstAttempts, Follow), _ => ReportTriedAsync(firstAttempts)], cancellationToken);

        Func<CancellationToken, Task> Follow(JoinPlan plan, Task<string?> first) => stop => FollowAsync(plan, first, stop);
    }

    private async Task ReportTriedAsync(List<Task<string?>> firstAttempts)
    {
        await Task.WhenAll(firstAttempts).ConfigureAwait(false);
        client?.NoteJoinsTried();
    }

    private async Task FollowAsync(JoinPlan plan, Task<string?> firstAttempt, CancellationToken cancellationToken)
    {
        string self = plan.Pool.LocalMember.Name;
        var pace = new JoinPace(plan.Pauses, agent.Time, _logger);
        ILogger logger = _logger;
        string? reason = await firstAttempt.ConfigureAwait(false);
        for (int attempt = 1; reason is not null; attempt++)
        {
            if (plan.RetriesMax > 0 && attempt > plan.RetriesMax)
            {
                LogRetriesExhausted($"agent: max join {plan.Cluster} retry exhausted, exiting");
                end(AgentEnd.Failed);
                return;
            }

            ReportWanJoin(plan, reason);
            LogFailed(logger, plan.Cluster, pace.Pause.TotalSeconds.ToString("0.###", CultureInfo.InvariantCulture) + "s", reason);
            await Task.Delay(pace.Pause, agent.Time, cancellationToken).ConfigureAwait(false);
            logger = pace.BeginAttempt();
            reason = await AttemptAsync(plan, logger, cancellationToken).ConfigureAwait(false);
        }

        ReportWanJoin(plan, failure: null);
        await RejoinAsync(plan, pace, self, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Only for the first join. A datacenter that is lost later has a finding of its own.</summary>
    private void ReportWanJoin(JoinPlan plan, string? failure)
    {
        if (plan.Pool == gossip.Wan)
        {
            // Another list of addresses may have worked, or the other datacenter may have joined this one.
            agent.Jobs.Probe(JobKinds.WanJoin, () => plan.Pool.Members.All.Any(IsOfOtherDatacenter) ? null : failure);
        }

        bool IsOfOtherDatacenter(Member member) => member.Status == MemberStatus.Alive && member.Tag("dc") != agent.Source.Datacenter;
    }

    /// <summary><c>retry_max</c> does not apply here, because an outage of the servers would then end every agent.</summary>
    private async Task RejoinAsync(JoinPlan plan, JoinPace pace, string self, CancellationToken cancellationToken)
    {
        var loss = new ServerLoss(self, agent.Source.Datacenter);
        long attempted = agent.Time.GetTimestamp();
        while (true)
        {
            Task changed = plan.Pool.NextMembersAsync();
            var interval = TimeSpan.FromTicks(Math.Clamp(pace.Pause.Ticks, _rejoinIntervalMin.Ticks, _rejoinIntervalMax.Ticks));
            TimeSpan wait = interval;

            // An agent that is leaving must not announce itself again.
            if (!HasLostServers(plan.Pool, loss) || plan.Pool.Members.Find(self) is not { Status: MemberStatus.Alive })
            {
                NoteOutcome(plan, failure: null);
                pace.EndShortPauses();
            }
            else if (agent.Time.GetElapsedTime(attempted) is var since && since < interval)
            {
                wait = interval - since + TimeSpan.FromMilliseconds(1); // Timers round down to milliseconds.
            }
            else
            {
                ILogger logger = pace.BeginAttempt();
                LogLost(logger, plan.Cluster);
                await AttemptAsync(plan, logger, cancellationToken).ConfigureAwait(false);
                attempted = agent.Time.GetTimestamp();
            }

            await changed.WaitAsync(wait, agent.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    private bool HasLostServers(GossipPool pool, ServerLoss loss)
    {
        if (server is null)
        {
            return client is { Current.Addresses.Count: 0 };
        }

        return pool == gossip.Lan
            ? loss.HasLostLan(pool.Members, server.Raft.Configuration, server.Raft.History.Id)
            : loss.HasLostWan(pool.Members);
    }

    /// <summary>Queries the providers and resolves the names anew, and joins what they give.</summary>
    /// <param name="logger">For all but a success.</param>
    /// <returns>Why the attempt failed, or null.</returns>
    private async Task<string?> AttemptAsync(JoinPlan plan, ILogger logger, CancellationToken cancellationToken)
    {
        string? failure = "the attempt broke off; the log says why";
        await _guard.TryAsync(plan.Cluster, JoinAsync, cancellationToken).ConfigureAwait(false);
        NoteOutcome(plan, failure);
        return failure;

        async Task JoinAsync() => failure = await FindAndJoinAsync(plan, logger, cancellationToken).ConfigureAwait(false);
    }

    private async Task<string?> FindAndJoinAsync(JoinPlan plan, ILogger logger, CancellationToken cancellationToken)
    {
        LogJoining(logger, plan.Cluster);
        (IReadOnlyList<string> targets, IReadOnlyList<string> errors) =
            await new JoinTargets(agent.Time, logger).FindAsync(plan.Cluster, plan.Addresses, cancellationToken).ConfigureAwait(false);
        string? failure = null;
        if (targets.Count == 0)
        {
            failure = "No servers to join: " + string.Join("; ", errors);
        }
        else if (await JoinOnceAsync(plan, targets, logger, cancellationToken).ConfigureAwait(false) is { } unreachable)
        {
            failure = string.Join("; ", errors.Append(unreachable));
        }

        return failure;
    }

    private void NoteOutcome(JoinPlan plan, string? failure)
    {
        if (plan.Pool == gossip.Lan)
        {
            LanError = failure ?? string.Empty;
        }
    }

    /// <returns>Null when somebody answered, or else why nobody did.</returns>
    private async Task<string?> JoinOnceAsync(
        JoinPlan plan, IReadOnlyList<string> addresses, ILogger logger, CancellationToken cancellationToken)
    {
        JoinResult result = await plan.Pool.JoinAsync(addresses, ignoreOldEvents: true, cancellationToken).ConfigureAwait(false);
        if (result.Succeeded)
        {
            LogJoined(plan.Cluster, result.Contacted);
            return null;
        }

        string reason = result.ErrorText.Trim();
        LogCannotJoin(logger, plan.Cluster, result.Contacted, reason);
        return reason;
    }

    [LoggerMessage(3004, LogLevel.Information, "Joining cluster...: cluster={Cluster}")]
    private static partial void LogJoining(ILogger logger, string cluster);

    [LoggerMessage(3005, LogLevel.Information, "Join cluster completed. Synced with initial agents: cluster={Cluster} num_agents={Agents}")]
    private partial void LogJoined(string cluster, int agents);

    [LoggerMessage(3006, LogLevel.Warning, "Join cluster failed, will retry: cluster={Cluster} retry_interval={Interval} error={Error}")]
    private static partial void LogFailed(ILogger logger, string cluster, string interval, string error);

    [LoggerMessage(3031, LogLevel.Error, "Retry join failed: error={Error}")]
    private partial void LogRetriesExhausted(string error);

    [LoggerMessage(3032, LogLevel.Warning, "({Cluster}) couldn't join: number_of_nodes={Count} error={Error}")]
    private static partial void LogCannotJoin(ILogger logger, string cluster, int count, string error);

    [LoggerMessage(3045, LogLevel.Warning, "Lost contact with the servers, joining again: cluster={Cluster}")]
    private static partial void LogLost(ILogger logger, string cluster);

    /// <param name="RetriesMax">0 is no limit.</param>
    private sealed record JoinPlan(
        GossipPool Pool, string Cluster, IReadOnlyList<string> Addresses, TimeSpan Interval, int RetriesMax, bool BeginsShort)
    {
        public JoinPauses Pauses => new(Interval, BeginsShort, HasLookups: !Addresses.All(JoinEntry.IsAddress));
    }
}
