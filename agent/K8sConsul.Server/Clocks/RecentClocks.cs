namespace K8sConsul.Server.Clocks;

/// <summary>The clocks of the other voters, from a reading that many callers share and the monotonic time since. Thread-safe.</summary>
/// <param name="readOthers">As for <see cref="ClockGuard"/>.</param>
internal sealed class RecentClocks(Func<CancellationToken, Task<IReadOnlyList<DateTimeOffset>?>> readOthers, TimeProvider time)
{
    public static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(10);

    /// <summary>A reading takes a second while a voter is silent. So the next one begins early, and frequent callers never wait.</summary>
    public static readonly TimeSpan RenewalAge = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private Reading? _last;
    private Task<Reading?>? _next;

    /// <returns>Null if no quorum responds. A time may be ahead by the duration of the reading, but it is not behind.</returns>
    public async ValueTask<IReadOnlyList<DateTimeOffset>?> ReadAsync(CancellationToken cancellationToken)
    {
        if (await ChooseReading().WaitAsync(cancellationToken).ConfigureAwait(false) is not { } reading)
        {
            return null;
        }

        TimeSpan age = time.GetElapsedTime(reading.Started);
        return [.. reading.Clocks.Select(clock => clock < DateTimeOffset.MaxValue - age ? clock + age : clock)];
    }

    private Task<Reading?> ChooseReading()
    {
        lock (_gate)
        {
            if (_next is null || (_next.IsCompleted && !HasReadingWithin(RenewalAge)))
            {
                _next = FetchAsync();
            }

            return HasReadingWithin(AgeMax) ? Task.FromResult(_last) : _next;
        }
    }

    private bool HasReadingWithin(TimeSpan age) => _last is not null && time.GetElapsedTime(_last.Started) < age;

    private async Task<Reading?> FetchAsync()
    {
        // No single caller may cancel what the others wait for. The calls have a deadline of their own.
        long started = time.GetTimestamp();
        if (await readOthers(CancellationToken.None).ConfigureAwait(false) is not { } clocks)
        {
            return null;
        }

        lock (_gate)
        {
            _last = new Reading(clocks, started);
            return _last;
        }
    }

    private sealed record Reading(IReadOnlyList<DateTimeOffset> Clocks, long Started);
}
