namespace K8sConsul.Loops;

/// <summary>Runs the concurrent parts of one loop. With <c>Task.WhenAll</c>, a failure would stay hidden while another part runs.</summary>
public static class LinkedTasks
{
    /// <summary>Waits for all parts. The first failure cancels the others, and is then thrown.</summary>
    public static async Task RunAsync(IEnumerable<Func<CancellationToken, Task>> parts, CancellationToken cancellationToken)
    {
        using var failed = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await Task.WhenAll(parts.Select(RunPartAsync)).ConfigureAwait(false);

        async Task RunPartAsync(Func<CancellationToken, Task> part)
        {
            try
            {
                await part(failed.Token).ConfigureAwait(false);
            }
            catch
            {
                await failed.CancelAsync().ConfigureAwait(false);
                throw;
            }
        }
    }
}
