using System.Collections.Concurrent;
using K8sConsul.Timing;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Http;

/// <summary>
/// Learns why Kestrel refuses a request. Without the ASP.NET Core host, Kestrel tells that only to its log, just before it responds.
/// This class therefore stands between Kestrel and <paramref name="loggers"/>.
/// </summary>
internal sealed partial class KestrelRefusals(ILoggerFactory loggers, TimeProvider time, ILogger logger) : ILoggerFactory
{
    private const string Category = "Microsoft.AspNetCore.Server.Kestrel.BadRequests";

    /// <summary>At most one line is logged in ten seconds, so that a client cannot flood the log.</summary>
    private const double LinesPerSecond = 0.1;

    /// <summary>By the ID of the connection. <see cref="Forget"/> removes what no response has taken.</summary>
    private readonly ConcurrentDictionary<string, HeadRefusal> _pending = new(StringComparer.Ordinal);
    private readonly RateLimiter _logLimit = new(time);

    /// <returns>The refusal that Kestrel is about to send, or null if there is none.</returns>
    public HeadRefusal? Take(ConnectionContext connection)
    {
        if (!_pending.TryRemove(connection.ConnectionId, out HeadRefusal? refusal))
        {
            return null;
        }

        if (_logLimit.TryTake(LinesPerSecond, burst: 1))
        {
            LogRefused(logger, connection.RemoteEndPoint?.ToString() ?? string.Empty, refusal.Text);
        }

        return refusal;
    }

    public void Forget(ConnectionContext connection) => _pending.TryRemove(connection.ConnectionId, out _);

    ILogger ILoggerFactory.CreateLogger(string categoryName) =>
        categoryName == Category ? new Listener(_pending, loggers.CreateLogger(categoryName)) : loggers.CreateLogger(categoryName);

    void ILoggerFactory.AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

    void IDisposable.Dispose()
    {
        // The agent owns the loggers.
    }

    [LoggerMessage(2006, LogLevel.Warning, "Refused a request that cannot be read: from={From} error={Error}")]
    private static partial void LogRefused(ILogger logger, string from, string error);

    private sealed class Listener(ConcurrentDictionary<string, HeadRefusal> pending, ILogger next) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => next.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (exception is BadHttpRequestException refused
                && state is IReadOnlyList<KeyValuePair<string, object?>> and [{ Key: "ConnectionId", Value: string connection }, ..])
            {
                pending[connection] = HeadRefusal.OfKestrel(refused.StatusCode, refused.Message);
            }
            else if (next.IsEnabled(logLevel))
            {
                next.Log(logLevel, eventId, state, exception, formatter);
            }
        }
    }
}
