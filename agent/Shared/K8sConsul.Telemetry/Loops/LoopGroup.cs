using K8sConsul.Timing;

namespace K8sConsul.Loops;

/// <summary>The loops of one component, which stop together. It is thread-safe.</summary>
public sealed class LoopGroup(LoopOwner owner)
{
    // Other threads may cancel this source, so it is never disposed.
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskTracker _running = new(keepFailures: false);

    /// <summary>Begins the loop on the caller's thread. After <see cref="StopAsync"/> it does nothing.</summary>
    public void Start(Loop loop) => _running.Add(owner.RunAsync(loop, _stopping.Token));

    /// <summary>Cancels all loops and waits for them. Their exceptions are logged, and not thrown. It may be called again.</summary>
    public async Task StopAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _running.WhenAllAsync().ConfigureAwait(false);
    }
}
