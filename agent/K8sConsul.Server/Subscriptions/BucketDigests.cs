using System.Buffers;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace K8sConsul.Server.Subscriptions;

/// <summary>
/// Summarizes a set of entries, so that a server can tell which of them an agent has already. Each entry falls into a bucket by its
/// <see cref="EntryHash"/>. The digests depend only on the content, so they hold across servers, restores and changes of rights.
/// </summary>
public static class BucketDigests
{
    private const int DigestBytes = 16;
    private const int BucketsMax = 256;
    private const int EntriesPerBucket = 8;

    public static int BucketCountFor(int entries) => Math.Clamp(entries / EntriesPerBucket, 1, BucketsMax);

    /// <returns>Zero if the length is not that of valid digests.</returns>
    public static int BucketCountOf(ReadOnlySpan<byte> digests) =>
        digests.Length % DigestBytes == 0 && digests.Length <= BucketsMax * DigestBytes ? digests.Length / DigestBytes : 0;

    /// <summary>Ascends with the hash.</summary>
    public static int BucketOf(UInt128 hash, int bucketCount) => (int)(((ulong)(hash >> 96) * (ulong)bucketCount) >> 32);

    /// <param name="hashes">Of all entries, in any order.</param>
    /// <param name="count">The number of entries.</param>
    /// <param name="bucketCount">At least one.</param>
    public static byte[] Of(IEnumerable<UInt128> hashes, int count, int bucketCount)
    {
        UInt128[] sorted = ArrayPool<UInt128>.Shared.Rent(count);
        int end = 0;
        foreach (UInt128 hash in hashes)
        {
            sorted[end++] = hash;
        }

        sorted.AsSpan(0, end).Sort();
        byte[] digests = new byte[bucketCount * DigestBytes];
        Span<byte> digest = stackalloc byte[SHA256.HashSizeInBytes];
        int next = 0;
        for (int bucket = 0; bucket < bucketCount; bucket++)
        {
            int start = next;
            while (next < end && BucketOf(sorted[next], bucketCount) == bucket)
            {
                next++;
            }

            SHA256.HashData(MemoryMarshal.AsBytes(sorted.AsSpan(start, next - start)), digest);
            digest[..DigestBytes].CopyTo(digests.AsSpan(bucket * DigestBytes));
        }

        ArrayPool<UInt128>.Shared.Return(sorted);
        return digests;
    }

    /// <summary>For each bucket of two digests of one length, whether its entries differ.</summary>
    public static bool[] Differences(ReadOnlySpan<byte> first, ReadOnlySpan<byte> second)
    {
        bool[] differs = new bool[first.Length / DigestBytes];
        for (int bucket = 0; bucket < differs.Length; bucket++)
        {
            int start = bucket * DigestBytes;
            differs[bucket] = !first.Slice(start, DigestBytes).SequenceEqual(second.Slice(start, DigestBytes));
        }

        return differs;
    }
}
