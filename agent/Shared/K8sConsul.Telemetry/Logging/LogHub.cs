using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Logging;

/// <summary>
/// A program's logging: makes loggers, and hands their lines to the sinks and to whoever subscribes.
/// </summary>
/// <remarks>
/// A logger is asked first whether anybody wants its level; where nobody does, nothing is formatted or allocated. Names of
/// loggers are used as they are unless a <see cref="LogNaming"/> knows better: <c>agent.server.raft</c>.
/// </remarks>
public sealed class LogHub : ILoggerProvider, ILoggerFactory
{
    private readonly TimeProvider _time;
    private readonly Func<LogLine, string> _format;
    private readonly LogNaming _naming;
    private readonly ConcurrentDictionary<string, ILogger> _loggers = new(StringComparer.Ordinal);

    // Guards the sinks' order of lines and the list of subscriptions; no sink waits for its output while it is held.
    private readonly Lock _lock = new();
    private readonly List<ILogSink> _sinks = [];
    private readonly List<LogSubscription> _subscriptions = [];

    // Flushed and closed with the sinks, but they get no lines.
    private readonly List<QueuedSink> _adopted = [];

    private Action<LogLine>? _observer;

    private volatile int _level;

    // The least of the hub's own level and those of the subscriptions and the observer.
    private volatile int _lowest;

    /// <summary>Lines as Consul's agent writes them.</summary>
    public LogHub(LogLevel level, bool json, TimeProvider time, LogNaming? naming = null)
        : this(level, json ? static line => line.Json : static line => line.Text, time, naming)
    {
    }

    /// <param name="level">Of the sinks.</param>
    /// <param name="format">What the sinks get of a line, with its line end.</param>
    /// <param name="time">For the lines.</param>
    /// <param name="naming">Null to show categories as they are.</param>
    public LogHub(LogLevel level, Func<LogLine, string> format, TimeProvider time, LogNaming? naming = null)
    {
        _time = time;
        _format = format;
        _naming = naming ?? LogNaming.AsIs;
        _level = (int)level;
        _lowest = (int)level;
    }

    /// <summary>Of the sinks; may change at any time. Subscriptions have levels of their own.</summary>
    public LogLevel Level
    {
        get => (LogLevel)_level;
        set
        {
            lock (_lock)
            {
                _level = (int)value;
                UpdateLowest();
            }
        }
    }

    /// <summary>How long <see cref="Flush"/> and <see cref="Dispose"/> wait for all outputs together.</summary>
    public TimeSpan FlushTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>Lines that did not reach a sink's output, summed over the sinks.</summary>
    public long LostLines
    {
        get
        {
            lock (_lock)
            {
                return _sinks.Sum(static sink => sink.LostLines);
            }
        }
    }

    public ILogger CreateLogger(string categoryName)
    {
        return _loggers.GetOrAdd(categoryName, name => new HubLogger(this, name));
    }

    /// <summary>Lines of a level and above from now on. Dispose of the subscription to end it.</summary>
    public LogSubscription Subscribe(LogLevel level, bool json)
    {
        var subscription = new LogSubscription(this, level, json);
        lock (_lock)
        {
            _subscriptions.Add(subscription);
            UpdateLowest();
        }

        return subscription;
    }

    /// <summary>Passes all warnings and errors to the observer, whatever the level. It must not block, and must not log.</summary>
    public void ObserveProblems(Action<LogLine> observer)
    {
        lock (_lock)
        {
            _observer += observer;
            UpdateLowest();
        }
    }

    void ILoggerFactory.AddProvider(ILoggerProvider provider)
    {
        throw new NotSupportedException("there is one log");
    }

    /// <summary>Waits until the queued lines are written, for at most <see cref="FlushTimeout"/>.</summary>
    public void Flush()
    {
        QueuedSink[] queued;
        lock (_lock)
        {
            queued = [.. _sinks.OfType<QueuedSink>(), .. _adopted];
        }

        long started = TimeProvider.System.GetTimestamp();
        foreach (QueuedSink sink in queued)
        {
            sink.Flush(FlushTimeout - TimeProvider.System.GetElapsedTime(started));
        }
    }

    public void Dispose()
    {
        Flush();
        lock (_lock)
        {
            foreach (ILogSink sink in _sinks.Concat(_adopted))
            {
                (sink as IDisposable)?.Dispose();
            }

            _sinks.Clear();
            _adopted.Clear();
            foreach (LogSubscription subscription in _subscriptions)
            {
                subscription.Complete();
            }

            _subscriptions.Clear();
        }
    }

    public void Add(ILogSink sink)
    {
        if (sink is QueuedSink queued)
        {
            queued.DescribeLoss = count => _format(LossReport(count));
        }

        lock (_lock)
        {
            _sinks.Add(sink);
        }
    }

    /// <summary>Takes over an output for text other than the log, so that one timeout covers all outputs at the exit.</summary>
    public void Adopt(QueuedSink output)
    {
        lock (_lock)
        {
            _adopted.Add(output);
        }
    }

    /// <summary>It gets no more lines; it is the caller's again.</summary>
    public void Remove(ILogSink sink)
    {
        lock (_lock)
        {
            _sinks.Remove(sink);
        }
    }

    internal void Remove(LogSubscription subscription)
    {
        lock (_lock)
        {
            _subscriptions.Remove(subscription);
            UpdateLowest();
        }
    }

    /// <summary>The line that takes the place of lost lines, whatever the level.</summary>
    internal LogLine LossReport(long count)
    {
        return new LogLine
        {
            Time = _time.GetLocalNow(),
            Level = LogLevel.Warning,
            Name = "log",
            Message = "Dropped log lines that the output did not take",
            Pairs = [KeyValuePair.Create<string, object?>("count", count)],
        };
    }

    private bool IsEnabled(LogLevel level)
    {
        return (int)level >= _lowest && level != LogLevel.None;
    }

    private void Write(LogLine line)
    {
        lock (_lock)
        {
            if ((int)line.Level >= _level)
            {
                string text = _format(line);
                foreach (ILogSink sink in _sinks)
                {
                    sink.Write(line, text);
                }
            }

            foreach (LogSubscription subscription in _subscriptions)
            {
                subscription.Offer(line);
            }

            if (line.Level >= LogLevel.Warning)
            {
                _observer?.Invoke(line);
            }
        }
    }

    private void UpdateLowest()
    {
        int lowest = _observer is null ? _level : Math.Min(_level, (int)LogLevel.Warning);
        _lowest = Math.Min(lowest, _subscriptions.Count == 0 ? int.MaxValue : _subscriptions.Min(one => (int)one.Level));
    }

    private sealed class HubLogger(LogHub hub, string name) : ILogger
    {
        private readonly string _name = hub._naming.NameOf(name);
        private readonly LogLevel _floor = hub._naming.FloorOf(name);

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull
        {
            return null;
        }

        public bool IsEnabled(LogLevel logLevel)
        {
            return hub.IsEnabled(logLevel) && logLevel >= _floor;
        }

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
            {
                hub.Write(LogLine.From(hub._time.GetLocalNow(), logLevel, _name, eventId, state, exception, formatter));
            }
        }
    }
}
