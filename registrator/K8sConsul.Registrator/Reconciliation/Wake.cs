using System.Threading.Channels;

namespace K8sConsul.Registrator.Reconciliation;

/// <summary>A bell: however often it rings while nobody waits, it wakes the waiter once.</summary>
internal sealed class Wake(TimeProvider time)
{
    private readonly Channel<bool> _rings = Channel.CreateBounded<bool>(
        new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite, SingleReader = true });

    public void Ring() => _rings.Writer.TryWrite(true);

    /// <summary>Returns at a ring, or after the longest wait.</summary>
    public async Task WaitAsync(TimeSpan longest, CancellationToken stop)
    {
        using var late = new CancellationTokenSource(longest > TimeSpan.Zero ? longest : TimeSpan.Zero, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(late.Token, stop);
        try
        {
            await _rings.Reader.ReadAsync(either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            // The longest wait is over.
        }
    }
}
