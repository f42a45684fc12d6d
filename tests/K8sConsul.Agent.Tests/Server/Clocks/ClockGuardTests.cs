using K8sConsul.Api;
using K8sConsul.Server.Acl;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Clocks;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;
using K8sConsul.Server.Tests.Certificates;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State.Acl;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Clocks;

/// <summary>Nothing is deleted on a clock that other servers, or the monotonic clock, contradict.</summary>
public sealed class ClockGuardTests
{
    private readonly ManualTime _real = new();
    private readonly ShiftedTime _own;
    private readonly CollectingLogger<ClockGuard> _logger = new();

    public ClockGuardTests() => _own = new ShiftedTime(_real);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>All numbers are hours ahead of the true time.</summary>
    [Theory]
    [InlineData(0, 0, new[] { 0, 0 }, 0, null)]
    [InlineData(0, 2, new[] { 0, 0 }, 0, "ahead of other servers")]
    [InlineData(2, 2, new[] { 0, 0 }, 0, "ahead of other servers")]
    [InlineData(2, 2, new[] { 0 }, 0, "ahead of other servers")]
    [InlineData(2, 2, new[] { 2, 0, 0, 0 }, 0, "ahead of other servers")]
    [InlineData(0, 0, new[] { 0, -9 }, 0, null)]
    [InlineData(0, 0, new[] { 9, 9 }, 0, null)]
    [InlineData(-2, 0, new[] { 0, 0 }, 0, null)]
    [InlineData(0, -2, new[] { 0, 0 }, -2, null)]
    [InlineData(0, 2, new int[0], 0, "has jumped")]
    [InlineData(0, -2, new int[0], -2, null)]
    public async Task The_confirmed_time_is_one_that_the_leader_and_most_voters_have_reached(
        int ownAtStart, int own, int[] others, int expected, string? warning)
    {
        _own.Shift = TimeSpan.FromHours(ownAtStart);
        ClockGuard guard = TestClocks.Guard(
            _own, [.. others.Select(hours => new ShiftedTime(_real) { Shift = TimeSpan.FromHours(hours) })], _logger);
        _own.Shift = TimeSpan.FromHours(own);

        Assert.Equal(_real.GetUtcNow().AddHours(expected), await guard.ConfirmedTimeAsync(Token));
        Assert.Equal(_real.GetUtcNow().AddHours(expected), await guard.ConfirmedTimeAsync(Token));

        Assert.Equal(warning is null ? 0 : 1, _logger.Lines.Count);
        Assert.All(_logger.Lines, line => Assert.Matches(warning + ".*ahead=2h0m0s", line));
    }

    [Fact]
    public async Task A_sole_server_accepts_a_jump_that_lasts_a_day_but_not_a_further_one()
    {
        ClockGuard guard = TestClocks.Guard(_own, others: []);
        _own.Shift = TimeSpan.FromHours(2);
        for (int hour = 0; hour < 24; hour++)
        {
            Assert.Equal(_real.GetUtcNow(), await guard.ConfirmedTimeAsync(Token));
            _real.Advance(TimeSpan.FromHours(1));
        }

        Assert.Equal(_own.GetUtcNow(), await guard.ConfirmedTimeAsync(Token));
        _own.Shift = TimeSpan.FromHours(5);
        Assert.Equal(_real.GetUtcNow().AddHours(2), await guard.ConfirmedTimeAsync(Token));
    }

    [Fact]
    public async Task The_same_jump_on_two_days_does_not_count_as_one_that_lasted()
    {
        ClockGuard guard = TestClocks.Guard(_own, others: []);
        _own.Shift = TimeSpan.FromHours(2);
        await guard.ConfirmedTimeAsync(Token);
        _real.Advance(TimeSpan.FromDays(2));
        Assert.Equal(_real.GetUtcNow(), await guard.ConfirmedTimeAsync(Token));
    }

    [Fact]
    public async Task Nothing_is_due_while_no_quorum_responds()
    {
        var guard = new ClockGuard(static _ => Task.FromResult<IReadOnlyList<DateTimeOffset>?>(null), _own, _logger);
        Assert.False(await guard.IsDueAsync(static now => now > DateTimeOffset.UnixEpoch, Token));
        Assert.Equal(503, (await Assert.ThrowsAsync<ApiRefusedException>(async () => await guard.StartOfTtlAsync(Token))).Status);
    }

    /// <summary>All numbers are hours ahead of the true time.</summary>
    [Theory]
    [InlineData(-2, new[] { 0, 0 }, 0)]
    [InlineData(2, new[] { 0, 0 }, 0)]
    [InlineData(0, new[] { -2, 2 }, 0)]
    [InlineData(-2, new[] { 0 }, 0)]
    [InlineData(0, new[] { -2 }, 0)]
    [InlineData(0, new[] { 2 }, 2)]
    public async Task One_wrong_clock_does_not_shorten_a_ttl(int own, int[] others, int expected)
    {
        ClockGuard guard = TestClocks.Guard(
            _own, [.. others.Select(hours => new ShiftedTime(_real) { Shift = TimeSpan.FromHours(hours) })]);
        await guard.StartOfTtlAsync(Token);

        _own.Shift = TimeSpan.FromHours(own);
        _real.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(_real.GetUtcNow().AddHours(expected), await guard.StartOfTtlAsync(Token));
    }

