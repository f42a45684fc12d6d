using System.Diagnostics.CodeAnalysis;

namespace K8sConsul.Fuzz;

/// <summary>The assertions of the targets.</summary>
internal static class Require
{
    public static void That([DoesNotReturnIf(false)] bool condition, string failure)
    {
        if (!condition)
        {
            throw new InvalidOperationException(failure);
        }
    }

    /// <summary>
    /// Checks a round trip. Most formats have several encodings of one value, so the input itself need not come back. What our
    /// encoder wrote must be accepted, and must be written in the same way again.
    /// </summary>
    /// <param name="rewrite">Decodes bytes, and encodes the result.</param>
    /// <param name="isRefusal">Whether an exception is the decoder's documented one. Only the first decoding may throw it.</param>
    public static void RoundTrip(byte[] input, Func<byte[], byte[]> rewrite, Func<Exception, bool> isRefusal)
    {
        byte[] written;
        try
        {
            written = rewrite(input);
        }
        catch (Exception failure) when (isRefusal(failure))
        {
            return;
        }

        That(rewrite(written).AsSpan().SequenceEqual(written), "a round trip changed the value");
    }
}
