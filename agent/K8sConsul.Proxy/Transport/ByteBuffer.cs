using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text;

namespace K8sConsul.Proxy.Transport;

/// <summary>A growing array of bytes from the shared pool. It holds no array while it is empty.</summary>
internal sealed class ByteBuffer
{
    private const int InitialBytes = 4096;

    private byte[] _bytes = [];

    public int Length { get; private set; }

    public ReadOnlySpan<byte> Span => _bytes.AsSpan(0, Length);

    public ReadOnlyMemory<byte> Memory => _bytes.AsMemory(0, Length);

    /// <summary>Adds bytes that the caller must fill in.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public Span<byte> Extend(int count)
    {
        if (Length + count > _bytes.Length)
        {
            Grow(Length + count);
        }

        Length += count;
        return _bytes.AsSpan(Length - count, count);
    }

    public void Append(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Extend(bytes.Length));

    public void Append(byte value) => Extend(1)[0] = value;

    /// <summary>Adds one byte for each character.</summary>
    public void Append(string text) => Encoding.Latin1.GetBytes(text, Extend(text.Length));

    /// <summary>Adds the bytes of another buffer, and empties that one. An empty buffer takes over its array, and copies nothing.</summary>
    public void MoveFrom(ByteBuffer source)
    {
        if (Length == 0)
        {
            (_bytes, source._bytes) = (source._bytes, _bytes);
            Length = source.Length;
        }
        else
        {
            Append(source.Span);
        }

        source.Clear();
    }

    /// <summary>Returns the array to the pool. Spans of it must not be used afterwards.</summary>
    public void Clear()
    {
        Replace([]);
        Length = 0;
    }

    private void Grow(int length)
    {
        byte[] larger = ArrayPool<byte>.Shared.Rent(Math.Max(length, InitialBytes));
        Span.CopyTo(larger);
        Replace(larger);
    }

    private void Replace(byte[] next)
    {
        if (_bytes.Length > 0)
        {
            ArrayPool<byte>.Shared.Return(_bytes);
        }

        _bytes = next;
    }
}
