using System.Buffers;
using K8sConsul.Agent.Configuration;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Go;
using K8sConsul.Logging;
using K8sConsul.Outcomes;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Audit;

/// <summary>
/// Carries events to one output, on a thread of its own. Adding an event never waits. The events that a full queue drops, or that the
/// output refuses, are counted, and the next write begins with an event that has their number.
/// </summary>
internal sealed partial class AuditSink
{
    /// <summary>About 7,000 events.</summary>
    public const int QueueBytesMax = 4 * 1024 * 1024;

    private const int BatchBytesMax = 64 * 1024;
    private const double LogLinesPerSecond = 0.1;
    private const string TooSlow = "the output does not keep up with the requests";

    private readonly AuditSinkConfig _config;
    private readonly IAuditOutput _output;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly RateLimiter _logLines;
    private readonly Job _writes;
    private readonly Job _losses;
    private readonly LogQueue<byte[]> _queue;

    // Only the queue's thread changes these two.
    private long _refused;
    private long _reported;

    public AuditSink(AuditSinkConfig config, IAuditOutput output, JobBoard jobs, TimeProvider time, ILogger logger)
    {
        _config = config;
        _output = output;
        _time = time;
        _logger = logger;
        _logLines = new RateLimiter(time);
        string subject = $"sink {GoText.Quote(config.Name)}";
        _writes = jobs.Job(JobKinds.Audit, subject);
        _losses = jobs.Job(JobKinds.AuditLoss, subject);
        _queue = new LogQueue<byte[]>(BatchBytesMax, WriteBatch, output.Close) { Capacity = QueueBytesMax };
    }

    public long LostEvents => _queue.LostLines + Interlocked.Read(ref _refused);

    /// <param name="path">Decoded.</param>
    public bool Excludes(string method, string path)
    {
        foreach ((string excluded, string prefix) in _config.Exclusions)
        {
            if ((excluded.Length == 0 || excluded == method) && path.StartsWith(prefix, StringComparison.Ordinal))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Has the output opened and a gap reported now, and not only with the next event.</summary>
    public void Touch() => Add([]);

    /// <param name="line">One event with its line end. The sinks share it, so nobody may change it.</param>
    public void Add(byte[] line)
    {
        if (_queue.Add(line, line.Length) > 0)
        {
            _losses.Observed(TooSlow);
            Warn(TooSlow);
        }
    }

    /// <inheritdoc cref="LogQueue{T}.Flush"/>
    public bool Flush(TimeSpan timeout) => _queue.Flush(timeout);

    /// <inheritdoc cref="LogQueue{T}.Close"/>
    public void Close() => _queue.Close();

    private void WriteBatch(IReadOnlyList<byte[]> batch)
    {
        using var lines = new PooledBuffer(BatchBytesMax);
        long lost = LostEvents;
        if (lost > _reported)
        {
            lines.Write(AuditJson.Gap(_time.GetUtcNow(), lost - _reported));
        }

        foreach (byte[] line in batch)
        {
            lines.Write(line);
        }

        using JobWork work = _writes.Begin();

        // A file that grows too large is better than lost events.
        string? rotationError = Attempt("rotate", _output.RotateIfDue);
        string? writeError = Attempt("write", () => _output.Write(lines.Span));
        if (writeError is null)
        {
            _reported = lost;
        }
        else if (batch.Count(static line => line.Length > 0) is > 0 and int events)
        {
            Interlocked.Add(ref _refused, events);
            _losses.Observed(writeError);
        }

        string? error = writeError ?? rotationError;
        work.Record(error);
        if (error is not null)
        {
            Warn(error);
        }
    }

    private void Warn(string error)
    {
        if (_logLines.TryTake(LogLinesPerSecond, burst: 1))
        {
            LogFailed(_logger, _config.Name, error);
        }
    }

    /// <returns>The error, or null.</returns>
    private string? Attempt(string verb, Action action)
    {
        try
        {
            action();
            return null;
        }
        catch (Exception failure)
        {
            // This is the top of the thread's loop. Whatever has failed, the job must say so, and the next batch tries again.
            return $"{verb} {_config.Path}: {GoErrors.OfFile(failure)}";
        }
    }

    [LoggerMessage(6600, LogLevel.Warning, "audit sink failed: sink={Sink} error={Error}")]
    private static partial void LogFailed(ILogger logger, string sink, string error);
}
