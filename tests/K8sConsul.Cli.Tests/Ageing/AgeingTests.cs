using System.Globalization;

namespace K8sConsul.Cli.Tests.Ageing;

/// <summary>Whole programs on a manual clock. A step waits only briefly for responses on sockets, so the tests run alone.</summary>
[FullTier(Part.Faults)]
[CollectionDefinition(nameof(AgeingTests), DisableParallelization = true)]
[Collection(nameof(AgeingTests))]
public sealed class AgeingTests(ITestOutputHelper output)
{
    private const int DefaultCount = 100_000;
    private const int Samples = 20;

    /// <summary>Growth is measured from this sample and the next two.</summary>
    private const int FirstBaseSample = (Samples / 2) - 3;

    /// <summary>In the second half of a run. That is about 20 bytes for each wake or name, and the smallest object has 24.</summary>
    /// <remarks>Samples of a level heap differ by half as much.</remarks>
    private const long GrowthBytesMax = 1024 * 1024;

    /// <summary>The wakes of each loop, and the number of names. The test of names needs about 80,000.</summary>
    private static readonly int _count =
        Environment.GetEnvironmentVariable("K8SCONSUL_AGEING_COUNT") is { } text
            ? int.Parse(text, CultureInfo.InvariantCulture)
            : DefaultCount;

    /// <summary>After four seconds without a heartbeat, the client agent gives up its stream and subscribes to all views again.</summary>
    private static readonly TimeSpan _nameStep = TimeSpan.FromSeconds(1.5);

    [Fact]
    public Task The_heap_stops_growing_while_each_loop_wakes_again_and_again() => OwnProcess.RunAsync(async process =>
    {
        AgeingClock clock = await AgeingClock.CreateAsync(process);
        await using var datacenter = new AgeingDatacenter(clock);
        await datacenter.StartAsync();
        await datacenter.UntilServingAsync();

        long growth = await MeasureGrowthAsync(process, _ => clock.WakeAllAsync(_count / Samples));

        await datacenter.UntilServingAsync();
        Assert.InRange(growth, long.MinValue, GrowthBytesMax);
    });

    [Fact]
    public Task The_heap_stops_growing_under_ever_new_names() => OwnProcess.RunAsync(async process =>
    {
        AgeingClock clock = await AgeingClock.CreateAsync(process);
        await using var datacenter = new AgeingDatacenter(clock);
        await datacenter.StartAsync();
        await datacenter.UntilServingAsync();
        var names = new ShortLivedNames(datacenter);

        long growth = await MeasureGrowthAsync(process, async sample =>
        {
            for (int made = 0; made < _count / Samples; made += ShortLivedNames.PerBatch)
            {
                await clock.RunUntilAsync(names.RunBatchAsync());
                await clock.AdvanceAsync(_nameStep, times: 2 * ShortLivedNames.RoundsPerBatch);
            }

            if (sample == FirstBaseSample)
            {
                await clock.RunUntilAsync(names.AssertStoresAreFullAsync());
            }
        });

        Assert.InRange(growth, long.MinValue, GrowthBytesMax);
    });

    /// <summary>The loop waits as <c>SessionTimers</c> did in release 2.2.</summary>
    [Fact]
    public Task A_loop_that_abandons_its_waits_is_found() => OwnProcess.RunAsync(async process =>
    {
        AgeingClock clock = await AgeingClock.CreateAsync(process);
        using var stop = new CancellationTokenSource();
        var changed = new TaskCompletionSource();
        var restored = new TaskCompletionSource();
        Task loop = Task.Run(async () =>
        {
            while (!stop.IsCancellationRequested)
            {
                Task waiting = Task.WhenAny(changed.Task, restored.Task).WaitAsync(TimeSpan.FromDays(1), clock, stop.Token);
                await waiting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        });

        long growth = await MeasureGrowthAsync(process, _ => clock.WakeAllAsync(DefaultCount / Samples));

        await stop.EndAsync(loop);
        Assert.InRange(growth, GrowthBytesMax + 1, long.MaxValue);
    });

    /// <returns>By how much the live heap has grown in the second half. The least of three samples leaves out work in progress.</returns>
    private async Task<long> MeasureGrowthAsync(OwnProcess process, Func<int, Task> runSlice)
    {
        long[] sizes = new long[Samples];
        for (int i = 0; i < Samples; i++)
        {
            await runSlice(i);
            sizes[i] = process.MeasureLiveBytes();
            output.WriteLine($"live heap at {100 * (i + 1) / Samples} %: {sizes[i] / 1024} KiB");
        }

        return sizes[^3..].Min() - sizes[FirstBaseSample..(Samples / 2)].Min();
    }
}
