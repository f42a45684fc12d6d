using System.Buffers;
using System.IO.Pipelines;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Agent.Http;

/// <summary>The body of an HTTP request. A large one is admitted before it is read, and keeps its lease until it is disposed.</summary>
/// <param name="announcedBytes">The value of <c>Content-Length</c>; 0 for a chunked body.</param>
internal sealed class RequestBody(MemoryBudget budget, long announcedBytes) : IDisposable
{
    private PooledBuffer? _buffer;
    private MemoryLease? _lease;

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
                    // While there is room, only the configured read timeout limits a sender.
                    watch ??= new StallWatch(budget.Writes, TimeSpan.MaxValue, cancellationToken);
                    watch.BeginPiece();
                    pieceEnd = _buffer.Length + ResponseTransfer.PieceBytes;
                }

                ReadResult read = await input.ReadAsync(watch?.Token ?? cancellationToken).ConfigureAwait(false);
                bool fits = _buffer.Length + read.Buffer.Length <= bytesMax;
                if (fits)
                {
                    Append(read.Buffer);
                }

                input.AdvanceTo(read.Buffer.End);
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
        catch (OperationCanceledException) when (watch is { HasStalled: true })
        {
            throw new ApiRefusedException(408, "The request body arrived too slowly while other requests needed its memory");
        }
        finally
        {
            watch?.Dispose();
        }
    }

    public void Dispose()
    {
        _buffer?.Dispose();
        _lease?.Dispose();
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
        _lease = await budget.Writes.AcquireAsync(bytes * MemoryBudget.BytesPerBodyByte, held, cancellationToken).ConfigureAwait(false);
        _admittedBytes = bytes;
    }
}
