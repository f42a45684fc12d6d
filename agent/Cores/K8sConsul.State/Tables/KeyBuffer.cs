using System.Buffers;
using System.Text;

namespace K8sConsul.State;

/// <summary>
/// A table key under construction in its caller's buffer, so that looking something up allocates nothing. A key that
/// outgrows the buffer goes on in a rented one.
/// </summary>
internal ref struct KeyBuffer
{
    /// <summary>What callers reserve on their stack; names and keys are rarely longer.</summary>
    public const int StackBytes = 256;

    private const int BytesPerCharMax = 3;

    /// <summary>The pool keeps its arrays for good, so a longer key gets an array of its own, and no more room than it needs.</summary>
    private const int PooledBytesMax = 64 * 1024;

    private Span<byte> _bytes;
    private byte[]? _rented;

    public KeyBuffer(Span<byte> initial) => _bytes = initial;

    public int Length { get; private set; }

    public readonly ReadOnlySpan<byte> Bytes => _bytes[..Length];

    /// <summary>A part that compares without case. Invariant folding, so that every replica of every culture makes the same key.</summary>
    public void AppendFolded(ReadOnlySpan<char> part)
    {
        Reserve(BytesMaxOf(part));
        if (Ascii.ToLower(part, _bytes[Length..], out int written) == OperationStatus.Done)
        {
            Length += written;
            return;
        }

        bool isPooled = part.Length <= PooledBytesMax;
        char[] folded = isPooled ? ArrayPool<char>.Shared.Rent(part.Length) : new char[part.Length];
        int length = part.ToLowerInvariant(folded);
        AppendExact(folded.AsSpan(0, length));
        if (isPooled)
        {
            ArrayPool<char>.Shared.Return(folded);
        }
    }

    public void AppendExact(ReadOnlySpan<char> part)
    {
        Reserve(BytesMaxOf(part));
        Length += Encoding.UTF8.GetBytes(part, _bytes[Length..]);
    }

    /// <summary>Ends a part. The NUL keeps <c>web</c> from being a prefix of <c>web-admin</c>.</summary>
    public void EndPart()
    {
        Reserve(1);
        _bytes[Length++] = 0;
    }

    public void Append(in TableKey key)
    {
        if (key.First is not { } first)
        {
            AppendExact(key.Text);
        }
        else
        {
            AppendFolded(first);
            if (key.Second is { } second)
            {
                EndPart();
                AppendFolded(second);
            }

            if (key.Third is { } third)
            {
                EndPart();
                AppendFolded(third);
            }

            if (key.Text is { } text)
            {
                EndPart();
                AppendExact(text);
            }
        }

        if (key.IsPrefix)
        {
            EndPart();
        }
    }

    /// <summary>Goes back to a shorter key, to go on from there with another part.</summary>
    public void Truncate(int length) => Length = length;

    public void Dispose()
    {
        if (_rented is { } rented)
        {
            _rented = null;
            _bytes = default;
            ArrayPool<byte>.Shared.Return(rented);
        }
    }

    private static int BytesMaxOf(ReadOnlySpan<char> part) =>
        part.Length <= PooledBytesMax ? part.Length * BytesPerCharMax : Encoding.UTF8.GetByteCount(part);

    private void Reserve(int more)
    {
        if (_bytes.Length - Length >= more)
        {
            return;
        }

        bool isPooled = Length + more <= PooledBytesMax;
        byte[] larger = isPooled
            ? ArrayPool<byte>.Shared.Rent(Math.Max(_bytes.Length * 2, Length + more))
            : new byte[Length + more + StackBytes];
        Bytes.CopyTo(larger);
        Dispose();
        _rented = isPooled ? larger : null;
        _bytes = larger;
    }
}
