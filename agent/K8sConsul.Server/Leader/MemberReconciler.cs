using System.Globalization;
using K8sConsul.Gossip;
using K8sConsul.Raft;
using K8sConsul.Server.Autopilot;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Identity;
using K8sConsul.Server.Telemetry;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Leader;

/// <summary>Who this server is to the reconciler.</summary>
public sealed record ReconcilerIdentity(string NodeName, string NodeId, string Datacenter);

/// <summary>
/// Brings the catalog and the Raft membership in line with gossip: alive members have a node and a passing serfHealth, failed
/// ones a critical one, those that left or were forgotten are gone. A client that announced a restart stays as it is until its grace ends.
/// </summary>
public sealed partial class MemberReconciler(
    StateStore store,
    ICommandLog log,
    IRaftMembership raft,
    Func<MemberList> members,
    ReconcilerIdentity self,
    ILogger<MemberReconciler> logger,
    TimeProvider time,
    LeaderMetrics metrics)
{
    /// <summary>Name and ID of the service that stands for a server.</summary>
    public const string ConsulServiceId = "consul";

    /// <summary>A node that changes between look and write is looked at again; the next round brings what is left.</summary>
    private const int AttemptsMax = 5;

    private const string SerfHealthName = "Serf Health Status";
    private const string AliveOutput = "Agent alive and reachable";
    private const string FailedOutput = "Agent not live or unreachable";

    private readonly RestartTracker _restarts = new();
    private readonly long _start = time.GetTimestamp();
    private TimeSpan? _firstGraceEnd;

    /// <summary>Time until <see cref="ReconcileAllAsync"/> is due, for the end of a grace or to ask a server again; null if it is not.</summary>
    public TimeSpan? UntilGraceEnds => _firstGraceEnd - time.GetElapsedTime(_start);

    /// <summary>Called when a server has been added to Raft.</summary>
    public Action? OnServerAdded { get; set; }

    /// <summary>Whether a server runs HashiCorp's Consul. Such a server enters neither Raft nor the catalog.</summary>
    public Func<Member, Task<bool>>? IsForeignAsync { get; set; }

    /// <summary>Why a server that is no Raft peer may not become one, or null. Such a server does not enter the catalog either.</summary>
    public Func<ServerParts, CancellationToken, Task<JoinObstacle?>>? FindObstacleAsync { get; set; }

    /// <summary>Why this server must not act as its node, or null. It then adds no server to Raft.</summary>
    public Func<CancellationToken, ValueTask<string?>>? FindOwnRefusalAsync { get; set; }

    /// <summary>Every member, then every node that gossip no longer knows. Run at election and once a minute.</summary>
    public async Task ReconcileAllAsync(CancellationToken cancellationToken)
    {
        _restoresAtFirstRound ??= store.Current.Restores;
        MemberList list = members();
        _restarts.Prune(list);
        _firstGraceEnd = null;
        foreach (Member member in list.All)
        {
            await ReconcileOneAsync(member, isGone: false, cancellationToken).ConfigureAwait(false);
        }

        await ReapUnknownAsync(list, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// A change names whom to look at. What holds is what gossip says now: the change may have waited while others followed it.
    /// </summary>
    public Task ReconcileAsync(MemberChange change, CancellationToken cancellationToken)
    {
        Member? now = members().Find(change.Member.Name);
        return ReconcileOneAsync(now ?? change.Member, isGone: now is null && change.IsGone, cancellationToken);
    }

    /// <summary>One member that cannot be reconciled does not keep the others from it, unless leadership has ended.</summary>
    private async Task ReconcileOneAsync(Member member, bool isGone, CancellationToken cancellationToken)
    {
        try
        {
            await ReconcileAsync(member, isGone, cancellationToken).ConfigureAwait(false);
        }
        catch (ConsensusException failure) when (failure.IsLackOfResources)
        {
            LogRefused(member.Name, failure.Message);
        }
    }

    /// <param name="isGone">Gossip has forgotten the member.</param>
    private async Task ReconcileAsync(Member member, bool isGone, CancellationToken cancellationToken)
    {
        if (!string.Equals(member.Tag("dc"), self.Datacenter, StringComparison.Ordinal) || member.Tag("segment").Length > 0)
        {
            return;
        }

        bool isServer = ServerParts.TryParse(member, out ServerParts server);
        if (!isServer && !string.Equals(member.Tag("role"), "node", StringComparison.Ordinal))
        {
            return;
        }

        long started = time.GetTimestamp();
        TimeSpan? graceEnd = isGone ? null : _restarts.GraceEnd(member, time.GetElapsedTime(_start));
        switch (member.Status)
        {
            case MemberStatus.Left or MemberStatus.Failed when graceEnd is not null:
                LogRestarting(member.Name);
                _firstGraceEnd = _firstGraceEnd < graceEnd ? _firstGraceEnd : graceEnd;
                break;
            case MemberStatus.Left:
            case var _ when isGone:
                await HandleGoneAsync(member, isServer, cancellationToken).ConfigureAwait(false);
                break;
            case MemberStatus.Alive:
                await HandleAliveAsync(member, isServer ? server : null, cancellationToken).ConfigureAwait(false);
                break;
            case MemberStatus.Failed:
                await HandleFailedAsync(member).ConfigureAwait(false);
                break;
            default:
                break;
        }

        metrics.ReconcileMember.Since(started);
    }

    private async Task HandleAliveAsync(Member member, ServerParts? server, CancellationToken cancellationToken)
    {
        if (server is not null)
        {
            if (IsForeignAsync is not null
                && !raft.Configuration.IsVoter(new ServerId(server.Id))
                && await IsForeignAsync(member).WaitAsync(cancellationToken).ConfigureAwait(false))
            {
                // It may have been added by an earlier release, or while it gave no response.
                await HandleGoneAsync(member, isServer: true, cancellationToken).ConfigureAwait(false);
                return;
            }

            if (!await MayJoinAsync(server, cancellationToken).ConfigureAwait(false))
            {
                return;
            }

            await JoinAsync(server, cancellationToken).ConfigureAwait(false);
        }

        await EndFormerLifeAsync(member).ConfigureAwait(false);
        ServiceRecord? service = server is null ? null : ConsulService(member, server);
        for (int attempt = 0; attempt < AttemptsMax; attempt++)
        {
            if (ToRegister(member, service) is not { } command)
            {
                return;
            }

            LogJoined(member.Name);
            if (await ApplyAsync(member, command).ConfigureAwait(false))
            {
                return;
            }
        }
    }

    /// <summary>
    /// A member has one name and one life. Whoever the catalog knows by that name and another ID has ended, perhaps while nobody led or before a snapshot was
    /// restored that still has it. The catalog gives a name away when its node is dead.
    /// </summary>
    private async Task EndFormerLifeAsync(Member member)
    {
        StateSnapshot state = store.Current;
        string id = member.Tag("id");
        if (id.Length > 0
            && state.Node(member.Name) is { Id.Length: > 0 } node
            && !string.Equals(node.Id, id, StringComparison.OrdinalIgnoreCase)
            && state.Check(member.Name, CheckRecord.SerfHealthId) is { Status: not CheckStatus.Critical })
        {
            LogReplaced(member.Name, node.Id);
            await ApplyAsync(member, FailureOf(member, node)).ConfigureAwait(false);
        }
    }

    /// <summary>What makes the catalog say that the member is alive; null when it does.</summary>
    private StateCommand? ToRegister(Member member, ServiceRecord? service)
    {
        StateSnapshot state = store.Current;
        string address = member.Ip.ToString();
        string id = member.Tag("id");
        NodeRecord? node = state.Node(member.Name);
        bool isAtAddress = node is not null && string.Equals(node.Address, address, StringComparison.Ordinal);
        if (isAtAddress
            && (service is null || state.Service(member.Name, ConsulServiceId) is { } present && present.IsSame(service))
            && state.Check(member.Name, CheckRecord.SerfHealthId) is { Status: CheckStatus.Passing })
        {
            return null;
        }

        CheckRecord check = SerfHealth(member, CheckStatus.Passing, AliveOutput);
        bool isOfId = id.Length == 0 || string.Equals(node?.Id, id, StringComparison.OrdinalIgnoreCase);
        if (node is null || (isAtAddress && isOfId))
        {
            return new RegisterCommand
            {
                Node = new NodeRecord { Id = id, Node = member.Name, Address = address, Datacenter = self.Datacenter },

                // The agent itself keeps its node true by anti-entropy, and may do so between our look and the log's.
                SkipNodeUpdate = true,
                Service = service,
                Checks = [check],
            };
        }

        // The node itself must change, and all else that the agent has said of it must stay: so only if it is still what we saw.
        var operations = new List<TxnOperation>
        {
            new TxnNodeOperation(CatalogVerb.Cas, node with { Id = id.Length == 0 ? node.Id : id, Node = member.Name, Address = address }),
            new TxnCheckOperation(CatalogVerb.Set, check),
        };
        if (service is not null)
        {
            operations.Add(new TxnServiceOperation(CatalogVerb.Set, service));
        }

        return new TxnCommand(operations);
    }

    private async Task HandleFailedAsync(Member member)
    {
        StateSnapshot state = store.Current;
        if (state.Node(member.Name) is not { } node)
        {
            return;
        }

        if (string.Equals(node.Address, member.Ip.ToString(), StringComparison.Ordinal)
            && state.Check(member.Name, CheckRecord.SerfHealthId) is { Status: CheckStatus.Critical })
        {
            // Writing it again each minute would move indexes for nothing.
            return;
        }

        LogFailed(member.Name);
        await ApplyAsync(member, FailureOf(member, node)).ConfigureAwait(false);
    }

    private static RegisterCommand FailureOf(Member member, NodeRecord node) => new()
    {
        Node = node,
        SkipNodeUpdate = true,
        Checks = [SerfHealth(member, CheckStatus.Critical, FailedOutput)],
    };

    private async Task HandleGoneAsync(Member member, bool isServer, CancellationToken cancellationToken)
    {
        // A leader that leaves hands over; its successor removes it.
        if (string.Equals(member.Name, self.NodeName, StringComparison.Ordinal))
        {
            return;
        }

        if (isServer && !MustKeepVote(member))
        {
            await RemovePeerAsync(member, cancellationToken).ConfigureAwait(false);
        }

        if (store.Current.Node(member.Name) is null)
        {
            return;
        }

        LogLeft(member.Name);
        await ApplyAsync(member, new DeregisterCommand(member.Name, string.Empty, string.Empty)).ConfigureAwait(false);
    }

    private async Task<bool> MayJoinAsync(ServerParts server, CancellationToken cancellationToken)
    {
        if (FindObstacleAsync is null || await FindObstacleAsync(server, cancellationToken).ConfigureAwait(false) is not { } obstacle)
        {
            return true;
        }

        LogNotAdded(server.Name, obstacle.Reason);
        if (obstacle.RetryAfter is { } pause)
        {
            ReconcileAgainAfter(pause);
        }

        return false;
    }

    private void ReconcileAgainAfter(TimeSpan pause)
    {
        TimeSpan due = time.GetElapsedTime(_start) + pause;
        _firstGraceEnd = _firstGraceEnd < due ? _firstGraceEnd : due;
    }

    /// <summary>A server that is new here receives the log first, without a vote; see <see cref="AutopilotLoop"/>.</summary>
    private async Task JoinAsync(ServerParts server, CancellationToken cancellationToken)
    {
        RaftConfiguration configuration = raft.Configuration;
        string address = server.RpcAddress.ToString();
        var id = new ServerId(server.Id);
        if (server.NonVoter && configuration.IsVoter(id))
        {
            // Lowering the failure tolerance is an operator's decision.
            LogReplicaVotes(server.Name);
        }

        if (server.Id.Length == 0
            || (configuration.Find(id) is { } present && string.Equals(present.Address, address, StringComparison.Ordinal))
            || IsBootstrapConflict(server))
        {
            return;
        }

        // A copy of a machine that once was the only server leads its own log, under the cluster ID and the server ID of the original.
        if (FindOwnRefusalAsync is not null && await FindOwnRefusalAsync(cancellationToken).ConfigureAwait(false) is { } refusal)
        {
            LogNotAdded(server.Name, refusal);
            return;
        }

        RaftServer? other = configuration.Servers.FirstOrDefault(s => s.Id != id && string.Equals(s.Address, address, StringComparison.Ordinal));
        if (other is { IsVoter: true } && (configuration.Find(id) is not null || HasMoved(other)))
        {
            await TakeAddressAsync(server, other, cancellationToken).ConfigureAwait(false);
            return;
        }

        // A new server at the address of a silent voter is its replacement, as after a wiped data directory.
        if (other is { IsVoter: true } && configuration.VoterCount - configuration.QuorumSize < 1)
        {
            LogTooMany(server.Name, other.Id.ToString());
            return;
        }

        if (other is not null)
        {
            LogAddressTaken(other.Id.ToString(), address);
            await raft.ChangeAsync(new ConfigurationChange(ConfigurationChangeKind.Remove, other.Id), cancellationToken).ConfigureAwait(false);
        }

        LogAddingServer(server.Name, address);
        await SetAddressAsync(id, server.RpcAddress, cancellationToken).ConfigureAwait(false);
        OnServerAdded?.Invoke();
    }

    /// <summary>Two servers that were each told to form a cluster would bring two logs together.</summary>
    private bool IsBootstrapConflict(ServerParts server)
    {
        // A server of 2.2 or later can have the tag while it is empty, or a member. ServerAdmission has checked whose log it has.
        if (!server.Bootstrap || server.Cluster.Length > 0)
        {
            return false;
        }

        foreach (Member member in members().All)
        {
            if (!string.Equals(member.Name, server.Name, StringComparison.Ordinal)
                && ServerParts.TryParse(member, out ServerParts other)
                && other.Bootstrap)
            {
                LogBothBootstrap(server.Name, other.Name);
                return true;
            }
        }

        return false;
    }

    private async Task RemovePeerAsync(Member member, CancellationToken cancellationToken)
    {
        string id = member.Tag("id");
        if (id.Length == 0 || raft.Configuration.Find(new ServerId(id)) is null || LivesElsewhere(member, id))
        {
            return;
        }

        await RemoveDeadVotersBeforeAsync(member, cancellationToken).ConfigureAwait(false);
        LogRemovingServer(id);
        await raft.ChangeAsync(new ConfigurationChange(ConfigurationChangeKind.Remove, new ServerId(id)), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Gossip forgets a failed server after <c>reconnect_timeout</c>. That is not a request to remove it.</summary>
    private bool MustKeepVote(Member gone) =>
        gone.Status == MemberStatus.Failed
        && gone.Tag("id") is { Length: > 0 } id
        && raft.Configuration.IsVoter(new ServerId(id))
        && !AutopilotRules.LeavesEnoughVoters(raft.Configuration.VoterCount - 1, store.Current.Autopilot);

    /// <summary>A server that came back under another name is the same peer: its old name's end is not its own.</summary>
    private bool LivesElsewhere(Member gone, string id) => members().All.Any(member =>
        member.Status == MemberStatus.Alive
        && !string.Equals(member.Name, gone.Name, StringComparison.Ordinal)
        && string.Equals(member.Tag("id"), id, StringComparison.Ordinal));

    /// <returns>False when the catalog refused it.</returns>
    private async Task<bool> ApplyAsync(Member member, StateCommand command)
    {
        CommandResult result = (await log.ApplyAsync(command).ConfigureAwait(false)).Result;
        string? refused = result.Refused ?? (result.Errors.Count > 0 ? result.Errors[0].What : null);
        if (refused is not null)
        {
            LogRefused(member.Name, refused);
        }

        return refused is null;
    }

    private static CheckRecord SerfHealth(Member member, string status, string output) => new()
    {
        Node = member.Name,
        CheckId = CheckRecord.SerfHealthId,
        Name = SerfHealthName,
        Status = status,
        Output = output,
    };

    private static ServiceRecord ConsulService(Member member, ServerParts server) => new()
    {
        Node = member.Name,
        Id = ConsulServiceId,
        Service = ConsulServiceId,
        Port = server.RpcAddress.Port,
        Meta = StringMap.Of(
            ("non_voter", server.NonVoter ? "true" : "false"),
            ("raft_version", server.RaftVersion.ToString(CultureInfo.InvariantCulture)),
            ("serf_protocol_current", member.ProtocolCur.ToString(CultureInfo.InvariantCulture)),
            ("serf_protocol_min", member.ProtocolMin.ToString(CultureInfo.InvariantCulture)),
            ("serf_protocol_max", member.ProtocolMax.ToString(CultureInfo.InvariantCulture)),
            ("version", server.Build.ToString())),
    };

    [LoggerMessage(1404, LogLevel.Error, "not adding server: server={Server} error=\"{Error}\"")]
    private partial void LogNotAdded(string server, string error);

    [LoggerMessage(1208, LogLevel.Warning, "read replica stays a voter until it leaves the cluster and joins again: server={Server}")]
    private partial void LogReplicaVotes(string server);

    [LoggerMessage(1209, LogLevel.Information, "member is restarting, keeping its services: member={Member}")]
    private partial void LogRestarting(string member);

    [LoggerMessage(1211, LogLevel.Information, "member joined, marking health alive: member={Member}")]
    private partial void LogJoined(string member);

    [LoggerMessage(1212, LogLevel.Information, "member failed, marking health critical: member={Member}")]
    private partial void LogFailed(string member);

    [LoggerMessage(1213, LogLevel.Information, "deregistering member: member={Member} reason=left")]
    private partial void LogLeft(string member);

    [LoggerMessage(1215, LogLevel.Information, "adding server as non-voter: server={Server} address={Address}")]
    private partial void LogAddingServer(string server, string address);

    [LoggerMessage(1216, LogLevel.Information, "removing server by ID: id={Id}")]
    private partial void LogRemovingServer(string id);

    [LoggerMessage(1217, LogLevel.Information, "removing server with duplicate address from raft: id={Id} address={Address}")]
    private partial void LogAddressTaken(string id, string address);

    [LoggerMessage(1218, LogLevel.Error, "failed to reconcile member: member={Member} error={Error}")]
    private partial void LogRefused(string member, string error);

    [LoggerMessage(1219, LogLevel.Error, "Two nodes are in bootstrap mode. Only one node should be in bootstrap mode, not adding Raft peer.: node_to_add={Node} other={Other}")]
    private partial void LogBothBootstrap(string node, string other);

    [LoggerMessage(1210, LogLevel.Information, "member has a new ID, ending the node that had its name: member={Member} former_id={FormerId}")]
    private partial void LogReplaced(string member, string formerId);

    [LoggerMessage(1220, LogLevel.Error, "Preventing server addition that would require removal of too many servers and cause cluster instability: server={Server} id={Id}")]
    private partial void LogTooMany(string server, string id);
}
