using System.Buffers;
using System.Runtime.CompilerServices;

namespace K8sConsul.Proxy.Transport;

/// <summary>The received bytes of a connection, for a loop that polls. Only that loop may call it.</summary>
internal sealed class InputBuffer : IDisposable
{
    /// <summary>Reading pauses when this much is unconsumed, unless a parser needs more.</summary>
    public const int ReadAheadBytes = 16 * 1024;

    private const int SmallBytes = 4096;
    private const int LargeBytes = 32 * 1024;
    private const int RoomMin = 1024;

    private readonly Stream _stream;
    private readonly IWakeable _owner;
    private readonly Action _onRead;

    /// <summary>
    /// Used unless reads are large, and empty if it waits without a buffer. Any other array in <see cref="_bytes"/> is the shared pool's.
    /// </summary>
    private readonly byte[] _small;
    private byte[] _bytes;
    private int _start;

    /// <summary>While a read is pending, it owns the array from here on, and nothing may be moved.</summary>
    private int _end;
    private int _lastCount;
    private ConfiguredValueTaskAwaitable<int>.ConfiguredValueTaskAwaiter _read;
    private volatile bool _isReadComplete;
    private bool _isReading;
    private bool _isHeld;

    /// <summary>The latest read has no buffer. It only waits until the next one has a result at once.</summary>
    private bool _isEmptyRead;

    /// <param name="waitsWithoutBuffer">An empty read precedes each other one, so that an idle connection holds no array.</param>
    public InputBuffer(Stream stream, IWakeable owner, bool waitsWithoutBuffer = false)
    {
        _small = waitsWithoutBuffer ? [] : new byte[SmallBytes];
        _stream = stream;
        _owner = owner;
        _bytes = _small;
        _onRead = OnRead;
    }

    public IReadBrake? Brake { get; init; }

    /// <summary>Valid until the next <see cref="Fill"/> or <see cref="ReleaseIfEmpty"/>.</summary>
    public ReadOnlySpan<byte> Data => _bytes.AsSpan(_start, _end - _start);

    public int Length => _end - _start;

    /// <summary>Nothing follows <see cref="Data"/>: the peer has closed its half, or there is a <see cref="Failure"/>.</summary>
    public bool HasEnded { get; private set; }

    public Exception? Failure { get; private set; }

    /// <summary>A read is pending or held by the <see cref="Brake"/>, so the owner will be woken.</summary>
    public bool IsReading => _isReading || _isHeld;

    /// <summary>The pending read has a result. Any thread may ask.</summary>
    public bool IsReadComplete => _isReadComplete;

    private bool WaitsWithoutBuffer => _small.Length == 0;

    public void Consume(int count) => _start += count;

    /// <summary>Returns the array if all is consumed and no read needs it. <see cref="Fill"/> does that too.</summary>
    public void ReleaseIfEmpty()
    {
        if (_isEmptyRead && Length == 0)
        {
            MoveTo(_small);
        }
    }

    /// <summary>Takes what has arrived, until <paramref name="lengthMax"/> bytes are unconsumed. It never waits.</summary>
    /// <returns>Whether more bytes or the end have arrived.</returns>
    public bool Fill(int lengthMax = ReadAheadBytes)
    {
        _isHeld = Brake?.Holds(_owner) == true;
        if (_isHeld)
        {
            return false;
        }

        bool hasNews = false;
        try
        {
            while (_isReading ? _isReadComplete : !HasEnded && Length < lengthMax && StartRead())
            {
                _isReading = false;
                _isReadComplete = false;
                int count = _read.GetResult();
                if (!_isEmptyRead)
                {
                    hasNews = true;
                    _lastCount = count;
                    _end += count;
                    HasEnded = count == 0;
                }
            }
        }
        catch (Exception failure) when (Link.IsFailure(failure))
        {
            Failure = failure;
            HasEnded = true;
            return true;
        }

        ReleaseIfEmpty();
        return hasNews;
    }

    /// <summary>Like <see cref="Fill"/>, for a parser that cannot proceed with <see cref="Data"/> and has its own bound.</summary>
    public bool FillMore() => Fill(Math.Max(ReadAheadBytes, Length + 1));

    public void Dispose()
    {
        HasEnded = true;
        _start = _end;

        // A pending read may still write to the array, which is then left to the garbage collector.
        if (!_isReading || _isEmptyRead)
        {
            MoveTo(_small);
        }
    }

    /// <returns>Whether the read has completed at once.</returns>
    private bool StartRead()
    {
        _isEmptyRead = WaitsWithoutBuffer && !_isEmptyRead;
        Memory<byte> room = _isEmptyRead ? Memory<byte>.Empty : MakeRoom();
#pragma warning disable CA2012 // Fill takes the result exactly once, after the read has completed.
        _read = _stream.ReadAsync(room).ConfigureAwait(false).GetAwaiter();
#pragma warning restore CA2012
        if (_read.IsCompleted)
        {
            return true;
        }

        _isReading = true;
        _read.UnsafeOnCompleted(_onRead);
        return false;
    }

    private Memory<byte> MakeRoom()
    {
        // After a large read another one is likely.
        bool isSmall = _lastCount < SmallBytes / 2 && Length <= SmallBytes / 2;
        int wanted = isSmall ? SmallBytes : Math.Max(LargeBytes, Length + RoomMin);
        if (isSmall && !WaitsWithoutBuffer)
        {
            MoveTo(_small);
        }
        else
        {
            MoveTo(_bytes.Length >= wanted ? _bytes : ArrayPool<byte>.Shared.Rent(wanted));
        }

        return _bytes.AsMemory(_end);
    }

    private void MoveTo(byte[] target)
    {
        if (target == _bytes && _start == 0)
        {
            return;
        }

        Data.CopyTo(target);
        _end -= _start;
        _start = 0;
        if (target != _bytes && _bytes != _small)
        {
            ArrayPool<byte>.Shared.Return(_bytes);
        }

        _bytes = target;
    }

    private void OnRead()
    {
        _isReadComplete = true;
        _owner.Wake();
    }
}