    [Fact]
    public async Task A_ttl_that_began_while_a_sole_clock_was_behind_survives_the_correction()
    {
        ClockGuard guard = TestClocks.Guard(_own, others: []);
        _own.Shift = TimeSpan.FromHours(-2);
        DateTimeOffset deadline = (await guard.StartOfTtlAsync(Token)).AddMinutes(1);
        _own.Shift = TimeSpan.Zero;

        Assert.False(await guard.IsDueAsync(now => now >= deadline, Token));
        _real.Advance(TimeSpan.FromMinutes(1));
        Assert.True(await guard.IsDueAsync(now => now >= deadline, Token));
    }

    [Fact]
    public async Task Writes_with_a_ttl_share_a_reading_and_wait_only_if_it_is_too_old()
    {
        List<TaskCompletionSource<IReadOnlyList<DateTimeOffset>?>> readings = [];
        var clocks = new RecentClocks(
            _ =>
            {
                readings.Add(new(TaskCreationOptions.RunContinuationsAsynchronously));
                return readings[^1].Task;
            },
            _own);
        Task[] first = [clocks.ReadAsync(Token).AsTask(), clocks.ReadAsync(Token).AsTask()];
        Assert.Single(readings).SetResult([_real.GetUtcNow()]);
        await Task.WhenAll(first);

        _real.Advance(RecentClocks.RenewalAge);
        Assert.Equal(_real.GetUtcNow(), Assert.Single((await clocks.ReadAsync(Token))!));
        _real.Advance(RecentClocks.AgeMax);
        Task<IReadOnlyList<DateTimeOffset>?> late = clocks.ReadAsync(Token).AsTask();

        Assert.Equal((2, false), (readings.Count, late.IsCompleted));
        readings[1].SetResult(null);
        Assert.Null(await late);
    }

    [Fact]
    public void A_server_without_a_clock_in_its_reply_counts_only_for_the_quorum()
    {
        Assert.Null(ClockFetcher.TimesOf([null, null], quorumSize: 2));
        Assert.Empty(ClockFetcher.TimesOf([new StatsReply(), null], quorumSize: 2)!);
        Assert.Equal(
            DateTimeOffset.UnixEpoch,
            Assert.Single(ClockFetcher.TimesOf([new StatsReply(), new StatsReply { UnixMs = long.MinValue }], quorumSize: 2)!));
    }

    [Fact]
    public async Task Servers_report_their_clocks()
    {
        List<TestServer> servers = await TestServer.ClusterAsync();
        try
        {
            TestServer leader = await TestServer.LeaderAsync(servers);
            var fetcher = new ClockFetcher(leader.Raft, leader.Id, leader.Pool, static (id, view) => view.Configuration.Find(id)?.Address);
            List<TestServer> followers = servers.FindAll(server => server != leader);
            followers[0].Time.Advance(TimeSpan.FromMilliseconds(1));
            followers[1].Time.Advance(TimeSpan.FromHours(1));

            Assert.Equal(followers.Select(static server => server.Time.GetUtcNow()), await fetcher.FetchAsync(Token).InTimeAsync());
        }
        finally
        {
            foreach (TestServer server in servers)
            {
                await server.DisposeAsync();
            }
        }
    }

    [Fact]
    public async Task A_leader_whose_clock_jumps_deletes_only_the_tokens_that_have_expired()
    {
        var log = new StoreLog();
        log.Apply(new AclSetCommand(new TokenRecord { AccessorId = "old", SecretId = "old", ExpirationTime = _real.GetUtcNow() }));
        log.Apply(new AclSetCommand(
            new TokenRecord { AccessorId = "valid", SecretId = "valid", ExpirationTime = _real.GetUtcNow().AddHours(1) }));
        ClockGuard guard = TestClocks.Guard(_own, [_real, _real]);
        var reconciler = new AclReconciler(
            new AclOptions { IsEnabled = true }, log.Store, log, _own, guard, NullLogger<AclReconciler>.Instance);
        using var stop = new CancellationTokenSource();
        Task running = reconciler.RunAsync(stop.Token);
        await Eventually.TrueAsync(() => _real.Armed == 1, "the reconciler waits");

        _own.Shift = TimeSpan.FromHours(2);
        _real.Advance(TimeSpan.FromSeconds(1));

        await Eventually.TrueAsync(() => log.Store.Current.AclTokenBySecret("old") is null, "the expired token is deleted");
        await stop.EndAsync(running);
        Assert.NotNull(log.Store.Current.AclTokenBySecret("valid"));
    }

    /// <summary>The three jumps would remove the old root, replace the intermediate, and replace the active root.</summary>
    [Theory]
    [InlineData(7)]
    [InlineData(200)]
    [InlineData(3600)]
    public async Task A_leader_whose_clock_jumps_keeps_the_roots_and_keys_of_the_CA(int days)
    {
        using var primary = new CaDatacenter(_own, followers: _real);
        using var secondary = new CaDatacenter(_own, primary, followers: _real);
        await primary.LeafAsync();
        await primary.ConfigureAsync("""{"PrivateKeyBits":384}""");
        await secondary.LeafAsync();
        await secondary.ReconcileAsync();
        var before = (primary.State.Index, secondary.State.Key!.Key);

        _own.Shift = TimeSpan.FromDays(days);
        await primary.ReconcileAsync();
        await secondary.ReconcileAsync();

        Assert.Equal(before, (primary.State.Index, secondary.State.Key!.Key));
        Assert.Equal((2, 2), (primary.State.Roots.Count, secondary.State.Records.Roots.Count));
    }
}
