using System.Security.Authentication;
using System.Text;
using K8sConsul.Proxy.Security;

namespace K8sConsul.Fuzz;

/// <summary>The first bytes that a gateway gets from a client which nothing has authenticated.</summary>
internal static class ClientHelloTarget
{
    public static void Run(byte[] input)
    {
        byte[]? hello = Read(input, isAtOnce: true);
        byte[]? inParts = Read(input, isAtOnce: false);
        Require.That(hello is null == inParts is null && hello.AsSpan().SequenceEqual(inParts), "the result depends on how bytes arrive");
        if (hello is null)
        {
            return;
        }

        Require.That(hello.Length <= HelloRecords.BytesMax, "the message exceeds its bound");
        Require.That(!ClientHello.Offers(hello, "h2"u8) || hello.AsSpan().IndexOf("h2"u8) >= 0, "an ALPN name was invented");
        if (ClientHello.ServerName(hello) is { } name)
        {
            byte[] encoded = [0, 0, (byte)name.Length, .. Encoding.ASCII.GetBytes(name)];
            Require.That(hello.AsSpan().IndexOf(encoded) >= 0, "the server name was invented or cut");
            Require.That(!name.Any(char.IsControl), "the server name could forge a log line");
        }
    }

    public static IEnumerable<byte[]> Seeds()
    {
        byte[] extensions = [0, 0, 0, 9, 0, 7, 0, 0, 4, .. "db.a"u8, 0, 16, 0, 5, 0, 3, 2, .. "h2"u8];
        byte[] body = [3, 3, .. new byte[32], 0, 0, 2, 19, 1, 1, 0, 0, (byte)extensions.Length, .. extensions];
        byte[] message = [1, 0, 0, (byte)body.Length, .. body];
        foreach (int size in (int[])[message.Length, 40, 1])
        {
            yield return [.. message.Chunk(size).SelectMany(static part => (byte[])[22, 3, 1, 0, (byte)part.Length, .. part])];
        }
    }

    /// <returns>Null if the input is refused or incomplete.</returns>
    private static byte[]? Read(byte[] input, bool isAtOnce)
    {
        var records = new HelloRecords();
        try
        {
            while (records.BytesNeeded <= input.Length)
            {
                if (records.TryJoin(isAtOnce ? input : input.AsMemory(0, records.BytesNeeded), out ReadOnlyMemory<byte> hello))
                {
                    return hello.ToArray();
                }
            }

            return null;
        }
        catch (AuthenticationException)
        {
            return null;
        }
    }
}
