using K8sConsul.State;
using K8sConsul.State.Watching;
using K8sConsul.Timing;

namespace K8sConsul.Server.Consensus;

/// <summary>Cancels a leader duty when the state that it works on is no longer valid, as the end of a term does.</summary>
internal static class Interruptions
{
    /// <summary>Wraps a duty, so that it starts anew after each restore.</summary>
    public static Func<CancellationToken, Task> RestartingAfterRestore(Func<StateSnapshot> state, Func<CancellationToken, Task> duty) =>
        async cancellationToken =>
        {
            bool hasFinished = false;
            while (!hasFinished)
            {
                // The watch is taken before the duty reads the state, so that no restore is missed.
                using var restore = new WatchSet();
                state().WatchRestore(restore);
                hasFinished = await TryFinishAsync(duty, restore.Signalled.WaitAsync, cancellationToken).ConfigureAwait(false);
            }
        };

    /// <param name="waitAsync">Completes when the duty must be interrupted.</param>
    /// <returns>False if the duty was interrupted.</returns>
    public static async Task<bool> TryFinishAsync(
        Func<CancellationToken, Task> duty, Func<CancellationToken, Task> waitAsync, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        Task running = duty(stop.Token);
        Task begun = waitAsync(stop.Token);
        bool isInterrupted = await FirstTask.WaitAsync([running, begun], CancellationToken.None).ConfigureAwait(false) == begun
            && begun.IsCompletedSuccessfully;
        await stop.CancelAsync().ConfigureAwait(false);
        await begun.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        try
        {
            await running.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (isInterrupted)
        {
            // The caller starts the duty again.
        }

        return !isInterrupted;
    }
}
