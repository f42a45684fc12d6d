using System.Text;

namespace K8sConsul.State.Migration;

/// <summary>Reads a name from a record that Consul stores as a Protocol Buffers message.</summary>
internal static class Protobuf
{
    private const int LengthDelimited = 2;

    /// <summary>Go writes fields in the order of their numbers, so this finds a string that only other strings precede.</summary>
    /// <returns>Empty if the message has no such field.</returns>
    public static string LeadingText(ReadOnlySpan<byte> message, uint fieldNumber)
    {
        while (TryTakeVarint(ref message, out uint tag)
            && (tag & 7) == LengthDelimited
            && TryTakeVarint(ref message, out uint length)
            && length <= message.Length)
        {
            if (tag >> 3 == fieldNumber)
            {
                return Encoding.UTF8.GetString(message[..(int)length]);
            }

            message = message[(int)length..];
        }

        return string.Empty;
    }

    private static bool TryTakeVarint(ref ReadOnlySpan<byte> input, out uint value)
    {
        value = 0;
        for (int i = 0; i < Math.Min(input.Length, sizeof(uint)); i++)
        {
            value |= (uint)(input[i] & 0x7f) << (7 * i);
            if (input[i] < 0x80)
            {
                input = input[(i + 1)..];
                return true;
            }
        }

        return false;
    }
}
