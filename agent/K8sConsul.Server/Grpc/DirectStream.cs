using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Text;

namespace K8sConsul.Grpc;

/// <summary>
/// Both directions of a direct call: a gRPC call that has a connection to itself, and so needs no HTTP/2. A message then passes through
/// fewer queues and threads at both ends. One reader and one writer at a time; asynchronous only.
/// </summary>
/// <remarks>
/// Each side sends <see cref="Preface"/>, a frame with its headers, any number of frames with data, and a frame with its trailers. A frame
/// is a type byte, the length of its content in two bytes, and the content. Headers and trailers are lines of <c>name: value</c>.
/// </remarks>
/// <param name="headers">Called once, when the first bytes are written or flushed.</param>
internal sealed class DirectStream(PipeReader input, PipeWriter output, Func<IEnumerable<(string Name, string Value)>> headers) : Stream
{
    /// <summary>The header of a request that names the method.</summary>
    public const string PathHeader = ":path";

    private const byte DataFrame = 0;
    private const byte FieldsFrame = 1;
    private const int PrefixBytes = 3;

    /// <summary>A whole frame fits a pooled array of 64 KiB.</summary>
    private const int ContentBytesMax = (64 * 1024) - PrefixBytes;

    /// <summary>The same as Kestrel's limit for HTTP/2.</summary>
    private const int FieldsMax = 100;

    private const string Separator = ": ";

    /// <summary>The bytes of the current data frame that have not been read.</summary>
    private int _unread;

    /// <summary>An HTTP/2 server refuses it at once, because it is a whole line and longer than HTTP/2's own preface.</summary>
    public static ReadOnlyMemory<byte> Preface { get; } = "DIRECT K8sConsul gRPC call 1\r\n"u8.ToArray();

    public bool HasWrittenHeaders { get; private set; }

    /// <summary>Called with the other side's trailers, before a read reports the end.</summary>
    public Action<List<(string Name, string Value)>>? OnTrailers { get; init; }

    /// <summary>Called before a read of data reports that the connection is closed or broken.</summary>
    public Action? OnBroken { get; init; }

    /// <summary>Disposed with this stream.</summary>
    public IDisposable? Connection { get; init; }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    private bool HasReadTrailers { get; set; }

    /// <summary>Sends the preface, without the headers.</summary>
    public async ValueTask WritePrefaceAsync(CancellationToken cancellationToken) =>
        await output.WriteAsync(Preface, cancellationToken).ConfigureAwait(false);

    /// <exception cref="IOException">The other side sent something else, or closed the connection.</exception>
    public async ValueTask ReadPrefaceAsync(CancellationToken cancellationToken)
    {
        // The first byte is compared alone, because a refusal may be shorter than the preface.
        foreach (int count in new[] { 1, Preface.Length })
        {
            ReadOnlySequence<byte> bytes = Require(await input.ReadAtLeastAsync(count, cancellationToken).ConfigureAwait(false), count);
            if (!Preface.Span.StartsWith(bytes.ToArray()))
            {
                throw new IOException("the connection does not begin as a direct call");
            }

            input.AdvanceTo(count == Preface.Length ? bytes.End : bytes.Start);
        }
    }

    /// <exception cref="IOException">The other side sent something else, or closed the connection.</exception>
    public async ValueTask<List<(string Name, string Value)>> ReadHeadersAsync(CancellationToken cancellationToken)
    {
        (byte type, int length) = TakePrefix(await input.ReadAtLeastAsync(PrefixBytes, cancellationToken).ConfigureAwait(false));
        return await ReadFieldsAsync(type, length, cancellationToken).ConfigureAwait(false);
    }

