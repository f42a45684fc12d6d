using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Connections;

namespace K8sConsul.Agent.Http;

/// <summary>Answers each call of a real gRPC client, such as Envoy, with a status that says why it fails. HTTP/1 passes.</summary>
/// <remarks>Without TLS, Kestrel serves only one HTTP version on a port. So this is the least of HTTP/2 (RFC 9113) that does it.</remarks>
internal sealed class GrpcRefusal(TimeProvider time)
{
    private const string Message = "K8sConsul has no xDS or gRPC API. This port serves only its own proxy: see the Nomad guide";
    private const string Unimplemented = "12";

    private const int PrefaceBytes = 24;
    private const int FrameHeaderBytes = 9;

    /// <summary>The default of SETTINGS_MAX_FRAME_SIZE.</summary>
    private const int PayloadBytesMax = 16384;

    private const byte HeadersType = 1;
    private const byte SettingsType = 4;
    private const byte AckFlag = 1;
    private const byte EndStreamAndHeadersFlags = 5;

    /// <summary><c>:status: 200</c> in HPACK's static table.</summary>
    private const byte StatusOk = 0x88;

    /// <summary>For the first bytes of a connection, and for the whole of an HTTP/2 connection.</summary>
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(10);

    private static readonly byte[] _trailers =
        [StatusOk, .. Field("content-type", "application/grpc"), .. Field("grpc-status", Unimplemented), .. Field("grpc-message", Message)];

    private static ReadOnlySpan<byte> PrefaceStart => "PRI "u8;

    public ConnectionDelegate Guard(ConnectionDelegate next) => async connection =>
    {
        if (await ScreenAsync(connection.Transport).ConfigureAwait(false))
        {
            await next(connection).ConfigureAwait(false);
        }
    };

    private static async Task<bool> IsHttp2Async(PipeReader input, CancellationToken cancellationToken)
    {
        ReadOnlySequence<byte> start = (await input.ReadAtLeastAsync(PrefaceStart.Length, cancellationToken).ConfigureAwait(false)).Buffer;
        bool isHttp2 = new SequenceReader<byte>(start).IsNext(PrefaceStart);
        input.AdvanceTo(start.Start);
        return isHttp2;
    }

    private static async Task RefuseCallsAsync(Stream input, PipeWriter output, CancellationToken cancellationToken)
    {
        byte[] header = new byte[FrameHeaderBytes];
        byte[] skipped = new byte[PayloadBytesMax];
        await input.ReadExactlyAsync(skipped.AsMemory(0, PrefaceBytes), cancellationToken).ConfigureAwait(false);
        await output.WriteAsync(Frame(SettingsType, flags: 0, stream: 0, []), cancellationToken).ConfigureAwait(false);
        while (true)
        {
            await input.ReadExactlyAsync(header, cancellationToken).ConfigureAwait(false);
            int length = (int)(BinaryPrimitives.ReadUInt32BigEndian(header) >> 8);
            if (length > PayloadBytesMax)
            {
                return;
            }

            await input.ReadExactlyAsync(skipped.AsMemory(0, length), cancellationToken).ConfigureAwait(false);
            if (ReplyTo(header) is { } reply)
            {
                await output.WriteAsync(reply, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private static byte[]? ReplyTo(byte[] header) => header[3] switch
    {
        SettingsType when (header[4] & AckFlag) == 0 => Frame(SettingsType, AckFlag, stream: 0, []),
        HeadersType => Frame(HeadersType, EndStreamAndHeadersFlags, BinaryPrimitives.ReadUInt32BigEndian(header.AsSpan(5)), _trailers),
        _ => null,
    };

    private static byte[] Frame(byte type, byte flags, uint stream, byte[] payload)
    {
        byte[] frame = new byte[FrameHeaderBytes + payload.Length];
        BinaryPrimitives.WriteUInt32BigEndian(frame, ((uint)payload.Length << 8) | type);
        frame[4] = flags;
        BinaryPrimitives.WriteUInt32BigEndian(frame.AsSpan(5), stream);
        payload.CopyTo(frame, FrameHeaderBytes);
        return frame;
    }

    /// <summary>A literal without indexing (RFC 7541 §6.2.2). Both texts must be shorter than 127 bytes.</summary>
    private static byte[] Field(string name, string value) =>
        [0, (byte)name.Length, .. Encoding.ASCII.GetBytes(name), (byte)value.Length, .. Encoding.ASCII.GetBytes(value)];

    /// <returns>Whether the connection is left to be served as HTTP/1.</returns>
    private async Task<bool> ScreenAsync(IDuplexPipe transport)
    {
        using var deadline = new CancellationTokenSource(_timeout, time);
        try
        {
            if (!await IsHttp2Async(transport.Input, deadline.Token).ConfigureAwait(false))
            {
                return true;
            }

            await RefuseCallsAsync(transport.Input.AsStream(leaveOpen: true), transport.Output, deadline.Token).ConfigureAwait(false);
            return false;
        }
        catch (Exception gone) when (gone is OperationCanceledException or IOException)
        {
            // The client has closed the connection, or has used up its time.
            return false;
        }
    }
}
