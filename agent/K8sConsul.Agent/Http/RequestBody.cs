using System.Buffers;
using System.IO.Pipelines;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Agent.Http;

/// <summary>The body of an HTTP request. A large one is admitted before it is read, and keeps its lease until it is disposed.</summary>
/// <param name="announcedBytes">The value of <c>Content-Length</c>; 0 for a chunked body.</param>
internal sealed class RequestBody(MemoryBudget budget, string path, long announcedBytes) : IDisposable
{
    private PooledBuffer? _buffer;
    private MemoryLease? _lease;
    private CancellationTokenRegistration _onStall;

    /// <summary>Lets a large body give way while it arrives, unless it has the memory of essential writes.</summary>
    private MemoryHold? _hold;
    private bool _isEssential;

    /// <summary>The length up to which the body may be read without asking the budget.</summary>
    private long _admittedBytes = MemoryBudget.SmallBytesMax;

    public ReadOnlyMemory<byte> Memory => _buffer?.Memory ?? default;

    /// <returns>False when the body is larger than <paramref name="bytesMax"/>.</returns>
    /// <exception cref="ApiRefusedException">429 or 503: there is no memory for it. 408: it stalled while memory was scarce.</exception>
    public async ValueTask<bool> TryReadAsync(PipeReader input, long bytesMax, CancellationToken cancellationToken)
    {
        if (announcedBytes > bytesMax)
        {
            return false;
        }

        if (announcedBytes > _admittedBytes)
        {
            await AdmitAsync(announcedBytes, cancellationToken).ConfigureAwait(false);
        }

        _buffer = new PooledBuffer((int)Math.Max(announcedBytes, 256));
        StallWatch? watch = null;
        long pieceEnd = 0;
        try
        {
            while (true)
            {
                if (_lease is not null && _buffer.Length >= pieceEnd)
                {
                    watch ??= Watch(input);
                    watch.BeginPiece();
                    pieceEnd = _buffer.Length + ResponseTransfer.PieceBytes;
                }

                ReadResult read = await input.ReadAsync(cancellationToken).ConfigureAwait(false);
                bool fits = _buffer.Length + read.Buffer.Length <= bytesMax;
                if (fits)
                {
                    Append(read.Buffer);
                }

                input.AdvanceTo(read.Buffer.End);
                if (watch is { HasStalled: true } && !read.IsCompleted)
                {
                    throw new ApiRefusedException(408, "The request body arrived too slowly while other requests needed its memory");
                }

                if (_hold is { HasGivenWay: true } && !read.IsCompleted)
                {
                    throw MemoryHold.Refusal();
                }

                if (fits && _buffer.Length > _admittedBytes)
                {
                    watch?.EndPiece();
                    pieceEnd = 0;
                    await AdmitAsync(Math.Min(2L * _buffer.Length, bytesMax), cancellationToken).ConfigureAwait(false);
                }

                if (!fits || read.IsCompleted)
                {
                    return fits;
                }
            }
        }
        finally
        {
            await _onStall.DisposeAsync().ConfigureAwait(false);
            watch?.Dispose();
            _hold?.Dispose();
        }
    }

    /// <summary>Gives the memory of a blocking query's body back to the writes. Its <see cref="RequestMemory"/> counts it.</summary>
    public void ReleaseLease() => _lease?.Dispose();

    public void Dispose()
    {
        _buffer?.Dispose();
        _lease?.Dispose();
    }

    /// <summary>While there is room, only the configured read timeout limits a sender.</summary>
    private StallWatch Watch(PipeReader input)
    {
        // After a read that was cancelled by its token, Kestrel could not discard the rest of the body, and the response would be lost.
        _hold = _isEssential ? null : budget.Pressure.Hold(HolderKind.Transfer, keepsState: false, CancellationToken.None);
        var watch = new StallWatch(budget.Writes, TimeSpan.MaxValue, _hold?.Token ?? CancellationToken.None);
        _onStall = watch.Token.Register(input.CancelPendingRead);
        return watch;
    }

    private void Append(ReadOnlySequence<byte> bytes)
    {
        foreach (ReadOnlyMemory<byte> segment in bytes)
        {
            _buffer!.Write(segment.Span);
        }
    }

    private async ValueTask AdmitAsync(long bytes, CancellationToken cancellationToken)
    {
        // While the request waits, the transport holds a little of its body too.
        long held = Memory.Length + MemoryBudget.SmallBytesMax;
        budget.Data.Refresh();
        _lease?.Dispose();
        long needed = bytes * MemoryBudget.BytesPerBodyByte;
        _lease = budget.TryAdmitEssentialWrite(path, needed);
        _isEssential = _lease is not null;
        if (_lease is null)
        {
            _lease = await budget.Writes.AcquireAsync(needed, held, cancellationToken).ConfigureAwait(false);
            await budget.Data.CollectGarbageIfDueAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        _admittedBytes = bytes;
    }
}
