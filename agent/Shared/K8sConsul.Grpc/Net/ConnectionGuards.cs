using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Connections;

namespace K8sConsul.Grpc.Net;

/// <summary>One address may not take all connections of a port. What is over is closed without a word, as in Consul.</summary>
/// <param name="most">Of one address, asked for at each connection as a reload may change it; 0 is no limit.</param>
public sealed class ConnectionsPerClient(Func<int> most)
{
    private readonly ConcurrentDictionary<IPAddress, int> _open = new();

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
            if (most() is > 0 and var limit && open > limit)
            {
                connection.Abort();
                return;
            }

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