    /// <exception cref="IOException">The other side sent something else, or closed the connection before its trailers.</exception>
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            return await ReadDataAsync(buffer, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception) when (!cancellationToken.IsCancellationRequested)
        {
            OnBroken?.Invoke();
            throw;
        }
    }

    /// <summary>The bytes are sent by the next flush.</summary>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        WriteHeadersOnce();
        for (int start = 0; start < buffer.Length; start += ContentBytesMax)
        {
            WriteFrame(DataFrame, buffer.Span.Slice(start, Math.Min(ContentBytesMax, buffer.Length - start)));
        }

        return ValueTask.CompletedTask;
    }

    public override async Task FlushAsync(CancellationToken cancellationToken)
    {
        WriteHeadersOnce();
        await output.FlushAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Ends this side of the call.</summary>
    public Task WriteTrailersAsync(IEnumerable<(string Name, string Value)> trailers, CancellationToken cancellationToken)
    {
        WriteHeadersOnce();
        WriteFields(trailers);
        return FlushAsync(cancellationToken);
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush() => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    /// <summary>The pipes are not completed, because a read or write on another thread may still use their buffers.</summary>
    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            Connection?.Dispose();
        }

        base.Dispose(disposing);
    }

    private static ReadOnlySequence<byte> Require(ReadResult arrived, int count) =>
        arrived.Buffer.Length >= count ? arrived.Buffer.Slice(0, count) : throw new IOException("the connection was closed during a call");

    private (byte Type, int Length) TakePrefix(ReadResult arrived)
    {
        Span<byte> prefix = stackalloc byte[PrefixBytes];
        ReadOnlySequence<byte> bytes = Require(arrived, PrefixBytes);
        bytes.CopyTo(prefix);
        input.AdvanceTo(bytes.End);
        return (prefix[0], BinaryPrimitives.ReadUInt16BigEndian(prefix[1..]));
    }

    private async ValueTask<int> ReadDataAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        while (_unread == 0)
        {
            if (HasReadTrailers)
            {
                return 0;
            }

            (byte type, int length) = TakePrefix(await input.ReadAtLeastAsync(PrefixBytes, cancellationToken).ConfigureAwait(false));
            if (type == DataFrame)
            {
                _unread = length;
            }
            else
            {
                List<(string Name, string Value)> trailers = await ReadFieldsAsync(type, length, cancellationToken).ConfigureAwait(false);
                HasReadTrailers = true;
                OnTrailers?.Invoke(trailers);
            }
        }

        ReadResult arrived = await input.ReadAsync(cancellationToken).ConfigureAwait(false);
        int count = (int)Math.Min(Math.Min(_unread, buffer.Length), Math.Max(arrived.Buffer.Length, 1));
        ReadOnlySequence<byte> data = Require(arrived, count);
        data.CopyTo(buffer.Span);
        input.AdvanceTo(data.End);
        _unread -= count;
        return count;
    }

    private async ValueTask<List<(string Name, string Value)>> ReadFieldsAsync(byte type, int length, CancellationToken cancellationToken)
    {
        if (type != FieldsFrame)
        {
            throw new IOException($"a direct call has an unexpected frame of type {type}");
        }

        List<(string Name, string Value)> fields = [];
        if (length == 0)
        {
            return fields;
        }

        ReadOnlySequence<byte> bytes = Require(await input.ReadAtLeastAsync(length, cancellationToken).ConfigureAwait(false), length);
        string text = Encoding.UTF8.GetString(bytes);
        input.AdvanceTo(bytes.End);
        if (text.AsSpan().Count('\n') >= FieldsMax)
        {
            throw new IOException($"a direct call has more than {FieldsMax} headers");
        }

        foreach (string line in text.Split('\n'))
        {
            if (line.Split(Separator, 2) is not [{ Length: > 0 } name, string value])
            {
                throw new IOException("a direct call has a malformed header");
            }

            fields.Add((name, value));
        }

        return fields;
    }

    private void WriteHeadersOnce()
    {
        if (!HasWrittenHeaders)
        {
            HasWrittenHeaders = true;
            WriteFields(headers());
        }
    }

    private void WriteFields(IEnumerable<(string Name, string Value)> fields)
    {
        string[] lines = [.. fields.Select(static field => field.Name + Separator + field.Value)];
        byte[] text = Encoding.UTF8.GetBytes(string.Join('\n', lines));
        if (text.Length > ContentBytesMax || lines.Any(static line => line.Contains('\n', StringComparison.Ordinal)))
        {
            throw new IOException("the headers of a direct call are too long, or contain a line break");
        }

        WriteFrame(FieldsFrame, text);
    }

    private void WriteFrame(byte type, ReadOnlySpan<byte> content)
    {
        Span<byte> frame = output.GetSpan(PrefixBytes + content.Length);
        frame[0] = type;
        BinaryPrimitives.WriteUInt16BigEndian(frame[1..], (ushort)content.Length);
        content.CopyTo(frame[PrefixBytes..]);
        output.Advance(PrefixBytes + content.Length);
    }
}
