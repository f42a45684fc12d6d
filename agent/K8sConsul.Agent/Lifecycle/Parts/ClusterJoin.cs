using System.Globalization;
using K8sConsul.Agent.Cluster;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Membership;
using K8sConsul.Agent.Membership.AutoJoin;
using K8sConsul.Gossip;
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
    private readonly JoinTargets _targets = new(agent.Time, agent.Logger);

    /// <summary>Why the last attempt to join the LAN pool failed; empty if it succeeded, or none was made.</summary>
    public string LanError { get; private set; } = string.Empty;

    public Task RunAsync(CancellationToken cancellationToken)
    {
        JoinConfig join = agent.Config.Join;
        List<JoinPlan> plans =
        [
            new(gossip.Lan, "LAN", join.StartLan, join.RetryIntervalLan, join.RetryMaxLan),
            new(gossip.Lan, "LAN", join.RetryLan, join.RetryIntervalLan, join.RetryMaxLan),
        ];
        if (gossip.Wan is { } wan)
        {
            plans.Add(new(wan, "WAN", join.StartWan, join.RetryIntervalWan, join.RetryMaxWan));
            plans.Add(new(wan, "WAN", join.RetryWan, join.RetryIntervalWan, join.RetryMaxWan));
        }

        plans.RemoveAll(static plan => plan.Addresses.Count == 0);
        List<Task<string?>> firstAttempts = plans.ConvertAll(plan => AttemptAsync(plan, cancellationToken));
        return Task.WhenAll(
            plans.Zip(firstAttempts, (plan, first) => FollowAsync(plan, first, cancellationToken)).Append(ReportTriedAsync(firstAttempts)));
    }

    private async Task ReportTriedAsync(List<Task<string?>> firstAttempts)
    {
        await Task.WhenAll(firstAttempts).ConfigureAwait(false);
        client?.NoteJoinsTried();
    }

    private async Task FollowAsync(JoinPlan plan, Task<string?> firstAttempt, CancellationToken cancellationToken)
    {
        string self = plan.Pool.LocalMember.Name;
        string? reason = await firstAttempt.ConfigureAwait(false);
        for (int attempt = 1; reason is not null; attempt++)
        {
            if (plan.RetriesMax > 0 && attempt > plan.RetriesMax)
            {
                LogRetriesExhausted($"agent: max join {plan.Cluster} retry exhausted, exiting");
                end(AgentEnd.Failed);
                return;
            }

            LogFailed(plan.Cluster, plan.Interval.TotalSeconds.ToString(CultureInfo.InvariantCulture) + "s", reason);
            await Task.Delay(plan.Interval, agent.Time, cancellationToken).ConfigureAwait(false);
            reason = await AttemptAsync(plan, cancellationToken).ConfigureAwait(false);
        }

        await RejoinAsync(plan, self, cancellationToken).ConfigureAwait(false);
    }

    /// <summary><c>retry_max</c> does not apply here, because an outage of the servers would then end every agent.</summary>
    private async Task RejoinAsync(JoinPlan plan, string self, CancellationToken cancellationToken)
    {
        var interval = TimeSpan.FromTicks(Math.Clamp(plan.Interval.Ticks, _rejoinIntervalMin.Ticks, _rejoinIntervalMax.Ticks));
        var loss = new ServerLoss(self, agent.Source.Datacenter);
        long attempted = agent.Time.GetTimestamp();
        while (true)
        {
            Task changed = plan.Pool.NextMembersAsync();
            TimeSpan wait = interval;

            // An agent that is leaving must not announce itself again.
            if (!HasLostServers(plan.Pool, loss) || plan.Pool.Members.Find(self) is not { Status: MemberStatus.Alive })
            {
                NoteOutcome(plan, failure: null);
            }
            else if (agent.Time.GetElapsedTime(attempted) is var since && since < interval)
            {
                wait = interval - since + TimeSpan.FromMilliseconds(1); // Timers round down to milliseconds.
            }
            else
            {
                LogLost(plan.Cluster);
                await AttemptAsync(plan, cancellationToken).ConfigureAwait(false);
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
    /// <returns>Why the attempt failed, or null.</returns>
    private async Task<string?> AttemptAsync(JoinPlan plan, CancellationToken cancellationToken)
    {
        LogJoining(plan.Cluster);
        (IReadOnlyList<string> targets, IReadOnlyList<string> errors) =
            await _targets.FindAsync(plan.Cluster, plan.Addresses, cancellationToken).ConfigureAwait(false);
        string? failure = null;
        if (targets.Count == 0)
        {
            failure = "No servers to join: " + string.Join("; ", errors);
        }
        else if (await JoinOnceAsync(plan.Pool, plan.Cluster, targets, cancellationToken).ConfigureAwait(false) is { } unreachable)
        {
            failure = string.Join("; ", errors.Append(unreachable));
        }

        NoteOutcome(plan, failure);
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
    private async Task<string?> JoinOnceAsync(GossipPool pool, string cluster, IReadOnlyList<string> addresses, CancellationToken cancellationToken)
    {
        JoinResult result = await pool.JoinAsync(addresses, ignoreOldEvents: true, cancellationToken).ConfigureAwait(false);
        if (result.Succeeded)
        {
            LogJoined(cluster, result.Contacted);
            return null;
        }

        string reason = result.ErrorText.Trim();
        LogCannotJoin(cluster, result.Contacted, reason);
        return reason;
    }

    [LoggerMessage(3004, LogLevel.Information, "Joining cluster...: cluster={Cluster}")]
    private partial void LogJoining(string cluster);

    [LoggerMessage(3005, LogLevel.Information, "Join cluster completed. Synced with initial agents: cluster={Cluster} num_agents={Agents}")]
    private partial void LogJoined(string cluster, int agents);

    [LoggerMessage(3006, LogLevel.Warning, "Join cluster failed, will retry: cluster={Cluster} retry_interval={Interval} error={Error}")]
    private partial void LogFailed(string cluster, string interval, string error);

    [LoggerMessage(3031, LogLevel.Error, "Retry join failed: error={Error}")]
    private partial void LogRetriesExhausted(string error);

    [LoggerMessage(3032, LogLevel.Warning, "({Cluster}) couldn't join: number_of_nodes={Count} error={Error}")]
    private partial void LogCannotJoin(string cluster, int count, string error);

    [LoggerMessage(3045, LogLevel.Warning, "Lost contact with the servers, joining again: cluster={Cluster}")]
    private partial void LogLost(string cluster);

    /// <param name="RetriesMax">0 is no limit.</param>
    private sealed record JoinPlan(GossipPool Pool, string Cluster, IReadOnlyList<string> Addresses, TimeSpan Interval, int RetriesMax);
}
