using System.Buffers;
using System.Runtime.CompilerServices;

namespace K8sConsul.Go;

/// <summary>Takes back the arrays that a search has rented.</summary>
internal static class ScratchPool
{
    /// <summary>The shared pool keeps an array of each size for each thread, so larger ones are left to the garbage collector.</summary>
    private const int KeptBytesMax = 512 * 1024;

    public static void Return<T>(T[] rented)
    {
        if ((long)rented.Length * Unsafe.SizeOf<T>() <= KeptBytesMax)
        {
            ArrayPool<T>.Shared.Return(rented, RuntimeHelpers.IsReferenceOrContainsReferences<T>());
        }
    }
}

/// <summary>The states that a search has reached, as a bitmap. It is on the stack if it is small, and rented otherwise.</summary>
internal readonly ref struct VisitedSet
{
    private readonly Span<ulong> _words;
    private readonly ulong[]? _rented;

    /// <param name="zeros">Used if it has room for <paramref name="count"/> bits.</param>
    public VisitedSet(Span<ulong> zeros, int count)
    {
        int length = (count + 63) / 64;
        if (length <= zeros.Length)
        {
            _words = zeros[..length];
            return;
        }

        _rented = ArrayPool<ulong>.Shared.Rent(length);
        _words = _rented.AsSpan(0, length);
        _words.Clear();
    }

    /// <summary>Returns false if the set had the number already.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public bool Add(int number)
    {
        ref ulong word = ref _words[number >> 6];
        ulong before = word;
        word |= 1UL << number;
        return word != before;
    }

    public void Clear() => _words.Clear();

    public void Dispose()
    {
        if (_rented is not null)
        {
            ScratchPool.Return(_rented);
        }
    }
}

/// <summary>A stack that begins in the caller's memory and grows into rented arrays.</summary>
internal ref struct PooledStack<T>(Span<T> initial)
{
    private Span<T> _items = initial;
    private T[]? _rented;

    public int Count { get; private set; }

    /// <summary>The items, the oldest first.</summary>
    public readonly ReadOnlySpan<T> Items => _items[..Count];

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Push(T item)
    {
        if (Count == _items.Length)
        {
            Grow();
        }

        _items[Count++] = item;
    }

    public T Pop() => _items[--Count];

    public void Clear() => Count = 0;

    public readonly void Dispose()
    {
        if (_rented is not null)
        {
            ScratchPool.Return(_rented);
        }
    }

    private void Grow()
    {
        T[] larger = ArrayPool<T>.Shared.Rent(Math.Max(16, 2 * Count));
        _items.CopyTo(larger);
        Dispose();
        _rented = larger;
        _items = larger;
    }
}
