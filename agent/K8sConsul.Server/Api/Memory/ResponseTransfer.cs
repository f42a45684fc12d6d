using System.Buffers;
using System.IO.Compression;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Api.Memory;

/// <summary>
/// Admits a response that is not <see cref="ApiResponse.IsSmall"/>, and sends its body in pieces. Every large response leaves an agent
/// through this class, over HTTP and over RPC.
/// </summary>
public sealed class ResponseTransfer : IDisposable
{
    /// <summary>A piece of this size is not a large object for the receiver's garbage collector.</summary>
    public const int PieceBytes = 64 * 1024;

    /// <summary>A body of at most this size that is complete is sent in one piece, which saves system calls and messages.</summary>
    public const int OnePieceBytesMax = 256 * 1024;

    /// <summary>What the transport holds of a body that is not read.</summary>
    private const int TransportBytes = OnePieceBytesMax;

    /// <summary>The state of zlib's compressor.</summary>
    internal const int GzipBytes = 320 * 1024;

    /// <summary>A collected body is in a buffer that doubles, and its receiver makes a copy.</summary>
    private const int BytesPerCollectedByte = 3;

    private readonly ApiResponse _response;
    private readonly MemoryBudget _budget;
    private readonly MemoryLease _lease;
    private readonly MemoryHold _hold;
    private readonly bool _compresses;

    /// <summary>Whether the body is encoded or received while it is sent. Sending any other body only frees memory.</summary>
    private bool _isProduced;

    /// <summary>The arrays that this transfer has joined in <see cref="MemoryBudget.Borrowed"/>.</summary>
    private byte[][] _borrowed = [];

    /// <summary>Null if this transfer encodes and compresses the body itself.</summary>
    private SharedBody? _shared;

    private ResponseTransfer(
        ApiResponse response, MemoryBudget budget, MemoryLease lease, MemoryHold hold, bool compresses, SharedBody? shared)
    {
        _hold = hold;
        _shared = shared;
        _response = response;
        _budget = budget;
        _lease = lease;
        _compresses = compresses;
    }

    /// <summary>Whether it sends a body that was encoded, and perhaps compressed, for other transfers too.</summary>
    public bool IsShared => _shared is not null;

    /// <summary>The number of bytes that will be sent, if it is known in advance.</summary>
    public long? Length => _shared?.Length ?? (!_compresses && _response.IsComplete ? _response.Body.Length : null);

