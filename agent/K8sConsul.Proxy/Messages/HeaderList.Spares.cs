using System.Numerics;

namespace K8sConsul.Proxy.Messages;

// The reuse of arrays. A list itself is never reused, so code that keeps one for too long finds it empty, and never sees another message.
internal sealed partial class HeaderList
{
    /// <summary>With the other two bounds, the spares of a process take about 1 MiB at most.</summary>
    private const int SparesMax = 128;
    private const int SpareBytesMax = 8192;
    private const int SpareFieldsMax = 64;

    private static readonly Lock _sparesLock = new();

    /// <summary>They hold only zeros. All threads share them, because a request often ends on another thread than it began on.</summary>
    private static readonly Stack<Arrays> _spares = new();

    /// <summary>Empties the list, and leaves its arrays to a later one. No other thread may use the list, or a span of it.</summary>
    public void Release()
    {
        byte[] bytes = _bytes;
        Field[] fields = _fields;
        int used = _used;
        _bytes = [];
        _fields = [];
        _used = 0;
        _nameLengths = 0;
        Count = 0;
        Bytes = 0;
        if (bytes.Length > SpareBytesMax || fields.Length is 0 or > SpareFieldsMax)
        {
            return;
        }

        bytes.AsSpan(0, used).Clear();
        fields.AsSpan().Clear();
        lock (_sparesLock)
        {
            if (_spares.Count < SparesMax)
            {
                _spares.Push(new Arrays(bytes, fields));
            }
        }
    }

    /// <summary>A power of two, so that an array which grows by doubling stays fit for reuse for as long as possible.</summary>
    private static byte[] NewBytes(int count) =>
        new byte[count <= SpareBytesMax ? (int)BitOperations.RoundUpToPowerOf2((uint)count) : count];

    /// <returns>Two nulls if there is none.</returns>
    private static Arrays TakeSpare()
    {
        lock (_sparesLock)
        {
            return _spares.TryPop(out Arrays spare) ? spare : default;
        }
    }

    private readonly record struct Arrays(byte[]? Bytes, Field[]? Fields);
}
