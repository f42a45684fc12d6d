namespace K8sConsul.Logging;

/// <summary>A sink whose output can block. Lines wait in a <see cref="LogQueue{T}"/>, and the output says how many were lost.</summary>
public abstract class QueuedSink : ILogSink, IDisposable
{
    private readonly LogQueue<(DateTimeOffset Time, string Text)> _queue;

    // Only the queue's thread uses it.
    private long _reported;

    /// <param name="batchCharactersMax">Bounds a write of several lines. With 0, each line is written alone.</param>
    private protected QueuedSink(int batchCharactersMax)
    {
        _queue = new LogQueue<(DateTimeOffset Time, string Text)>(batchCharactersMax, WriteBatch, CloseOutput);
    }

    public long LostLines => _queue.LostLines;

    /// <summary>Formats the line that reports a number of lost lines. The hub sets it.</summary>
    internal Func<long, string>? DescribeLoss { get; set; }

    public virtual void Write(LogLine line, string text)
    {
        Enqueue(line.Time, text);
    }

    /// <inheritdoc cref="LogQueue{T}.Flush"/>
    public virtual bool Flush(TimeSpan timeout)
    {
        return _queue.Flush(timeout);
    }

    /// <summary>Returns at once. The output is closed after the remaining lines.</summary>
    public void Dispose()
    {
        _queue.Close();
        GC.SuppressFinalize(this);
    }

    private protected void Enqueue(DateTimeOffset time, string text)
    {
        _queue.Add((time, text), text.Length);
    }

    /// <summary>Runs on the queue's thread, and may block or throw.</summary>
    /// <param name="time">When the first line was logged.</param>
    /// <param name="text">Whole lines.</param>
    private protected abstract void WriteOutput(DateTimeOffset time, string text);

    private protected virtual void CloseOutput()
    {
    }

    private void WriteBatch(IReadOnlyList<(DateTimeOffset Time, string Text)> batch)
    {
        long lost = LostLines;
        string report = lost > _reported && DescribeLoss is { } describe ? describe(lost - _reported) : string.Empty;
        WriteOutput(batch[0].Time, report + string.Concat(batch.Select(static line => line.Text)));
        _reported = lost;
    }
}
