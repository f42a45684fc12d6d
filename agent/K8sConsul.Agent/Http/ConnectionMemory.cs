using K8sConsul.Api.Memory;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace K8sConsul.Agent.Http;

/// <summary>Subjects a connection to the memory pressure: it waits while the heap is nearly full, and gives way while it is idle.</summary>
internal sealed class ConnectionMemory(MemoryHold hold)
{
    /// <summary>The buffers and objects of a connection without a request.</summary>
    private const int IdleBytes = 16 * 1024;

    public static Func<ConnectionDelegate, ConnectionDelegate> Guard(MemoryPressure pressure) => next => async connection =>
    {
        // A connection allocates before its first request is admitted, and thousands can arrive at once.
        await pressure.WaitForRoomAsync(CancellationToken.None).ConfigureAwait(false);
        using MemoryHold hold = pressure.Hold(HolderKind.IdleConnection, keepsState: false, CancellationToken.None);
        var memory = new ConnectionMemory(hold);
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
    };

    /// <summary>Only HTTP/1 tells this. An HTTP/2 connection always counts as idle, and closes after its streams have ended.</summary>
    public void SetIdle(bool isIdle) => hold.WaitingBytes = isIdle ? IdleBytes : 0;
}
