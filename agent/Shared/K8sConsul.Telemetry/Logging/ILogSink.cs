namespace K8sConsul.Logging;

/// <summary>Takes finished lines. Called by one thread at a time, and must not block: see <see cref="QueuedSink"/>.</summary>
public interface ILogSink
{
    /// <summary>Lines that did not reach the output.</summary>
    long LostLines => 0;

    /// <param name="line">What is told, for sinks with a format of their own.</param>
    /// <param name="text">The line in the format of the configuration, with its line end.</param>
    void Write(LogLine line, string text);
}
