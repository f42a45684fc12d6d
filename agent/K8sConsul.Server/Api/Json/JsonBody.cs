using System.Buffers;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Api.Json;

/// <summary>
/// The JSON text of a response. The handler writes it at once, except for long lists: of those, <see cref="JsonItems"/> leaves the rest to
/// be encoded while the body is sent. So a response of any size takes the memory of about one piece.
/// </summary>
internal sealed class JsonBody : IBufferWriter<byte>, IDisposable
{
    /// <summary>With the record that crosses this size, a piece usually still fits a buffer of 64 KiB.</summary>
    public const int PieceBytes = 56 * 1024;

    /// <summary>The text that is encoded and not sent yet.</summary>
    private readonly PooledBuffer _buffer = new();

    /// <summary>The lists with items left, in the order of the text; null if there are none.</summary>
    private Queue<DeferredList>? _lists;

    /// <summary>What the handler wrote after the place of the first deferred list.</summary>
    private ReadOnlyMemory<byte> _tail;
    private long _listBytes;

    /// <summary>True while the handler writes. An item that is encoded later is encoded whole, also if it contains a long list.</summary>
    public bool CanDefer { get; private set; } = true;

    /// <summary>Whether <see cref="Memory"/> reaches to the end of the text.</summary>
    public bool IsComplete => _lists is not { Count: > 0 };

    public int Length => _buffer.Length;

    public ReadOnlyMemory<byte> Memory => _buffer.Memory;

    /// <summary>The buffer, which doubles when it grows, and what the deferred lists keep alive.</summary>
    public long HeldBytes => (long)System.Numerics.BitOperations.RoundUpToPowerOf2((uint)Length) + _tail.Length + _listBytes;

    public void Advance(int count) => _buffer.Advance(count);

    public Memory<byte> GetMemory(int sizeHint = 0) => _buffer.GetMemory(sizeHint);

    public Span<byte> GetSpan(int sizeHint = 0) => _buffer.GetSpan(sizeHint);

    /// <summary>Notes that further items belong at the present end of the text.</summary>
    /// <param name="writeNext">Writes the next item to this body, or returns false.</param>
    public void Defer(Func<bool> writeNext, long heldBytes)
    {
        (_lists ??= []).Enqueue(new DeferredList(Length, writeNext));
        _listBytes += heldBytes;
    }

    /// <summary>The handler has written all that it writes itself.</summary>
    public void EndComposing()
    {
        CanDefer = false;
        if (_lists?.Peek() is { } first)
        {
            _tail = _buffer.Span[first.Offset..].ToArray();
            _buffer.Clear();
            _buffer.Advance(first.Offset);
        }
    }

    /// <summary>Encodes until the buffer has more than <paramref name="bytes"/>, or the text is complete.</summary>
    public void Fill(int bytes)
    {
        while (Length <= bytes && _lists is { Count: > 0 } lists)
        {
            if (lists.Peek().WriteNext())
            {
                continue;
            }

            int offset = lists.Dequeue().Offset;
            int between = lists.TryPeek(out DeferredList? next) ? next.Offset - offset : _tail.Length;
            _buffer.Write(_tail.Span[..between]);
            _tail = _tail[between..];
        }
    }

    /// <summary>Writes the text. This can be done once.</summary>
    public async Task WriteToAsync(Stream output, CancellationToken cancellationToken)
    {
        await output.WriteAsync(Memory, cancellationToken).ConfigureAwait(false);
        while (!IsComplete)
        {
            // A fast reader never makes the write wait, and other requests need the thread too.
            await Task.Yield();
            _buffer.Clear();
            Fill(PieceBytes);
            await output.WriteAsync(Memory, cancellationToken).ConfigureAwait(false);
        }
    }

    public void Dispose() => _buffer.Dispose();

    /// <param name="Offset">Where its items belong in the text that the handler wrote.</param>
    private sealed record DeferredList(int Offset, Func<bool> WriteNext);
}
