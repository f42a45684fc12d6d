using System.Runtime.InteropServices;

namespace K8sConsul.Api.Memory;

/// <summary>
/// Counts the arrays that responses send but do not own, such as the body in a cache or in a view. A slow reader keeps such an array
/// alive after its owner has dropped it. Each array counts once, however many responses send it. Thread-safe.
/// </summary>
internal sealed class BorrowedBodies(RequestPool pool)
{
    private readonly Lock _lock = new();
    private readonly MemoryClaim _claim = new(bytes: 0, heldBytes: 0);

    /// <summary>The number of transfers that use each array.</summary>
    private readonly Dictionary<byte[], int> _users = [];

    /// <summary>The distinct arrays that a response borrows.</summary>
    public static byte[][] Of(ApiResponse response)
    {
        if (response.Borrowed is { } several)
        {
            return [.. several.Select(ArrayOf).OfType<byte[]>().Distinct()];
        }

        return response is { SourceBytes: 0, Shared: null } && ArrayOf(response.FixedBody) is { } array ? [array] : [];
    }

    /// <summary>
    /// The <see cref="MemoryClaim.Limit"/> of a transfer that has joined. The arrays are freed only by sending them, so they must leave
    /// room for that, even if one is larger than the pool.
    /// </summary>
    public long TransferLimit(long capacity) => Math.Max(capacity, _claim.Bytes + (capacity / 4));

    /// <summary>Counts the arrays at once, because they are in memory already, also while their transfer waits.</summary>
    /// <exception cref="ApiRefusedException">429: with a further array, the pool would hold more than it and its queue may.</exception>
    public void Join(byte[][] arrays, bool mayRefuse)
    {
        lock (_lock)
        {
            long more = arrays.Where(array => !_users.ContainsKey(array)).Sum(static array => array.LongLength);
            if (mayRefuse && more > 0 && _users.Count > 0 && pool.UsedBytes + more > pool.CapacityBytes / 2 * 3)
            {
                throw pool.Busy(pool.CapacityBytes);
            }

            foreach (byte[] array in arrays)
            {
                _users[array] = _users.GetValueOrDefault(array) + 1;
            }

            pool.Resize(_claim, _claim.Bytes + more);
        }
    }

    public void Leave(byte[][] arrays)
    {
        lock (_lock)
        {
            long bytes = _claim.Bytes;
            foreach (byte[] array in arrays)
            {
                if (--_users[array] == 0)
                {
                    _users.Remove(array);
                    bytes -= array.Length;
                }
            }

            pool.Resize(_claim, bytes);
        }
    }

    private static byte[]? ArrayOf(ReadOnlyMemory<byte> body) =>
        !body.IsEmpty && MemoryMarshal.TryGetArray(body, out ArraySegment<byte> segment) ? segment.Array : null;
}
