using System.Text;
using Grpc.Core;
using K8sConsul.Api.Memory;
using K8sConsul.Clustering.Replicas;
using K8sConsul.Metrics;
using K8sConsul.Raft;
using K8sConsul.Server.Replicas;
using K8sConsul.Server.Reports;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State;
using K8sConsul.State.Snapshots;

namespace K8sConsul.Server.Tests.Replicas;

/// <summary>Three servers compare their states over their RPC ports.</summary>
public sealed class ReplicaComparisonTests : IAsyncDisposable
{
    private readonly ManualTime _time = new();
    private readonly CollectingLogger<ReplicaMonitor> _log = new();
    private readonly CollectingLogger<HashCollector> _collectorLog = new();
    private readonly FakeCalls _calls = new();
    private List<TestServer> _servers = [];
    private TestServer _leader = null!;
    private ReplicaMonitor _monitor = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        foreach (TestServer server in _servers)
        {
            await server.DisposeAsync();
        }
    }

    [Fact]
    public async Task Servers_agree_while_writes_are_applied_in_batches()
    {
        await StartAsync();
        using var stop = new CancellationTokenSource();
        Task writing = Task.WhenAll(Enumerable.Range(0, 16).Select(WriteAsync));
        for (int i = 0; i < 20; i++)
        {
            Assert.Equal("3 compared", await CompareAsync());
        }

        await stop.EndAsync(writing);

        async Task WriteAsync(int writer)
        {
            for (int i = 0; !stop.IsCancellationRequested; i++)
            {
                await _leader.Raft.ApplyAsync(TestPeer.Put($"{writer}/{i % 50}", $"{i}"));
            }
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_odd_server_is_named_until_its_data_is_right_again(bool isLeader)
    {
        await StartAsync();
        TestServer odd = _servers.First(server => server.Raft.View.IsLeader == isLeader);
        await CorruptAsync(odd);

        Assert.Equal($"3 compared; replica-differs {odd.Id} kvs", await CompareAsync());
        Assert.Contains(_log.Lines, line => line.Contains($"server={odd.Id} tables=\"kvs\"", StringComparison.Ordinal));

        await _leader.Raft.ApplyAsync(TestPeer.Put("key", "new"));
        Assert.Equal("3 compared", await CompareAsync());
    }

    [Fact]
    public async Task Servers_agree_after_a_restore_of_a_state_with_higher_indexes()
    {
        await StartAsync();
        var other = new StateStore();
        other.Apply(5000, TestPeer.Put("restored"));
        other.Publish();
        using var snapshot = new MemoryStream(Write(other.Current));
        Assert.Null((await _leader.Raft.RestoreAsync(snapshot, Token)).Refused);
        await _leader.Raft.ApplyAsync(TestPeer.Put("later"));

        Assert.Equal("3 compared", await CompareAsync());
    }

    [Theory]
    [InlineData("it runs an older release")]
    [InlineData("it runs another release")]
    [InlineData("it is near its memory limit")]
    [InlineData("the server at its address is stranger")]
    public async Task A_server_that_cannot_be_compared_raises_no_alarm(string reason)
    {
        using MetricsRegistry metrics = MetricsRegistry.Unread();
        var full = new FakeHeap(100_000_000);
        full.Set(liveBytes: 70_000_000);
        await StartAsync(server => server.Id.Value != "s3" ? HasherOf(server) : reason switch
        {
            "it runs an older release" => null,
            "it runs another release" => new ReplicaHasher(server.Raft, server.Id, server.Memory.Data, _time, metrics) { Release = "9" },
            "it is near its memory limit" => new ReplicaHasher(server.Raft, server.Id, new MemoryBudget(full, _time).Data, _time, metrics),
            _ => new ReplicaHasher(server.Raft, new ServerId("stranger"), server.Memory.Data, _time, metrics),
        });
        await CorruptAsync(_servers[2]);

        Assert.Equal("2 compared", await CompareAsync());
        Assert.Contains($"id=s3 reason=\"{reason}\"", Assert.Single(_collectorLog.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Two_servers_that_differ_are_both_named_without_a_third()
    {
        await StartAsync(static server => server.Id.Value == "s3" ? null : HasherOf(server));
        await CorruptAsync(_servers[0]);

        Assert.Equal("2 compared; replicas-disagree s1 kvs; replicas-disagree s2 kvs", await CompareAsync());
    }

    [Fact]
    public async Task A_server_waits_for_one_barrier_at_a_time_and_not_for_ever()
    {
        await using TestServer server = await TestServer.AloneAsync("dc1");
        var hasher = new ReplicaHasher(server.Raft, server.Id, server.Memory.Data, _time, MetricsRegistry.Unread());
        var request = new HashRequest { ServerId = server.Id.Value, Release = hasher.Release, AfterIndex = server.Raft.AppliedIndex };
        using var leader = new CancellationTokenSource();
        Task first = hasher.HashAsync(request, static () => Task.CompletedTask, leader.Token);

        await Assert.ThrowsAsync<RpcException>(() => hasher.HashAsync(request, static () => Task.CompletedTask, Token));
        await leader.EndAsync(first);
        ReplicaHash hash = await hasher.HashAsync(request, () => server.Raft.BarrierAsync().AsTask(), Token).InTimeAsync();

        Assert.Equal(request.AfterIndex + 1, hash.Barrier.Index.Value);
        await Assert.ThrowsAsync<TimeoutException>(() => server.Raft.StateAtBarrierAsync(0, TimeSpan.Zero, Token));
    }

    [Fact]
    public async Task The_leader_compares_again_and_again_and_forgets_the_results_with_its_term()
    {
        await StartAsync();
        using var term = new CancellationTokenSource();
        Task running = _monitor.RunAsync(term.Token);
        _time.Advance(ReplicaMonitor.FirstDelay);
        await Eventually.TrueAsync(() => _time.NextDue == ReplicaMonitor.Interval, "the first comparison has ended");
        Assert.Equal("3 compared", Describe());

        await CorruptAsync(_servers[1]);
        _time.Advance(ReplicaMonitor.Interval);
        await Eventually.TrueAsync(() => Describe() == "3 compared; replica-differs s2 kvs", "the second comparison finds the difference");

        await term.EndAsync(running);
        Assert.Equal("0 compared", Describe());
    }

    [Fact]
    public async Task The_leader_compares_again_soon_if_a_server_did_not_get_its_result()
    {
        await StartAsync();
        _calls.Accepts = false;
        using var term = new CancellationTokenSource();
        Task running = _monitor.RunAsync(term.Token);
        _time.Advance(ReplicaMonitor.FirstDelay);

        await Eventually.TrueAsync(
            () => Describe() == "3 compared" && _time.NextDue == ReplicaMonitor.FirstDelay, "the next comparison is due in a minute");
        await term.EndAsync(running);
    }

    private static ReplicaHasher HasherOf(TestServer server) =>
        new(server.Raft, server.Id, server.Memory.Data, server.Time, MetricsRegistry.Unread());

    private static byte[] Write(StateSnapshot state) => [.. SnapshotWriter.Write(state).SelectMany(static piece => piece.ToArray())];

    /// <param name="hasherOf">If given, the leader is called through its port too, so that it does not matter which server leads.</param>
    private async Task StartAsync(Func<TestServer, ReplicaHasher?>? hasherOf = null)
    {
        _servers = await TestServer.ClusterAsync(hasherOf: hasherOf ?? HasherOf);
        _leader = await TestServer.LeaderAsync(_servers);
        await _leader.Raft.ApplyAsync(TestPeer.Put("key", "good value"));

        // The collector's clock stands still, so that it waits for a server that a busy machine delays.
        var collector = new HashCollector(
            _leader.Raft,
            hasherOf is null ? _leader.Id : ServerId.None,
            HasherOf(_leader),
            _leader.Pool,
            id => _servers.Find(server => server.Id == id)?.Address,
            new ManualTime(),
            _collectorLog);
        _monitor = new ReplicaMonitor(_leader.Raft, collector, _calls, static id => id.ToString(), _time, _log, MetricsRegistry.Unread());
    }

    /// <summary>Changes one value in the state of an idle server, as damaged memory would.</summary>
    private async Task CorruptAsync(TestServer server)
    {
        await Eventually.TrueAsync(() => server.Raft.AppliedIndex == _leader.Raft.AppliedIndex, "the server has applied the whole log");
        string snapshot = Encoding.Latin1.GetString(Write(server.Store.Current));
        var reader = new SnapshotReader();
        reader.Feed(Encoding.Latin1.GetBytes(snapshot.Replace("good value", "gold value", StringComparison.Ordinal)));
        server.Store.Replace(reader.Finish(), server.Raft.AppliedIndex);
    }

    private async Task<string> CompareAsync()
    {
        await _monitor.CompareAsync(Token).InTimeAsync();
        return Describe();
    }

    private string Describe()
    {
        FeatureReport report = _monitor.Report();
        return $"{report.Count} compared" + string.Concat(report.Findings.Select(static it => $"; {it.Kind} {it.Subject} {it.Detail}"));
    }

    /// <summary>Quarantines no server. <see cref="QuarantineTests"/> has the effects of a difference.</summary>
    private sealed class FakeCalls : IQuarantineCalls
    {
        public bool Accepts { get; set; } = true;

        public Task<IReadOnlyList<PeerStanding>> AskAsync(CancellationToken cancellationToken) =>
            Task.FromResult<IReadOnlyList<PeerStanding>>([]);

        public Task<bool> TellAsync(ReplicaJudgement judgement) => Task.FromResult(Accepts);
    }
}
