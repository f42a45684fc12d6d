using System.Threading.Channels;

namespace K8sConsul.Outside.Tests;

public sealed class CachedDocumentTests
{
    private static readonly DocumentSchedule _schedule = new();

    private readonly ManualTime _time = new();

    /// <summary>The results of the next fetches, with null for a failure. A fetch hangs until there is one.</summary>
    private readonly Channel<string?> _results = Channel.CreateUnbounded<string?>();
    private readonly CachedDocument<string> _document;
    private int _failures;

    public CachedDocumentTests() => _document = new CachedDocument<string>(FetchAsync, _schedule, _time, _ => _failures++);

    [Fact]
    public async Task A_caller_that_gives_up_does_not_end_the_shared_fetch()
    {
        using var leaving = new CancellationTokenSource();
        Task<string> first = _document.GetAsync(leaving.Token);
        Task<string> second = GetAsync();
        await leaving.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);

        Queue("one");

        Assert.Equal("one", await second);
    }

    [Fact]
    public async Task A_hanging_service_delays_callers_with_a_copy_only_at_first()
    {
        Queue("one");
        await GetAsync();
        _time.Advance(_schedule.FreshFor);

        Task<string> waiting = GetAsync();
        Assert.False(waiting.IsCompleted);
        _time.Advance(_schedule.WaitMax);

        Assert.Equal("one", await waiting);
        Assert.Equal("one", await GetAsync());
        Queue("two");
        Assert.Equal("two", await _document.RefreshAsync("one", default).InTimeAsync());
    }

    [Fact]
    public async Task A_failure_is_reported_once_and_is_followed_by_a_pause()
    {
        Queue(null, "one", null);
        await Assert.ThrowsAsync<OutsideException>(GetAsync);
        await Assert.ThrowsAsync<OutsideException>(GetAsync);
        _time.Advance(_schedule.PauseWithoutCopy);
        Assert.Equal("one", await GetAsync());

        _time.Advance(_schedule.FreshFor);
        Assert.Equal("one", await GetAsync());
        _time.Advance(_schedule.PauseWithCopy / 2);
        Assert.Equal("one", await GetAsync());
        _time.Advance(_schedule.PauseWithCopy / 2);
        Assert.Equal("one", await GetAsync());
        Queue("two");
        await Eventually.TrueAsync("the next fetch ends", async () => await GetAsync() == "two");
        Assert.Equal(2, _failures);
    }

    [Fact]
    public async Task A_fetch_whose_outcome_is_recorded_is_not_joined_as_a_running_one()
    {
        var second = new TaskCompletionSource<Task<string>>();
        CachedDocument<string>? document = null;
        document = new CachedDocument<string>(FetchAsync, _schedule, _time, AskAgainAfterThePause);
        Queue(null, "one");

        await Assert.ThrowsAsync<OutsideException>(() => document.GetAsync(default).InTimeAsync());

        Assert.Equal("one", await second.Task.Unwrap().InTimeAsync());

        // The task of the failed fetch has not completed yet.
        void AskAgainAfterThePause(Exception failure)
        {
            _time.Advance(_schedule.PauseWithoutCopy);
            second.SetResult(document!.GetAsync(default));
        }
    }

    [Theory]
    [InlineData(10, false)]
    [InlineData(59, false)]
    [InlineData(60, true)]
    public async Task Only_a_recent_failure_lets_a_caller_skip_the_wait(int secondsLater, bool waits)
    {
        Queue("one", null);
        await GetAsync();
        _time.Advance(_schedule.FreshFor);
        await GetAsync();
        _time.Advance(TimeSpan.FromSeconds(secondsLater));

        Task<string> next = _document.GetAsync(default);

        Assert.Equal(waits, !next.IsCompleted);
        Queue("two");
        Assert.Equal(waits ? "two" : "one", await next.InTimeAsync());
    }

    [Fact]
    public async Task Forced_fetches_have_a_bounded_rate()
    {
        Queue("one", "two", "three", "four");
        await GetAsync();

        Assert.Equal("two", await _document.RefreshAsync("one", default));
        Assert.Equal("two", await _document.RefreshAsync("one", default));
        Assert.Equal("three", await _document.RefreshAsync("two", default));
        Assert.Null(await _document.RefreshAsync("three", default));
        _time.Advance(_schedule.RefreshInterval);
        Assert.Equal("four", await _document.RefreshAsync("three", default));
    }

    private Task<string> GetAsync() => _document.GetAsync(default).InTimeAsync();

    private async Task<string> FetchAsync() => await _results.Reader.ReadAsync() ?? throw new OutsideException("down");

    private void Queue(params string?[] results)
    {
        foreach (string? result in results)
        {
            Assert.True(_results.Writer.TryWrite(result));
        }
    }
}
