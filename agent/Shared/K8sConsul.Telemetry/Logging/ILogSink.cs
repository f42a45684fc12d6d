namespace K8sConsul.Logging;

/// <summary>Takes finished lines. Called by one thread at a time.</summary>
public interface ILogSink
{
    /// <param name="line">What is told, for sinks with a format of their own.</param>
    /// <param name="text">The line in the format of the configuration, with its line end.</param>
    void Write(LogLine line, string text);
}
