namespace K8sConsul.Agent.Hosting;

/// <summary>Work that goes on beside the rest of the agent until it stops.</summary>
/// <param name="name">For the log.</param>
/// <param name="run">The work. It may end by itself; the token tells it to.</param>
internal sealed class LoopPart(string name, Func<CancellationToken, Task> run) : IAgentPart
{
    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;

    public string Name => name;

    public Exception? Failure => _running.Exception?.InnerException;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        _running = run(_stopping.Token);
        return Task.CompletedTask;
    }

    public async Task StopAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        try
        {
            await _running.ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // As it was told.
        }

        _stopping.Dispose();
    }
}
