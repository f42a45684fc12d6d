using System.Buffers;
using K8sConsul.Proxy.Telemetry;
using Prometheus;

namespace K8sConsul.Proxy.Transport;

/// <summary>Copies bytes between two connections until both directions have ended.</summary>
internal static class Relay
{
    /// <summary>The largest TLS record.</summary>
    private const int BufferBytes = 16 * 1024;

    /// <returns>The bytes received from the caller and sent to it.</returns>
    public static async Task<(long Received, long Sent)> RunAsync(Link caller, Link callee, TrafficMetrics metrics, CancellationToken abort)
    {
        await using CancellationTokenRegistration registration = abort.Register(callee.Reset);
        using IDisposable open = metrics.TrackConnection();
        long[] bytes = await Task.WhenAll(CopyAsync(caller, callee, metrics.ReceivedBytes), CopyAsync(callee, caller, metrics.SentBytes));
        return (bytes[0], bytes[1]);
    }

    private static async Task<long> CopyAsync(Link from, Link to, Counter.Child counter)
    {
        long total = 0;
        bool writing = false;
        try
        {
            for (int count = 0; ; writing = false)
            {
                // After a large read more is probably waiting, and the small read-ahead buffer would only split it.
                if (count < SocketStream.ReadAheadBytes)
                {
                    _ = await from.Stream.ReadAsync(Memory<byte>.Empty);
                }

                byte[] buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
                try
                {
                    count = await from.Stream.ReadAsync(buffer);
                    writing = true;
                    if (count == 0)
                    {
                        await to.CloseWriteAsync();
                        return total;
                    }

                    await to.Stream.WriteAsync(buffer.AsMemory(0, count));
                }
                finally
                {
                    ArrayPool<byte>.Shared.Return(buffer);
                }

                total += count;
                counter.Inc(count);
            }
        }
        catch (Exception failure) when (Link.IsFailure(failure))
        {
            // A peer that stopped reading may have responded first. The other direction delivers that, and then ends too.
            if (!writing)
            {
                from.Reset();
                to.Reset();
            }

            return total;
        }
    }
}
