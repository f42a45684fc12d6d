namespace K8sConsul.Server.Datacenters;

/// <summary>
/// Lets a replicator make one copy at a time, from reading to storing, so that an older read never overwrites a newer one. Its own loop
/// and its <see cref="CatchUpQueue"/>s share it.
/// </summary>
internal sealed class CopyTurn : IDisposable
{
    private readonly SemaphoreSlim _free = new(1);

    /// <param name="copy">Returns the primary's index that it has reached.</param>
    public async Task<ulong> RunAsync(Func<CancellationToken, Task<ulong>> copy, CancellationToken cancellationToken)
    {
        await _free.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return await copy(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            _free.Release();
        }
    }

    public void Dispose() => _free.Dispose();
}
