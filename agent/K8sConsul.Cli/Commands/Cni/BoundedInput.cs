using K8sConsul.Contracts.Client;

namespace K8sConsul.Cli.Commands.Cni;

internal static class BoundedInput
{
    /// <summary>Reads a stream to its end. Callers treat too much input like any other failure to read.</summary>
    /// <exception cref="IOException">It is longer than <paramref name="bytesMax"/>.</exception>
    public static async Task<byte[]> ReadAsync(Stream stream, int bytesMax, CancellationToken cancellationToken)
    {
        try
        {
            return await BoundedRead.ToEndAsync(stream, bytesMax, cancellationToken);
        }
        catch (InvalidDataException tooLong)
        {
            throw new IOException($"the input is longer than {bytesMax} bytes", tooLong);
        }
    }
}