    /// <summary>Takes the memory for sending a response. The response to a write is only counted, because the write has happened.</summary>
    /// <param name="method">Of the request.</param>
    /// <param name="compresses">Whether the body is sent in gzip's format.</param>
    /// <param name="cancellationToken">Also ends the sending.</param>
    /// <exception cref="ApiRefusedException">429 or 503: there is no memory for it.</exception>
    public static async ValueTask<ResponseTransfer> AdmitAsync(
        MemoryBudget budget, ApiResponse response, string method, bool compresses, CancellationToken cancellationToken)
    {
        budget.Data.Refresh();
        SharedBody? shared = null;
        byte[][] joined = [];

        // A response with a resource is read from that, as a forwarded one is, and not from the state.
        bool keepsState = response is { IsComplete: false, Resource: null };
        MemoryHold hold = budget.Pressure.Hold(HolderKind.Transfer, keepsState, cancellationToken);
        try
        {
            if (response.Shared is { } equal)
            {
                shared = await equal.TryJoinAsync(budget.Reads, compresses).ConfigureAwait(false);
            }

            Func<long, long>? limit = null;
            if (BorrowedBodies.Of(response) is { Length: > 0 } borrowed)
            {
                budget.Borrowed.Join(borrowed, mayRefuse: IsRead(method));
                joined = borrowed;
                limit = budget.Borrowed.TransferLimit;
            }

            long bytes = shared is null ? BytesFor(response, compresses) : TransportBytes;
            long heldBytes = shared is null ? response.HeldBytes : 0;
            MemoryLease lease = IsRead(method)
                ? await AcquireAsync(bytes, heldBytes, limit).ConfigureAwait(false)
                : budget.Reads.Charge(bytes);
            return new ResponseTransfer(response, budget, lease, hold, compresses, shared) { _borrowed = joined };
        }
        catch
        {
            budget.Borrowed.Leave(joined);
            shared?.Leave();
            hold.Dispose();
            throw;
        }

        async ValueTask<MemoryLease> AcquireAsync(long bytes, long heldBytes, Func<long, long>? limit)
        {
            try
            {
                return await budget.Reads.AcquireAsync(bytes, heldBytes, limit, hold.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (hold.HasGivenWay)
            {
                throw MemoryHold.Refusal();
            }
        }
    }

    /// <summary>The refusal of a response that a receiver or a sender can only handle in one piece.</summary>
    public static ApiRefusedException TooLarge(int bytesMax) => new(
        503,
        $"The response exceeds the {MemoryText.Mebibytes(bytesMax)} that can be passed on in one piece. Ask for less, or ask a "
        + "server. Agents from version 2.1 on pass on responses of any size");

    /// <summary>Reads the whole body into memory, for a receiver that cannot take pieces. The response is disposed.</summary>
    /// <returns>The same response with a complete body, or the refusal if the body is too large or there is no memory for it.</returns>
    public static async ValueTask<ApiResponse> CollectAsync(
        MemoryBudget budget, ApiResponse response, string method, int bytesMax, CancellationToken cancellationToken)
    {
        budget.Data.Refresh();
        var body = new PooledBuffer(PieceBytes);
        MemoryLease? lease = null;
        long leasedFor = 0;
        try
        {
            await response.WriteBodyAsync(new PieceSink(AppendAsync), cancellationToken).ConfigureAwait(false);
            ApiResponse whole = response.WithBody(body, lease);
            body = null;
            lease = null;
            return whole;
        }
        catch (ApiRefusedException refused)
        {
            return refused.ToResponse();
        }
        finally
        {
            body?.Dispose();
            lease?.Dispose();
            response.Dispose();
        }

        async ValueTask AppendAsync(ReadOnlyMemory<byte> piece, CancellationToken stop)
        {
            long length = (long)body!.Length + piece.Length;
            if (length > bytesMax)
            {
                throw TooLarge(bytesMax);
            }

            if (length > leasedFor)
            {
                leasedFor = length + (length / 16);
                long bytes = (leasedFor * BytesPerCollectedByte) + response.HeldBytes;
                lease?.Dispose();
                lease = IsRead(method)
                    ? await budget.Reads.AcquireAsync(bytes, body.Length + response.HeldBytes, stop).ConfigureAwait(false)
                    : budget.Reads.Charge(bytes);
                await budget.Pressure.WaitForRoomAsync(stop).ConfigureAwait(false);

                // The share does not know what a cache holds already, and the buffer doubles in one step.
                if (IsRead(method) && length > OnePieceBytesMax && !await budget.Data.HasRoomForAsync(2 * length).ConfigureAwait(false))
                {
                    throw new ApiRefusedException(503, "Not enough memory: the response does not fit beside the data of this agent");
                }
            }

            body.Write(piece.Span);
        }
    }

    /// <exception cref="ReaderStalledException">The reader stopped, or was too slow for the memory. The caller must abort it.</exception>
    public async Task SendAsync(PieceWriter write)
    {
        _isProduced = _shared is null && !_response.IsComplete;
        using var watch = new StallWatch(_budget.Reads, StallWatch.ReaderTimeout, _hold.Token);
        var sink = new PieceSink((bytes, _) => SendPiecesAsync(bytes, write, watch));
        try
        {
            if (_shared is { } shared)
            {
                foreach (ReadOnlyMemory<byte> piece in shared.Pieces)
                {
                    await sink.WriteAsync(piece, watch.Token).ConfigureAwait(false);
                }
            }
            else if (_compresses)
            {
                await using var gzip = new GZipStream(sink, CompressionLevel.Fastest);
                await _response.WriteBodyAsync(gzip, watch.Token).ConfigureAwait(false);
            }
            else
            {
                await _response.WriteBodyAsync(sink, watch.Token).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (watch.HasStalled || _hold.HasGivenWay)
        {
            throw new ReaderStalledException(gaveWay: !watch.HasStalled, failure);
        }
    }

    public void Dispose()
    {
        _shared?.Leave();
        _shared = null;
        if (_borrowed.Length > 0)
        {
            _budget.Borrowed.Leave(_borrowed);
            _borrowed = [];
        }

        _lease.Dispose();
        _hold.Dispose();
    }

    private static bool IsRead(string method) => method is "GET" or "HEAD";

    private static long BytesFor(ApiResponse response, bool compresses) =>
        response.HeldBytes + TransportBytes + (compresses ? GzipBytes : 0);

    private async ValueTask SendPiecesAsync(ReadOnlyMemory<byte> bytes, PieceWriter write, StallWatch watch)
    {
        if (_shared is null)
        {
            // A later record may be larger than the first ones.
            _lease.RaiseTo(BytesFor(_response, _compresses));
        }

        if (_isProduced)
        {
            await _budget.Pressure.WaitForRoomAsync(watch.Token).ConfigureAwait(false);
        }

        int pieceBytes = bytes.Length <= OnePieceBytesMax ? OnePieceBytesMax : PieceBytes;
        for (int start = 0; start < bytes.Length; start += pieceBytes)
        {
            watch.Token.ThrowIfCancellationRequested();
            watch.BeginPiece();
            await write(bytes.Slice(start, Math.Min(pieceBytes, bytes.Length - start)), watch.Token).ConfigureAwait(false);
            watch.EndPiece();
        }
    }
}

/// <summary>The reader of a response has stopped taking it, or had not finished when its memory was needed.</summary>
public sealed class ReaderStalledException(bool gaveWay, Exception cause)
    : Exception(gaveWay ? "the response was ended for lack of memory" : "the reader has stopped reading the response", cause)
{
    /// <summary>Whether <see cref="MemoryPressure"/> has ended the response.</summary>
    public bool GaveWay => gaveWay;
}
