using System.Net.Sockets;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace K8sConsul.Proxy.Transport;

/// <summary>A socket with a small read-ahead buffer.</summary>
/// <remarks>
/// Readers wait with an empty buffer, so that an idle connection holds no large one. A socket spends a system call on such a read.
/// Here that call already fetches the data.
/// </remarks>
internal sealed class SocketStream(Socket socket) : AsyncStream
{
    private const int ReadAheadBytes = 2048;

    /// <summary>An idle connection holds its buffer, so the buffer has only this size until a read has filled it.</summary>
    private const int InitialReadAheadBytes = 512;

    /// <summary>If a write of at most this size fails at once, none of it was sent.</summary>
    private const int AtomicWriteBytes = 2048;

    private readonly NetworkStream _network = new(socket, ownsSocket: true);

    /// <summary>Empty until it is needed, which it never is for most connections without TLS.</summary>
    private byte[] _ahead = [];
    private int _readAheadBytes = InitialReadAheadBytes;
    private int _start;
    private int _end;
    private long _bytesWritten;

    public override bool CanWrite => true;

    /// <summary>How many bytes may have left, counting those of a write in progress.</summary>
    public long BytesWritten => Interlocked.Read(ref _bytesWritten);

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_start == _end)
        {
            return buffer.IsEmpty ? ReadAheadAsync(cancellationToken) : _network.ReadAsync(buffer, cancellationToken);
        }

        int count = Math.Min(buffer.Length, _end - _start);
        _ahead.AsSpan(_start, count).CopyTo(buffer.Span);
        _start += count;
        return new ValueTask<int>(count);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Interlocked.Add(ref _bytesWritten, buffer.Length);
        ValueTask writing = _network.WriteAsync(buffer, cancellationToken);
        if (writing.IsFaulted && buffer.Length <= AtomicWriteBytes)
        {
            Interlocked.Add(ref _bytesWritten, -buffer.Length);
        }

        return writing;
    }

    /// <summary>Returns the first bytes of the connection without consuming them; none if it ends sooner. Call before any read.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> PeekAsync(int count, CancellationToken cancellationToken)
    {
        // Each read is recorded at once, so that a cancelled peek loses no bytes.
        for (int received = -1; _end < count && received != 0; _end += received)
        {
            // Doubling, because a client that sends tiny TLS records makes its reader peek a little further each time.
            Array.Resize(ref _ahead, Math.Max((int)BitOperations.RoundUpToPowerOf2((uint)count), ReadAheadBytes));
            received = await _network.ReadAsync(_ahead.AsMemory(_end), cancellationToken);
        }

        return _ahead.AsMemory(0, _end < count ? 0 : count);
    }

    /// <summary>Discards bytes that <see cref="PeekAsync"/> has returned. The connection then seems to begin after them.</summary>
    public void SkipPeeked(int count)
    {
        _ahead.AsSpan(count.._end).CopyTo(_ahead);
        _end -= count;
    }

    protected override void Dispose(bool disposing)
    {
        _network.Dispose();
        base.Dispose(disposing);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> ReadAheadAsync(CancellationToken cancellationToken)
    {
        // A peek may have left a larger one.
        if (_ahead.Length != _readAheadBytes)
        {
            _ahead = new byte[_readAheadBytes];
        }

        _end = await _network.ReadAsync(_ahead, cancellationToken);
        _start = 0;
        if (_end == _ahead.Length)
        {
            _readAheadBytes = ReadAheadBytes;
        }

        return 0;
    }
}
