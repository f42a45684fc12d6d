using System.IO.Compression;
using System.Text;
using K8sConsul.Contracts.Snapshot;

namespace K8sConsul.Fuzz;

/// <summary>
/// Reads a snapshot archive, which must not throw. Checksums would stop nearly every mutation, so an input that is not gzip counts
/// as the tar file: the target corrects its headers' checksums and compresses it.
/// </summary>
internal static class SnapshotArchiveTarget
{
    private const int StateBytesMax = 64 * 1024;

    public static void Run(byte[] input)
    {
        using var archive = new MemoryStream(input is [0x1f, 0x8b, ..] ? input : Compress(WithChecksums(input)));
        using var state = new MemoryStream();
        long? size = SnapshotArchive.TryRead(archive, state, StateBytesMax, out string error)?.Size;
        Require.That((size is null) == (error.Length > 0), "there must be either a result or an error");
        Require.That(state.Length <= StateBytesMax, "the state exceeds its limit");
        Require.That(size is null || size == state.Length, "the state has bytes that were not verified");
    }

    public static IEnumerable<byte[]> Seeds() => [.. Archives(), .. Archives().Select(Decompress)];

    public static IEnumerable<byte[]> Archives() => TestData.Files("*.snap").Where(file => file is [0x1f, 0x8b, ..]);

    private static byte[] WithChecksums(byte[] input)
    {
        const int ChecksumAt = 148;
        const int MagicAt = 257;
        byte[] tar = [.. input];
        for (int at = 0; at + TarHeader.BlockBytes <= tar.Length; at += TarHeader.BlockBytes)
        {
            var block = new ArraySegment<byte>(tar, at, TarHeader.BlockBytes);
            if (block.AsSpan(MagicAt).StartsWith("ustar"u8))
            {
                block.AsSpan(ChecksumAt, 8).Fill((byte)' ');
                Encoding.ASCII.GetBytes(Convert.ToString(block.Sum(value => value), 8), block.AsSpan(ChecksumAt));
            }
        }

        return tar;
    }

    private static byte[] Compress(byte[] tar)
    {
        using var archive = new MemoryStream();
        using (var gzip = new GZipStream(archive, CompressionLevel.NoCompression))
        {
            gzip.Write(tar);
        }

        return archive.ToArray();
    }

    private static byte[] Decompress(byte[] archive)
    {
        using var gzip = new GZipStream(new MemoryStream(archive), CompressionMode.Decompress);
        using var tar = new MemoryStream();
        gzip.CopyTo(tar);
        return tar.ToArray();
    }
}
