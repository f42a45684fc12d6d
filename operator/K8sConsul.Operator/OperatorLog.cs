using System.Globalization;
using K8sConsul.Go;
using K8sConsul.Logging;

namespace K8sConsul.Operator;

/// <summary>
/// The operator's log, in the single-line format of .NET's console logger: <c>info: election[3] message</c>. That logger itself blocks
/// when its queue is full, and passes control characters on.
/// </summary>
internal sealed class OperatorLog : ILoggerProvider
{
    public OperatorLog(Stream output, TimeProvider time)
    {
        // The host's filters decide on the level. System.CommandLine ends the process two seconds after a signal, with another exit code.
        Hub = new LogHub(LogLevel.Trace, Format, time) { FlushTimeout = TimeSpan.FromSeconds(1) };
        var sink = new StreamSink(output);
        sink.Open();
        Hub.Add(sink);
    }

    public LogHub Hub { get; }

    public ILogger CreateLogger(string categoryName) => new PreformattingLogger(Hub.CreateLogger(categoryName));

    public void Dispose() => Hub.Dispose();

    private static string Format(LogLine line) => string.Create(
        CultureInfo.InvariantCulture, $"{Label(line.Level)}: {PrintableText.Line(line.Name)}[{line.EventId}] {line.BareText}");

    private static string Label(LogLevel level) => level switch
    {
        LogLevel.Trace => "trce",
        LogLevel.Debug => "dbug",
        LogLevel.Information => "info",
        LogLevel.Warning => "warn",
        LogLevel.Error => "fail",
        _ => "crit",
    };

    /// <summary>Formats messages as .NET does, with the whole exception, where the hub would follow Consul's conventions.</summary>
    private sealed class PreformattingLogger(ILogger inner) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            string message = formatter(state, exception);
            string text = exception is null ? message : $"{message} {exception.ToString().ReplaceLineEndings(" ")}";
            inner.Log(logLevel, eventId, text, exception: null, static (formatted, _) => formatted);
        }
    }
}
