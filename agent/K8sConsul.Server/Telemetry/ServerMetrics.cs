using System.Collections.Frozen;
using K8sConsul.Metrics;
using K8sConsul.Raft;

namespace K8sConsul.Server.Telemetry;

/// <summary>The metrics of a server, with Consul's names without the prefix. Times are in milliseconds.</summary>
public sealed class ServerMetrics(MetricsRegistry registry)
{
    public MetricsRegistry Registry { get; } = registry;

    public RaftMetrics Raft { get; } = new(registry);

    public StateMachineMetrics StateMachine { get; } = new(registry);

    public LeaderMetrics Leader { get; } = new(registry);

    public RpcMetrics Rpc { get; } = new(registry);

    public PreparedQueryMetrics PreparedQueries { get; } = new(registry);

    /// <summary>Counts queries for the instances of a service (<c>catalog.service.*</c>), like the three properties below.</summary>
    public ServiceQueryMetrics CatalogService { get; } = new(registry, "catalog.service");

    public ServiceQueryMetrics CatalogConnect { get; } = new(registry, "catalog.connect");

    public ServiceQueryMetrics HealthService { get; } = new(registry, "health.service");

    public ServiceQueryMetrics HealthConnect { get; } = new(registry, "health.connect");
}

/// <summary><c>raft.*</c></summary>
public sealed class RaftMetrics(MetricsRegistry registry)
{
    private readonly FrozenDictionary<RaftRole, Counter> _states = new Dictionary<RaftRole, Counter>
    {
        [RaftRole.Follower] = registry.Counter("raft.state.follower"),
        [RaftRole.Candidate] = registry.Counter("raft.state.candidate"),
        [RaftRole.Leader] = registry.Counter("raft.state.leader"),
    }.ToFrozenDictionary();

    private readonly Sample _appendEntries = registry.Sample("raft.rpc.appendEntries");
    private readonly Sample _requestVote = registry.Sample("raft.rpc.requestVote");
    private readonly Sample _installSnapshot = registry.Sample("raft.rpc.installSnapshot");

    public Counter Apply { get; } = registry.Counter("raft.apply", isHot: true);

    public Counter Barrier { get; } = registry.Counter("raft.barrier");

    public Counter VerifyLeader { get; } = registry.Counter("raft.verify_leader", isHot: true);

    /// <summary>The time from appending an entry to the log until it is committed.</summary>
    public Sample CommitTime { get; } = registry.Sample("raft.commitTime");

    /// <summary>The number of entries in the last committed batch.</summary>
    public Gauge CommitNumLogs { get; } = registry.Gauge("raft.commitNumLogs");

    /// <summary>The time that the leader takes to write new entries to its own log, including the flush.</summary>
    public Sample DispatchLog { get; } = registry.Sample("raft.leader.dispatchLog");

    /// <summary>The number of entries in the last written batch.</summary>
    public Gauge DispatchNumLogs { get; } = registry.Gauge("raft.leader.dispatchNumLogs");

    /// <summary>The time since the leader last heard from a follower, observed for each follower.</summary>
    public Sample LastContact { get; } = registry.Sample("raft.leader.lastContact");

    /// <summary>How long committed entries wait for the applier.</summary>
    public Sample Enqueue { get; } = registry.Sample("raft.fsm.enqueue");

    public Sample FsmApply { get; } = registry.Sample("raft.fsm.apply");

    public Sample FsmRestore { get; } = registry.Sample("raft.fsm.restore");

    public Sample FsmSnapshot { get; } = registry.Sample("raft.fsm.snapshot");

    public Sample CompactLogs { get; } = registry.Sample("raft.compactLogs");

    public Sample SnapshotCreate { get; } = registry.Sample("raft.snapshot.create");

    public Sample SnapshotPersist { get; } = registry.Sample("raft.snapshot.persist");

    public Sample TakeSnapshot { get; } = registry.Sample("raft.snapshot.takeSnapshot");

    public Counter Restore { get; } = registry.Counter("raft.restore");

    public Sample RestoreUserSnapshot { get; } = registry.Sample("raft.restoreUserSnapshot");

    public Counter HeartbeatTimeout { get; } = registry.Counter("raft.transition.heartbeat_timeout");

