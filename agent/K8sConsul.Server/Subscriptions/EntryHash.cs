using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using K8sConsul.Server.Subscriptions.Wire;

namespace K8sConsul.Server.Subscriptions;

/// <summary>Identifies an entry by its content. It is cryptographic, because a collision would show a token another record.</summary>
public static class EntryHash
{
    public static UInt128 Of(Entry entry)
    {
        int length = sizeof(int) + entry.Key.Length + entry.Value.Length;
        byte[] joined = ArrayPool<byte>.Shared.Rent(length);
        BinaryPrimitives.WriteInt32LittleEndian(joined, entry.Key.Length);
        entry.Key.Span.CopyTo(joined.AsSpan(sizeof(int)));
        entry.Value.Span.CopyTo(joined.AsSpan(sizeof(int) + entry.Key.Length));
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(joined.AsSpan(0, length), hash);
        ArrayPool<byte>.Shared.Return(joined);
        return BinaryPrimitives.ReadUInt128LittleEndian(hash);
    }
}
