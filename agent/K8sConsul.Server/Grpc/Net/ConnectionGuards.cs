using System.Collections.Concurrent;
using System.Net;
using K8sConsul.Logging;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Grpc.Net;

/// <summary>One address may not take all connections of a port. A connection beyond the limit is closed, and logged.</summary>
/// <param name="most">Of one address, asked for at each connection as a reload may change it; 0 is no limit.</param>
/// <param name="setting">The name of the limit in the configuration.</param>
public sealed partial class ConnectionsPerClient(Func<int> most, string setting, TimeProvider time, ILogger logger)
{
    /// <summary>At most one line is logged in this period, so that a client cannot flood the log.</summary>
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<IPAddress, int> _open = new();
    private readonly Lock _gate = new();
    private long? _loggedAt;

    /// <summary>Its connections do not count against the limit. Null if the port has none.</summary>
    public ConnectionAllowance? Allowance { get; init; }

    public ConnectionDelegate Guard(ConnectionDelegate next) => async connection =>
    {
        if (connection.RemoteEndPoint is not IPEndPoint { Address: { } address })
        {
            await next(connection).ConfigureAwait(false);
            return;
        }

        int open = _open.AddOrUpdate(address, 1, static (_, count) => count + 1);
        try
        {
            if (most() is > 0 and var limit && open > limit && open - (Allowance?.CountOf(address) ?? 0) > limit)
            {
                Report(address, limit);
                connection.Abort();
                return;
            }

            using IDisposable? ticket = Allowance?.Offer(connection, address);
            await next(connection).ConfigureAwait(false);
        }
        finally
        {
            if (_open.AddOrUpdate(address, 0, static (_, count) => count - 1) <= 0)
            {
                _open.TryRemove(new KeyValuePair<IPAddress, int>(address, 0));
            }
        }
    };

    private void Report(IPAddress address, int limit)
    {
        lock (_gate)
        {
            if (_loggedAt is { } last && time.GetElapsedTime(last) < LogInterval)
            {
                return;
            }

            _loggedAt = time.GetTimestamp();
        }

        LogRefused(address, setting, limit);
    }

    [LoggerMessage(
        LogEvents.ConnectionLimitExceeded,
        LogLevel.Warning,
        "closed a connection, because its client exceeds {Setting}: from={Address} limit={Limit}")]
    private partial void LogRefused(IPAddress address, string setting, int limit);
}

/// <summary>Closes connections whose client says nothing.</summary>
/// <param name="timeout">For the first byte; zero or less waits for ever.</param>
public sealed class SilentConnections(TimeSpan timeout, TimeProvider time)
{
    public ConnectionDelegate Guard(ConnectionDelegate next) => async connection =>
    {
        if (timeout > TimeSpan.Zero)
        {
            using var limit = new CancellationTokenSource(timeout, time);
            if (await FirstByte.PeekAsync(connection, limit.Token).ConfigureAwait(false) is null)
            {
                connection.Abort();
                return;
            }
        }

        await next(connection).ConfigureAwait(false);
    };
}
