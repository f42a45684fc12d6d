using System.Diagnostics;
using K8sConsul.Logging;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Loops;

/// <summary>Confines a failure to the item that caused it. The failure is logged, and the loop goes on with the next item.</summary>
/// <remarks>Do not use it to apply the log, to restore a snapshot, or where skipping an item would grant access.</remarks>
/// <param name="kind">What the items are, such as "check".</param>
/// <param name="endsLoop">Returns true for an exception that concerns all items, such as the loss of leadership. It is passed on.</param>
public sealed partial class ItemGuard(ILogger logger, string kind, Func<Exception, bool>? endsLoop = null)
{
    /// <summary>
    /// Whether an exception can be the fault of one item. A lack of memory, a broken invariant and whatever is thrown during a stop
    /// concern the whole loop.
    /// </summary>
    public static bool CanConfine(Exception failure, CancellationToken cancellationToken) =>
        !cancellationToken.IsCancellationRequested && failure is not (OutOfMemoryException or UnreachableException);

    /// <param name="item">Names the item in the log, so it must contain no secret.</param>
    /// <returns>False if it failed.</returns>
    public bool Try(string item, Action handle)
    {
        try
        {
            handle();
            return true;
        }
        catch (Exception failure) when (Confines(failure, CancellationToken.None))
        {
            Report(item, failure);
            return false;
        }
    }

    /// <inheritdoc cref="Try"/>
    /// <param name="cancellationToken">The token of the loop. Once it is cancelled, every exception is passed on.</param>
    public async Task<bool> TryAsync(string item, Func<Task> handleAsync, CancellationToken cancellationToken)
    {
        try
        {
            await handleAsync().ConfigureAwait(false);
            return true;
        }
        catch (Exception failure) when (Confines(failure, cancellationToken))
        {
            Report(item, failure);
            return false;
        }
    }

    /// <summary>The filter for a catch block that calls <see cref="Report"/>, where a delegate does not fit.</summary>
    public bool Confines(Exception failure, CancellationToken cancellationToken) =>
        CanConfine(failure, cancellationToken) && endsLoop?.Invoke(failure) != true;

    public void Report(string item, Exception failure) => LogFailed(kind, item, failure);

    [LoggerMessage(LogEvents.ItemFailed, LogLevel.Error, "failed to handle one item, continuing with the others: kind={Kind} item={Item}")]
    private partial void LogFailed(string kind, string item, Exception error);
}
