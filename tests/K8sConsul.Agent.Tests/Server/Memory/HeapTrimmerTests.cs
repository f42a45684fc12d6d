using K8sConsul.Api.Memory;

namespace K8sConsul.Server.Tests.Memory;

/// <summary>Counts the allocations and collections of the process, so no other test may run meanwhile.</summary>
[Collection(nameof(StateFootprintTests))]
public sealed class HeapTrimmerTests
{
    [Fact]
    public async Task Without_load_a_little_garbage_is_collected()
    {
        var time = new ManualTime();
        using var stop = new CancellationTokenSource();
        Task trimming = HeapTrimmer.RunAsync(time, stop.Token);
        for (int i = 0; i < 2048; i++)
        {
            GC.KeepAlive(new byte[1024]);
        }

        int collections = GC.CollectionCount(0);
        time.Advance(time.NextDue!.Value);
        await Eventually.TrueAsync(() => time.Armed == 1, "the trimmer waits again");

        Assert.True(GC.CollectionCount(0) > collections);
        await stop.EndAsync(trimming);
    }
}
