using K8sConsul.Cli.Memory;

namespace K8sConsul.Cli.Tests.Memory;

public sealed class MemoryLimitWatchTests : IDisposable
{
    private const long MiB = 1024 * 1024;

    private readonly ManualTime _time = new();
    private readonly FakeRuntime _runtime = new();
    private readonly CollectingLogger<MemoryLimitWatch> _log = new();
    private readonly MemoryLimitWatch _watch;
    private int _expectedFailures;

    public MemoryLimitWatchTests() => _watch = new MemoryLimitWatch(_runtime, _log, _time);

    /// <summary>The watch catches the failed assertions of the runtime, so they show only in its log.</summary>
    public void Dispose()
    {
        _watch.Dispose();
        Assert.Equal(_expectedFailures, _log.Lines.Count(static line => line.Contains("could not be applied", StringComparison.Ordinal)));
    }

    [Fact]
    public void An_unchanged_limit_leaves_the_runtime_alone()
    {
        _time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(0, _runtime.Changes);
        Assert.Empty(_log.Lines);
    }

    [Theory]
    [InlineData(128, 96)]
    [InlineData(2048, 1536)]
    [InlineData(16, 20)]
    public void The_budget_and_the_hard_limit_follow_a_new_limit(long limitMiB, long heapMiB)
    {
        Change(limitMiB * MiB);

        Assert.Equal((heapMiB * MiB, heapMiB * MiB, 0), (_runtime.BudgetBytes, _runtime.HardLimitBytes, _runtime.Collections));
        Assert.EndsWith($"has changed: limit={limitMiB} MiB heap={heapMiB} MiB", Assert.Single(_log.Lines), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(4096 * MiB)]
    [InlineData(null)]
    public void A_limit_beyond_the_reserved_addresses_is_used_in_part(long? limitBytes)
    {
        Change(limitBytes);

        Assert.Equal((1920 * MiB, 1920 * MiB), (_runtime.BudgetBytes, _runtime.HardLimitBytes));
        Assert.Contains("a restart is needed", _log.Lines.Last(), StringComparison.Ordinal);
    }

    [Fact]
    public void Garbage_is_collected_if_the_runtime_refuses_the_limit()
    {
        _runtime.CommittedBytes = 500 * MiB;

        Change(128 * MiB);

        Assert.Equal((96 * MiB, 1), (_runtime.HardLimitBytes, _runtime.Collections));
    }

    [Fact]
    public void Below_the_live_objects_the_budget_follows_at_once_and_the_hard_limit_when_they_shrink()
    {
        _runtime.SurvivedBytes = _runtime.CommittedBytes = 144 * MiB;

        Change(128 * MiB);
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal((96 * MiB, 200 * MiB, 1), (_runtime.BudgetBytes, _runtime.HardLimitBytes, _runtime.Collections));
        Assert.Contains("more memory is in use", _log.Lines.Last(), StringComparison.Ordinal);

        _runtime.SurvivedBytes = 30 * MiB;
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal((96 * MiB, 2), (_runtime.HardLimitBytes, _runtime.Collections));
        Assert.Equal(3, _log.Lines.Count);
    }

    [Fact]
    public void A_limit_that_is_raised_again_is_not_lowered_later()
    {
        _runtime.SurvivedBytes = _runtime.CommittedBytes = 144 * MiB;
        Change(128 * MiB);

        Change(512 * MiB);
        _runtime.SurvivedBytes = _runtime.CommittedBytes = MiB;
        _time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal((384 * MiB, 384 * MiB), (_runtime.BudgetBytes, _runtime.HardLimitBytes));
    }

    [Fact]
    public void An_unreadable_limit_is_reported_once_and_changes_nothing()
    {
        _runtime.IsUnreadable = true;
        Change(128 * MiB);
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal(0, _runtime.Changes);
        Assert.Contains("cannot be read", Assert.Single(_log.Lines), StringComparison.Ordinal);

        _runtime.IsUnreadable = false;
        _time.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(96 * MiB, _runtime.BudgetBytes);
    }

    [Fact]
    public void Collections_that_do_not_help_become_rare()
    {
        _runtime.PinnedBytes = _runtime.CommittedBytes = 200 * MiB;

        Change(128 * MiB);
        _time.Advance(TimeSpan.FromHours(1));

        // One at the change, and one after 0.5, 1.5, 3.5, 7.5, 15.5 and 31.5 minutes.
        Assert.Equal(7, _runtime.Collections);
    }

    [Fact]
    public void An_unexpected_failure_is_reported_once_and_the_limit_is_applied_later()
    {
        _expectedFailures = 1;
        _runtime.IsBroken = true;
        Change(128 * MiB);
        _time.Advance(TimeSpan.FromMinutes(1));
        Assert.Contains("could not be applied", Assert.Single(_log.Lines), StringComparison.Ordinal);

        _runtime.IsBroken = false;
        _time.Advance(TimeSpan.FromSeconds(5));
        Assert.Equal(96 * MiB, _runtime.HardLimitBytes);
    }

    [Theory]
    [InlineData(128 * MiB, 96)]
    [InlineData(2048 * MiB, 768)]
    [InlineData(null, 768)]
    public void The_first_read_is_applied_if_it_is_lower_than_what_the_runtime_found(long? limitBytes, long heapMiB)
    {
        var runtime = new FakeRuntime { LimitBytes = limitBytes };

        using var watch = new MemoryLimitWatch(runtime, _log, _time);

        Assert.Equal((heapMiB * MiB, heapMiB * MiB), (runtime.BudgetBytes, runtime.HardLimitBytes));
    }

    private void Change(long? limitBytes)
    {
        _runtime.LimitBytes = limitBytes;
        _time.Advance(TimeSpan.FromSeconds(5));
    }

    /// <summary>A process that has started with a limit of 1 GiB, on a machine with 8 GiB.</summary>
    private sealed class FakeRuntime : IRuntimeLimits
    {
        public long? LimitBytes { get; set; } = 1024 * MiB;

        public bool IsUnreadable { get; set; }

        public bool IsBroken { get; set; }

        public long PinnedBytes { get; set; }

        public long HardLimitBytes { get; private set; } = 768 * MiB;

        public long BudgetBytes { get; private set; } = 768 * MiB;

        public long HeapBytesMax => 1920 * MiB;

        public long SurvivedBytes { get; set; } = 10 * MiB;

        public long CommittedBytes { get; set; } = 15 * MiB;

        public int Collections { get; private set; }

        public int Changes { get; private set; }

        public long AvailableBytes(long? limitBytes) => IsBroken ? throw new InvalidOperationException("broken") : limitBytes ?? 8192 * MiB;

        public long? ReadLimit() => IsUnreadable ? throw new IOException("too many open files") : LimitBytes;

        public bool TrySetHardLimit(long bytes)
        {
            Changes++;
            if (bytes < CommittedBytes)
            {
                return false;
            }

            Assert.True(BudgetBytes <= bytes);
            HardLimitBytes = bytes;
            return true;
        }

        public void Collect()
        {
            Collections++;
            CommittedBytes = Math.Max(SurvivedBytes, PinnedBytes);
        }

        public void SetBudget(long heapBytes, long limitBytes)
        {
            Changes++;
            Assert.True(heapBytes <= HardLimitBytes);
            BudgetBytes = heapBytes;
        }
    }
}
