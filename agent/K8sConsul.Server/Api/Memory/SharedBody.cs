using System.IO.Compression;

namespace K8sConsul.Api.Memory;

/// <summary>
/// The body of a <see cref="SharedResponse"/> as it is sent, plain or compressed. The pool counts it once, for as long as any transfer uses
/// it. After that it is garbage, which a late transfer may still join. Thread-safe.
/// </summary>
internal sealed class SharedBody(Func<ApiResponse> render, RequestPool pool, bool compresses)
{
    private readonly Lock _gate = new();
    private readonly MemoryClaim _claim = new(bytes: 0, heldBytes: 0);

    /// <summary>Complete once <see cref="_encoding"/> is.</summary>
    private readonly List<ReadOnlyMemory<byte>> _pieces = [];

    private Task<bool>? _encoding;
    private int _users;

    /// <summary>The pieces, and what was needed to encode them.</summary>
    private long _heldBytes;

    /// <summary>The part of the last piece's array that is not filled yet.</summary>
    private Memory<byte> _free;
    private byte[] _last = [];

    public IReadOnlyList<ReadOnlyMemory<byte>> Pieces => _pieces;

    public long Length => _pieces.Sum(static piece => (long)piece.Length);

    /// <summary>Waits until the body is encoded. That is not cancellable, because it serves other requests too.</summary>
    /// <returns>False if the pool has no room for it. After true, the caller must call <see cref="Leave"/>.</returns>
    public async ValueTask<bool> TryJoinAsync()
    {
        Task<bool> encoding;
        lock (_gate)
        {
            _users++;
            encoding = _encoding ??= Task.Run(EncodeAsync, CancellationToken.None);
        }

        bool hasJoined = false;
        try
        {
            hasJoined = await encoding.ConfigureAwait(false) && pool.TryGrowShared(_claim, _heldBytes);
            return hasJoined;
        }
        finally
        {
            if (!hasJoined)
            {
                Leave();
            }
        }
    }

    public void Leave()
    {
        lock (_gate)
        {
            if (--_users == 0)
            {
                pool.ReleaseShared(_claim);
            }
        }
    }

    private async Task<bool> EncodeAsync()
    {
        using ApiResponse source = render();
        try
        {
            Hold(source.HeldBytes + (compresses ? ResponseTransfer.GzipBytes : 0));
            if (compresses)
            {
                await using var gzip = new GZipStream(new PieceSink(AppendAsync), CompressionLevel.Fastest);
                await source.WriteBodyAsync(gzip, CancellationToken.None).ConfigureAwait(false);
            }
            else if (!source.FixedBody.IsEmpty)
            {
                _pieces.Add(source.FixedBody);
            }
            else
            {
                await source.WriteBodyAsync(new PieceSink(AppendAsync), CancellationToken.None).ConfigureAwait(false);
            }

            return true;
        }
        catch (ApiRefusedException)
        {
            _pieces.Clear();
            return false;
        }
    }

    private ValueTask AppendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        while (!bytes.IsEmpty)
        {
            if (_free.IsEmpty)
            {
                Hold(ResponseTransfer.PieceBytes);
                _last = GC.AllocateUninitializedArray<byte>(ResponseTransfer.PieceBytes);
                _free = _last;
                _pieces.Add(default);
            }

            int count = Math.Min(bytes.Length, _free.Length);
            bytes[..count].CopyTo(_free);
            bytes = bytes[count..];
            _free = _free[count..];
            _pieces[^1] = _last.AsMemory(0, _last.Length - _free.Length);
        }

        return ValueTask.CompletedTask;
    }

    private void Hold(long bytes)
    {
        _heldBytes += bytes;
        if (!pool.TryGrowShared(_claim, _heldBytes))
        {
            throw new ApiRefusedException(429, "Not enough memory to share a response");
        }
    }
}
