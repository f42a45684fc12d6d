using K8sConsul.Api.Memory;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace K8sConsul.Agent.Http;

/// <summary>Lets a connection give way to memory pressure while it is idle.</summary>
internal sealed class ConnectionMemory(MemoryHold hold, TimeProvider time)
{
    /// <summary>The buffers and objects of a connection without a request.</summary>
    private const int IdleBytes = 16 * 1024;

    public static Func<ConnectionDelegate, ConnectionDelegate> Guard(MemoryPressure pressure, TimeProvider time) =>
        next => connection => ServeAsync(connection, next, pressure, time);

    /// <summary>Only HTTP/1 tells this. An HTTP/2 connection always counts as idle, and closes after its streams have ended.</summary>
    public void SetIdle(bool isIdle)
    {
        // A connection that is new, or in regular use, is the most likely to have a request on its way. So it is closed last.
        if (isIdle && hold.WaitingBytes == 0)
        {
            hold.WaitingSince = time.GetTimestamp();
        }

        hold.WaitingBytes = isIdle ? IdleBytes : 0;
    }

    private static async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next, MemoryPressure pressure, TimeProvider time)
    {
        using MemoryHold hold = pressure.Hold(HolderKind.IdleConnection, keepsState: false, CancellationToken.None);
        var memory = new ConnectionMemory(hold, time);
        memory.SetIdle(isIdle: true);
        connection.Features.Set(memory);
        await using (hold.Token.Register(Close).ConfigureAwait(false))
        {
            await next(connection).ConfigureAwait(false);
        }

        void Close()
        {
            // Kestrel first completes a request that has begun meanwhile. That can take minutes, so the relief does not wait for it.
            connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
            hold.Dispose();
        }
    }
}
