using System.Buffers;
using K8sConsul.Go;
using Microsoft.Net.Http.Headers;

namespace K8sConsul.Agent.Http;

/// <summary>The rules for <c>http_config.response_headers</c>. Every response has these headers, so one mistake would fail all.</summary>
internal static class ConfiguredHeaders
{
    /// <summary>The characters of a token (RFC 9110, section 5.6.2).</summary>
    private static readonly SearchValues<char> _nameCharacters =
        SearchValues.Create("!#$%&'*+-.^_`|~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");

    /// <returns>Why no response can have this header, or null. The text omits the value, which may be a secret.</returns>
    public static string? FindError(string name, string value)
    {
        string key = $"http_config.response_headers[{GoText.Quote(name)}]";
        if (name.Length == 0 || name.AsSpan().ContainsAnyExcept(_nameCharacters))
        {
            return $"{key}: this is not a valid name of a header";
        }

        if (!value.All(static character => character is '\t' or (>= ' ' and <= '~')))
        {
            return $"{key}: the value can only have printable ASCII characters, and no line break";
        }

        return BreaksFraming(name, value) ? $"{key}: the agent sets this header itself" : null;
    }

    /// <summary>A length that is a number does no harm, because the real length replaces it.</summary>
    private static bool BreaksFraming(string name, string value) =>
        name.Equals(HeaderNames.ContentLength, StringComparison.OrdinalIgnoreCase)
            ? !HeaderUtilities.TryParseNonNegativeInt64(value, out _)
            : name.Equals(HeaderNames.TransferEncoding, StringComparison.OrdinalIgnoreCase)
                && value.Contains("chunked", StringComparison.OrdinalIgnoreCase);
}
