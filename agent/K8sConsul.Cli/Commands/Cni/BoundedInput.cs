namespace K8sConsul.Cli.Commands.Cni;

internal static class BoundedInput
{
    /// <summary>Reads a stream to its end.</summary>
    /// <exception cref="IOException">It is longer than <paramref name="bytesMax"/>.</exception>
    public static async Task<byte[]> ReadAsync(Stream stream, int bytesMax, CancellationToken cancellationToken)
    {
        using var all = new MemoryStream();
        byte[] buffer = new byte[4096];
        while (await stream.ReadAsync(buffer, cancellationToken) is > 0 and int count)
        {
            if (all.Length + count > bytesMax)
            {
                throw new IOException($"the input is longer than {bytesMax} bytes");
            }

            await all.WriteAsync(buffer.AsMemory(0, count), cancellationToken);
        }

        return all.ToArray();
    }
}
