using System.Buffers;
using System.Runtime.CompilerServices;

namespace K8sConsul.Contracts.GoJson;

/// <summary>A growing byte buffer on rented memory. Whoever made it disposes it, or hands it on with that duty.</summary>
public sealed class PooledBuffer(int sizeHint = 1024) : IBufferWriter<byte>, IDisposable
{
    /// <summary>Larger arrays are left to the garbage collector. The pool would keep them long after the one large message.</summary>
    private const int PooledBytesMax = 1024 * 1024;

    /// <summary>The shared pool keeps dozens of arrays of each size, so ending many large responses would free no memory.</summary>
    private const int SharedBytesMax = 128 * 1024;

    private static readonly ArrayPool<byte> _largeArrays = ArrayPool<byte>.Create(PooledBytesMax, maxArraysPerBucket: 4);

    private byte[] _rented = Rent(sizeHint);
    private int _length;

    public int Length => _length;

    public ReadOnlySpan<byte> Span => _rented.AsSpan(0, _length);

    public ReadOnlyMemory<byte> Memory => _rented.AsMemory(0, _length);

    public void Advance(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, _rented.Length - _length);
        _length += count;
    }

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Ensure(sizeHint);
        return _rented.AsMemory(_length);
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Ensure(sizeHint);
        return _rented.AsSpan(_length);
    }

    public void Clear() => _length = 0;

    public void Dispose()
    {
        byte[] rented = _rented;
        _rented = [];
        _length = 0;
        Return(rented);
    }

    private static byte[] Rent(int bytes) =>
        bytes <= PooledBytesMax ? PoolFor(bytes).Rent(bytes) : GC.AllocateUninitializedArray<byte>(bytes);

    private static ArrayPool<byte> PoolFor(int bytes) => bytes <= SharedBytesMax ? ArrayPool<byte>.Shared : _largeArrays;

    private static void Return(byte[] array)
    {
        if (array.Length is > 0 and <= PooledBytesMax)
        {
            PoolFor(array.Length).Return(array);
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Ensure(int sizeHint)
    {
        int wanted = Math.Max(sizeHint, 1);
        if (_rented.Length - _length < wanted)
        {
            Grow(wanted);
        }
    }

    private void Grow(int wanted)
    {
        byte[] larger = Rent(Math.Max(checked(_length + wanted), Math.Min(_rented.Length * 2, Array.MaxLength)));
        _rented.AsSpan(0, _length).CopyTo(larger);
        Return(_rented);
        _rented = larger;
    }
}
