using System.Globalization;
using System.Text;

namespace K8sConsul.Api;

/// <summary>Creates UUIDs, and validates them with the error texts of Consul's two UUID parsers.</summary>
public static class Uuid
{
    public const int Length = 36;

    private const int HyphensMax = 4;

    public static string Create() => Guid.NewGuid().ToString("D", CultureInfo.InvariantCulture);

    /// <summary>Validates a UUID as Consul does for node IDs (go-uuid). Returns the error text, or null if it is valid.</summary>
    public static string? Parse(string text)
    {
        if (Encoding.UTF8.GetByteCount(text) != Length)
        {
            return "uuid string is wrong length";
        }

        if (text.Length != Length || text[8] != '-' || text[13] != '-' || text[18] != '-' || text[23] != '-')
        {
            return "uuid is improperly formatted";
        }

        return Hex(text[..8] + text[9..13] + text[14..18] + text[19..23] + text[24..]);
    }

    /// <summary>
    /// Validates a UUID as the ID index of Consul's state store does (go-memdb), which is less strict about hyphens. Returns the error
    /// text, or null if it is valid.
    /// </summary>
    public static string? Lookup(string text)
    {
        if (Encoding.UTF8.GetByteCount(text) != Length)
        {
            return $"UUID must be {Length} characters";
        }

        int hyphens = text.Count(c => c == '-');
        if (hyphens > HyphensMax)
        {
            return string.Create(CultureInfo.InvariantCulture, $"UUID should have maximum of {HyphensMax} \"-\"; got {hyphens}");
        }

        string digits = text.Replace("-", string.Empty, StringComparison.Ordinal);
        if (digits.Length % 2 != 0)
        {
            return "Input (without hyphens) must be even length";
        }

        return Hex(digits) is { } wrong ? "Invalid UUID: " + wrong : null;
    }

    private static string? Hex(string digits)
    {
        foreach (byte b in Encoding.UTF8.GetBytes(digits))
        {
            if (!char.IsAsciiHexDigit((char)b))
            {
                // Go prints the byte as a code point, followed by the character itself if it is printable.
                bool printable = b is >= 0x20 and < 0x7f or > 0xa0 and not 0xad;
                return string.Create(CultureInfo.InvariantCulture, $"encoding/hex: invalid byte: U+{b:X4}{(printable ? $" '{(char)b}'" : string.Empty)}");
            }
        }

        return null;
    }
}
