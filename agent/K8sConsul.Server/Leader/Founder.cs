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

/// <summary>
/// Makes an empty server in bootstrap or development mode a cluster of one. With join addresses, the server first looks for a cluster to
/// join, by the <see cref="FoundingRule"/>. <see cref="Bootstrapper"/> forms a cluster of several servers.
/// </summary>
public sealed partial class Founder(
    ConsulServerOptions options, RaftHost raft, ServerGossip gossip, PeerQuery ask, TimeProvider time, ILogger<Founder> logger)
{
    /// <summary>Gossip announces neither that a server has learned of this one, nor that its RPC port responds again.</summary>
    private static readonly ExponentialBackoff _backoff = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(2));

    private readonly GossipServerDirectory _directory = new(gossip.Lan, options.Datacenter);

    /// <summary>Makes a decision and a report exclude each other, as <see cref="FoundingRule"/> requires.</summary>
    private readonly Lock _lock = new();

    /// <summary>What this server reports while its log is empty. Other servers can ask as soon as gossip has started.</summary>
    private FoundingState _state = InitialState(options);

    /// <summary>Founds the cluster at once, if the server has no addresses at which to look for one.</summary>
    public Task StartAsync() => options is { Bootstrap: true, HasJoinAddresses: false } ? FoundAsync() : Task.CompletedTask;

    /// <summary>Looks for a cluster, and founds one if there is none. Only an empty server in bootstrap mode looks.</summary>
    /// <param name="searchAsync">Tries the join addresses for a short time.</param>
    /// <returns>Whether bootstrap mode ends: the cluster has other servers, or this server waits to be added to one.</returns>
    /// <exception cref="ConsensusException">The Raft loop has ended.</exception>
    public async Task<bool> LookAsync(Func<CancellationToken, Task> searchAsync, CancellationToken cancellationToken)
    {
        if (InitialState(options) != FoundingState.Looking)
        {
            return false;
        }

        RaftConfiguration stored = await raft.CallAsync(static node => node.Configuration).ConfigureAwait(false);
        if (!stored.IsEmpty)
        {
            return stored.Servers.Any(server => server.Id != options.Raft.Self);
        }

        using var decided = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task search = searchAsync(decided.Token);
        try
        {
            return await DecideAsync(search, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            await decided.CancelAsync().ConfigureAwait(false);
            await search.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Adds this server's report to a response that says that its log is empty.</summary>
    public void AddReport(PeersReply reply)
    {
        lock (_lock)
        {
            reply.Looking = _state == FoundingState.Looking;
            reply.Founding = _state == FoundingState.HasCluster;
            reply.KnownServers.AddRange(LiveServers().Select(static server => server.Name));
        }
    }

    private static FoundingState InitialState(ConsulServerOptions options)
    {
        if (!options.Bootstrap)
        {
            return FoundingState.Empty;
        }

        return options.HasJoinAddresses ? FoundingState.Looking : FoundingState.HasCluster;
    }

    private async Task<bool> DecideAsync(Task search, CancellationToken cancellationToken)
    {
        string? logged = null;
        for (int round = 0; ; round++)
        {
            Task changed = gossip.NextMembersAsync();

            // A search that failed has not shown that there is no cluster, so its exception must end this method.
            bool hasSearched = search.IsCompleted;
            if (hasSearched)
            {
                await search.ConfigureAwait(false);
            }

            FoundingDecision decision = Decide(await AskAllAsync(cancellationToken).ConfigureAwait(false), hasSearched);
            if (decision.Step == FoundingStep.Join)
            {
                LogJoining(decision.Reason);
                return true;
            }

            if (decision.Step == FoundingStep.Found)
            {
                LogFounding();
                return !await FoundAsync().ConfigureAwait(false);
            }

            if (!string.Equals(decision.Reason, logged, StringComparison.Ordinal))
            {
                LogWaiting(decision.Reason);
                logged = decision.Reason;
            }

            Task[] news = hasSearched ? [changed] : [changed, search];
            await FirstTask.WaitAsync(news, _backoff.Pause(round), time, cancellationToken).ConfigureAwait(false);
        }
    }

    private FoundingDecision Decide(Dictionary<string, FoundingReport> reports, bool hasSearched)
    {
        lock (_lock)
        {
            string[] servers = [.. LiveServers().Select(static server => server.Name)];
            FoundingDecision decision = FoundingRule.Decide(options.NodeName, servers, reports, hasSearched);
            _state = decision.Step switch
            {
                FoundingStep.Found => FoundingState.HasCluster,
                FoundingStep.Join => FoundingState.Empty,
                _ => FoundingState.Looking,
            };
            return decision;
        }
    }

    /// <returns>False if the log is not empty: the server has restarted, or a leader has added it meanwhile.</returns>
    private async Task<bool> FoundAsync()
    {
        var alone = new RaftConfiguration([new RaftServer(options.Raft.Self, options.RpcAdvertise.ToString())]);
        bool founded = await raft.BootstrapAsync(alone).ConfigureAwait(false);
        if (!founded)
        {
            lock (_lock)
            {
                _state = FoundingState.Empty;
            }
        }

        return founded;
    }

    private async Task<Dictionary<string, FoundingReport>> AskAllAsync(CancellationToken cancellationToken)
    {
        List<ServerParts> others = LiveServers();
        others.RemoveAll(server => string.Equals(server.Name, options.NodeName, StringComparison.Ordinal));
        Dictionary<string, PeerReport> reports =
            await PeerReports.CollectAsync(ask, others, LogNoResponse, cancellationToken).ConfigureAwait(false);
        return reports.ToDictionary(static report => report.Key, static report => FoundingReport.Of(report.Value), StringComparer.Ordinal);
    }

    private List<ServerParts> LiveServers() => [.. _directory.Members.Where(static server => server.Status == MemberStatus.Alive)];

    [LoggerMessage(1307, LogLevel.Information, "looking for a cluster before founding one: reason=\"{Reason}\"")]
    private partial void LogWaiting(string reason);

    [LoggerMessage(1308, LogLevel.Information, "found a cluster, disabling bootstrap mode and waiting to be added: reason=\"{Reason}\"")]
    private partial void LogJoining(string reason);

    [LoggerMessage(1309, LogLevel.Information, "found no cluster at the join addresses, founding one")]
    private partial void LogFounding();

    [LoggerMessage(1310, LogLevel.Warning, "cannot ask a server whether it has a cluster, will retry: server={Server} error={Error}")]
    private partial void LogNoResponse(string server, string error);
}