    public Counter LeaderLeaseTimeout { get; } = registry.Counter("raft.transition.leader_lease_timeout");

    /// <summary>Counts messages that no correct server of this cluster can have sent. Not in Consul.</summary>
    public FrozenDictionary<RejectionKind, Counter> Rejected { get; } = Enum.GetValues<RejectionKind>().ToFrozenDictionary(
        static kind => kind, kind => registry.Counter("raft.rpc.rejected", isHot: false, new MetricLabel("reason", ReasonOf(kind))));

    /// <summary>The name of a kind in labels and log lines.</summary>
    public static string ReasonOf(RejectionKind kind) => kind switch
    {
        RejectionKind.Misaddressed => "misaddressed",
        RejectionKind.Malformed => "malformed",
        RejectionKind.SecondLeader => "second_leader",
        RejectionKind.ConflictingLog => "conflicting_log",
        RejectionKind.NeverSent => "never_sent",
        RejectionKind.NeverAcknowledged => "never_acknowledged",
        _ => throw new System.Diagnostics.UnreachableException(),
    };

    /// <summary>The timer for handling this kind of Raft message; null if Consul has no such metric.</summary>
    public Sample? Receive(RaftMessage message) => message switch
    {
        AppendEntries => _appendEntries,
        RequestVote => _requestVote,
        InstallSnapshot => _installSnapshot,
        _ => null,
    };

    /// <summary>Every peer begins as a follower.</summary>
    public void Began() => _states[RaftRole.Follower].Increment();

    /// <summary>Consul has no pre-candidate state, so a pre-candidate counts as a follower that has lost its leader.</summary>
    /// <param name="hasLostQuorum">Whether a leader stepped down because it no longer heard from a quorum.</param>
    public void Changed(StateChange change, bool hasLostQuorum)
    {
        if (change.From == change.To)
        {
            return;
        }

        if (_states.TryGetValue(change.To, out Counter? entered) && !(change.From == RaftRole.PreCandidate && change.To == RaftRole.Follower))
        {
            entered.Increment();
        }

        if (change.From == RaftRole.Follower && change.To is RaftRole.PreCandidate or RaftRole.Candidate)
        {
            HeartbeatTimeout.Increment();
        }
        else if (hasLostQuorum)
        {
            LeaderLeaseTimeout.Increment();
        }
    }
}

/// <summary>The metrics of a server's endpoints: <c>rpc.*</c>, and the timers of individual writes.</summary>
public sealed class RpcMetrics
{
    private readonly MetricsRegistry _registry;
    private readonly FrozenDictionary<string, Sample> _atLeader;
    private int _queriesBlocking;

    public RpcMetrics(MetricsRegistry registry)
    {
        _registry = registry;
        Sample kv = registry.Sample("kvs.apply", isHot: true);
        Sample session = registry.Sample("session.apply");
        Sample preparedQuery = registry.Sample("prepared-query.apply");
        _atLeader = new Dictionary<string, Sample>(StringComparer.Ordinal)
        {
            ["/v1/kv/"] = kv,
            ["/v1/session/create"] = session,
            ["/v1/session/destroy/"] = session,
            ["/v1/session/renew/"] = registry.Sample("session.renew"),
            ["/v1/query"] = preparedQuery,
            ["/v1/query/"] = preparedQuery,
            ["/v1/catalog/register"] = registry.Sample("catalog.register"),
            ["/v1/catalog/deregister"] = registry.Sample("catalog.deregister"),
        }.ToFrozenDictionary(StringComparer.Ordinal);
        Call = registry.Counter("client.rpc", isHot: true);
        AcceptConnection = registry.Counter("rpc.accept_conn");
        Request = registry.Counter("rpc.request", isHot: true);
        RequestError = registry.Counter("rpc.request_error");
        Query = registry.Counter("rpc.query", isHot: true);
        ConsistentRead = registry.Sample("rpc.consistentRead", isHot: true);
        CrossDatacenter = registry.Counter("rpc.cross-dc");
        TxnApply = registry.Sample("txn.apply");
        TxnRead = registry.Sample("txn.read");
        registry.Gauge("rpc.queries_blocking", () => Volatile.Read(ref _queriesBlocking));
    }

