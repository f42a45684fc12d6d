namespace K8sConsul.Agent.Watches;

/// <summary>Is told what a watch of the configuration has found. Failures are its own to log: the watch goes on.</summary>
internal interface IWatchHandler
{
    /// <param name="index">Of the answer.</param>
    /// <param name="json">The answer, with a newline at its end.</param>
    /// <param name="stop">The agent ends, and does not wait for the handler.</param>
    /// <returns>False if the handler has failed.</returns>
    Task<bool> TellAsync(ulong index, ReadOnlyMemory<byte> json, CancellationToken stop);
}
