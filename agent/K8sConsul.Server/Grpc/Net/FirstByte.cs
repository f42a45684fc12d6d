using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace K8sConsul.Grpc.Net;

/// <summary>The first byte of a connection tells what is spoken there.</summary>
public static class FirstByte
{
    /// <summary>Leaves it where it is: whoever comes next reads the same bytes.</summary>
    /// <returns>
    /// Null when the client has gone, or the limit has ended, without a word. That is no error: load balancers and probes look whether a port is open.
    /// </returns>
    public static async ValueTask<byte?> PeekAsync(ConnectionContext connection, CancellationToken limit)
    {
        PipeReader input = connection.Transport.Input;
        try
        {
            ReadOnlySequence<byte> received = (await input.ReadAsync(limit).ConfigureAwait(false)).Buffer;
            byte? first = received.IsEmpty ? null : received.FirstSpan[0];
            input.AdvanceTo(received.Start);
            return first;
        }
        catch (Exception gone) when (gone is OperationCanceledException or ConnectionResetException or ConnectionAbortedException)
        {
            return null;
        }
    }
}
