using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Net;

namespace K8sConsul.Go;

/// <summary>
/// IP addresses as Consul 1.8 reads them. .NET takes a number with a leading zero for octal, so that <c>192.168.001.010</c> would lead
/// to 192.168.1.8.
/// </summary>
public static class GoIp
{
    private static readonly SearchValues<char> _ipv4Characters = SearchValues.Create("0123456789.");

    /// <returns>Null unless the text is four decimal numbers. .NET alone would also take <c>1</c> and <c>0x7f.1</c>.</returns>
    public static IPAddress? ParseIPv4(ReadOnlySpan<char> text)
    {
        Span<byte> bytes = stackalloc byte[4];
        if (text.ContainsAnyExcept(_ipv4Characters) || text.Count('.') != bytes.Length - 1)
        {
            return null;
        }

        int count = 0;
        foreach (Range number in text.Split('.'))
        {
            if (!byte.TryParse(text[number], NumberStyles.None, CultureInfo.InvariantCulture, out bytes[count++]))
            {
                return null;
            }
        }

        return new IPAddress(bytes);
    }

    /// <summary>Also takes the other forms of .NET, such as <c>127.1</c>, and IPv6 with brackets or a zone.</summary>
    public static bool TryParseHost(string text, [NotNullWhen(true)] out IPAddress? address)
    {
        address = ParseIPv4(text);
        return address is not null || IPAddress.TryParse(text, out address);
    }

    /// <exception cref="FormatException">The text is no IP address.</exception>
    public static IPAddress ParseHost(string text) => ParseIPv4(text) ?? IPAddress.Parse(text);

    /// <summary>For a host that .NET itself will read, in a URL or as the expected name of a certificate.</summary>
    public static string WithoutLeadingZeros(string host) => ParseIPv4(host)?.ToString() ?? host;
}
