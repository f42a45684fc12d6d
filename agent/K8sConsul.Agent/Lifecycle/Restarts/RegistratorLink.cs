using K8sConsul.Acl;
using K8sConsul.Agent.Cluster;
using K8sConsul.Agent.Local;
using K8sConsul.Agent.Membership;
using K8sConsul.Api;
using K8sConsul.Gossip;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Lifecycle.Restarts;

/// <summary>
/// <c>/v1/internal/registrator</c>, for the registrator beside this agent. It reports that the node's services are registered, and learns
/// for which restarting nodes it stands in.
/// </summary>
internal sealed partial class RegistratorLink(AgentContext agent, GossipPool lan, IClusterApi cluster, AntiEntropy sync)
{
    private readonly ILogger _logger = agent.Logger;
    private readonly TaskCompletionSource _registered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly long _start = agent.Time.GetTimestamp();

    // Guards the tracker against concurrent requests.
    private readonly Lock _lock = new();
    private readonly RestartTracker _restarts = new();
    private bool _hasHeld;

    /// <summary>Whether the registrator has completed a pass since this agent started.</summary>
    public bool HasSynced => _registered.Task.IsCompleted;

    public IEnumerable<ApiRoute> Routes()
    {
        Permission permission = Permission.To(AclAccess.Write, AclResource.Service, static _ => "consul-registrator");
        yield return new ApiRoute("/v1/internal/registrator/synced", new ApiOperation("PUT", ApiScope.Agent, permission, SyncedAsync));
        yield return new ApiRoute("/v1/internal/registrator/stand-in", new ApiOperation("GET", ApiScope.Agent, permission, StandInAsync));
    }

    /// <summary>Holds anti-entropy, which would delete from the catalog what the registrator has not registered again yet.</summary>
    /// <remarks>Time without a leader does not count, because with ACLs the registrator cannot register anything then.</remarks>
    public async Task HoldSyncAsync(CancellationToken cancellationToken)
    {
        // Holds are counted, and this method runs again after a failure.
        if (!_hasHeld)
        {
            _hasHeld = true;
            sync.Hold();
        }

        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task limit = cluster.DelayWithLeaderAsync(agent.Source, agent.Restart.RegistratorWait, agent.Time, stop.Token);
        await FirstTask.WaitAsync([_registered.Task, limit], CancellationToken.None).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        if (limit.IsCompleted)
        {
            LogTimedOut(limit.Exception?.InnerException);
        }

        sync.Release();
        await stop.CancelAsync().ConfigureAwait(false);
        await limit.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private ValueTask<ApiResponse> SyncedAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        _registered.TrySetResult();
        return new(ApiResponse.Empty());
    }

    private ValueTask<ApiResponse> StandInAsync(ApiRequest request, CancellationToken cancellationToken) =>
        new(ApiResponse.Json(request, json =>
        {
            json.BeginArray();
            foreach (Member member in AssignedMembers())
            {
                json.String(member.Name);
            }

            json.EndArray();
        }));

    private List<Member> AssignedMembers()
    {
        lock (_lock)
        {
            MemberList members = lan.Members;
            TimeSpan now = agent.Time.GetElapsedTime(_start);
            _restarts.Prune(members);
            return
            [
                .. members.All.Where(member =>
                    _restarts.GraceEnd(member, now) is not null
                    && member.Tags.ContainsKey(RestartTags.Registrator)
                    && string.Equals(RestartTags.StandInFor(member, members)?.Name, agent.Source.Node, StringComparison.Ordinal)),
            ];
        }
    }

    [LoggerMessage(3071, LogLevel.Warning, "the registrator has not reported its first pass in time, syncing without it")]
    private partial void LogTimedOut(Exception? error);
}