    /// <summary>The current timestamp, to pass to <see cref="Sample.Since"/> later.</summary>
    public long Now => _registry.Now;

    /// <summary>Counts requests to the servers, including those that this server's own agent makes.</summary>
    public Counter Call { get; }

    /// <summary>Counts requests that are forwarded to another datacenter.</summary>
    public Counter CrossDatacenter { get; }

    /// <summary>Counts connections accepted on the RPC port.</summary>
    public Counter AcceptConnection { get; }

    /// <summary>Counts requests received on the RPC port.</summary>
    public Counter Request { get; }

    public Counter RequestError { get; }

    /// <summary>Counts reads, blocking or not.</summary>
    public Counter Query { get; }

    public Sample ConsistentRead { get; }

    public Sample TxnApply { get; }

    public Sample TxnRead { get; }

    /// <summary>The timer for a route's writes on the leader; null if Consul has no such metric.</summary>
    public Sample? AtLeader(string route) => _atLeader.GetValueOrDefault(route);

    public void BeginBlocking() => Interlocked.Increment(ref _queriesBlocking);

    public void EndBlocking() => Interlocked.Decrement(ref _queriesBlocking);
}

/// <summary>The <c>prepared-query.*</c> metrics, except for writes.</summary>
public sealed class PreparedQueryMetrics(MetricsRegistry registry)
{
    /// <summary>The current timestamp, to pass to <see cref="Sample.Since"/> later.</summary>
    public long Now => registry.Now;

    public Sample Execute { get; } = registry.Sample("prepared-query.execute");

    /// <summary>The time to execute a query on behalf of another datacenter.</summary>
    public Sample ExecuteRemote { get; } = registry.Sample("prepared-query.execute_remote");

    public Sample Explain { get; } = registry.Sample("prepared-query.explain");
}

/// <summary>The timers of the leader's background work.</summary>
public sealed class LeaderMetrics(MetricsRegistry registry)
{
    public Sample Barrier { get; } = registry.Sample("leader.barrier");

    public Sample Reconcile { get; } = registry.Sample("leader.reconcile");

    public Sample ReconcileMember { get; } = registry.Sample("leader.reconcileMember");

    public Sample ReapTombstones { get; } = registry.Sample("leader.reapTombstones");

    public Sample SessionInvalidate { get; } = registry.Sample("session_ttl.invalidate");
}

/// <summary>Counts queries for the instances of a service, by service name, on the server that handles them.</summary>
public sealed class ServiceQueryMetrics(MetricsRegistry registry, string name)
{
    /// <summary>Labels outlive their request, so longer ones are cut.</summary>
    private const int LabelLengthMax = 256;

    private readonly CounterFamily<string> _queries =
        registry.Counters<string>(name + ".query", static service => [new MetricLabel("service", service)]);

    private readonly CounterFamily<(string Service, string Tags)> _queriesWithTags = registry.Counters<(string Service, string Tags)>(
        name + ".query-tags", static key => [new MetricLabel("service", key.Service), new MetricLabel("tag", key.Tags)]);

    private readonly CounterFamily<string> _notFound =
        registry.Counters<string>(name + ".not-found", static service => [new MetricLabel("service", service)]);

    /// <param name="tags">
    /// The requested tags. Several tags are sorted and joined in one label. Consul repeats the label instead, which Prometheus rejects.
    /// </param>
    /// <param name="isFound">Whether any instance was found.</param>
    public void Answered(string service, IReadOnlyList<string> tags, bool isFound)
    {
        service = Cut(service);
        _queries.Increment(service);
        if (tags.Count > 0)
        {
            _queriesWithTags.Increment((service, Cut(tags.Count == 1 ? tags[0] : string.Join(',', tags.Order(StringComparer.Ordinal)))));
        }

        if (!isFound)
        {
            _notFound.Increment(service);
        }
    }

    private static string Cut(string label)
    {
        if (label.Length <= LabelLengthMax)
        {
            return label;
        }

        return label[..(char.IsLowSurrogate(label[LabelLengthMax]) ? LabelLengthMax - 1 : LabelLengthMax)];
    }
}
