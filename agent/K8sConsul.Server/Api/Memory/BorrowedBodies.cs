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

    /// <summary>The size of those arrays that no transfer uses yet.</summary>
    public long UncountedBytes(byte[][] arrays)
    {
        lock (_lock)
        {
            return arrays.Where(array => !_users.ContainsKey(array)).Sum(static array => array.LongLength);
        }
    }

    /// <summary>Counts the arrays, whatever the capacity. The caller has been granted their <see cref="UncountedBytes"/>.</summary>
    public void Join(byte[][] arrays)
    {
        lock (_lock)
        {
            long bytes = _claim.Bytes;
            foreach (byte[] array in arrays)
            {
                int users = _users.GetValueOrDefault(array);
                _users[array] = users + 1;
                bytes += users == 0 ? array.Length : 0;
            }

            pool.Resize(_claim, bytes);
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
