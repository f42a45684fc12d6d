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

    /// <summary>Used unless reads are large. Any other array in <see cref="_bytes"/> belongs to the shared pool.</summary>
    private readonly byte[] _small = new byte[SmallBytes];
    private byte[] _bytes;
    private int _start;

    /// <summary>While a read is pending, it owns the array from here on, and nothing may be moved.</summary>
    private int _end;
    private int _lastCount;
    private ConfiguredValueTaskAwaitable<int>.ConfiguredValueTaskAwaiter _read;
    private volatile bool _isReadComplete;
    private bool _isReading;
    private bool _isHeld;

    public InputBuffer(Stream stream, IWakeable owner)
    {
        _stream = stream;
        _owner = owner;
        _bytes = _small;
        _onRead = OnRead;
    }

    public IReadBrake? Brake { get; init; }

    /// <summary>Valid until the next <see cref="Fill"/>.</summary>
    public ReadOnlySpan<byte> Data => _bytes.AsSpan(_start, _end - _start);

    public int Length => _end - _start;

    /// <summary>Nothing follows <see cref="Data"/>: the peer has closed its half, or there is a <see cref="Failure"/>.</summary>
    public bool HasEnded { get; private set; }

    public Exception? Failure { get; private set; }

    /// <summary>A read is pending or held by the <see cref="Brake"/>, so the owner will be woken.</summary>
    public bool IsReading => _isReading || _isHeld;

    /// <summary>The pending read has a result. Any thread may ask.</summary>
    public bool IsReadComplete => _isReadComplete;

    public void Consume(int count) => _start += count;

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
                hasNews = true;
                _lastCount = _read.GetResult();
                _end += _lastCount;
                HasEnded = _lastCount == 0;
            }
        }
        catch (Exception failure) when (Link.IsFailure(failure))
        {
            Failure = failure;
            HasEnded = true;
            return true;
        }

        return hasNews;
    }

    /// <summary>Like <see cref="Fill"/>, for a parser that cannot proceed with <see cref="Data"/> and has its own bound.</summary>
    public bool FillMore() => Fill(Math.Max(ReadAheadBytes, Length + 1));

    public void Dispose()
    {
        HasEnded = true;
        _start = _end;

        // A pending read may still write to the array, which is then left to the garbage collector.
        if (!_isReading)
        {
            MoveTo(_small);
        }
    }

    /// <returns>Whether the read has completed at once.</returns>
    private bool StartRead()
    {
        MakeRoom();
#pragma warning disable CA2012 // Fill takes the result exactly once, after the read has completed.
        _read = _stream.ReadAsync(_bytes.AsMemory(_end)).ConfigureAwait(false).GetAwaiter();
#pragma warning restore CA2012
        if (_read.IsCompleted)
        {
            return true;
        }

        _isReading = true;
        _read.UnsafeOnCompleted(_onRead);
        return false;
    }

    private void MakeRoom()
    {
        // After a large read another one is likely.
        bool isSmall = _lastCount < SmallBytes / 2 && Length <= SmallBytes / 2;
        int wanted = Math.Max(LargeBytes, Length + RoomMin);
        if (isSmall)
        {
            MoveTo(_small);
        }
        else
        {
            MoveTo(_bytes.Length >= wanted ? _bytes : ArrayPool<byte>.Shared.Rent(wanted));
        }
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
