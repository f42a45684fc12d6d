using System.Text;
using K8sConsul.Go;

namespace K8sConsul.Api;

/// <summary>
/// Tells the caller of a successful write what it left undone. A header carries it, so the status and the body stay those of Consul.
/// </summary>
public static class ResponseWarnings
{
    /// <summary>Its value is percent-encoded UTF-8, with one warning on each line.</summary>
    public const string Header = "X-Consul-Warning";

    /// <summary>Reverse proxies commonly take 4 KiB for all headers of a response.</summary>
    public const int LengthMax = 2048;

    private const string Ellipsis = "...";

    /// <summary>Adds warnings before those that the response already has.</summary>
    /// <param name="warnings">Full sentences that say only what the request's token may know. Nulls are left out.</param>
    public static ApiResponse WithWarnings(this ApiResponse response, params IEnumerable<string?> warnings)
    {
        string text = string.Join('\n', warnings.OfType<string>().Select(static warning => PrintableText.Line(warning)));
        if (text.Length == 0)
        {
            return response;
        }

        if (response.Headers.FirstOrDefault(static header => header.Key == Header).Value is { } earlier)
        {
            text += '\n' + Uri.UnescapeDataString(earlier);
        }

        return response.WithoutHeader(Header).WithHeader(Header, Encode(text));
    }

    /// <summary>The warning for deleting what does not exist.</summary>
    /// <param name="noun">Such as <c>config entry</c>.</param>
    public static string NothingDeleted(string noun, string name) =>
        $"The {noun} {GoText.Quote(name)} does not exist, so nothing was deleted.";

    private static string Encode(string text)
    {
        var encoded = new StringBuilder();
        foreach (Rune rune in text.EnumerateRunes())
        {
            string piece = rune.Value is >= ' ' and <= '~' and not '%' ? rune.ToString() : Uri.EscapeDataString(rune.ToString());
            if (encoded.Length + piece.Length > LengthMax - Ellipsis.Length)
            {
                return encoded.Append(Ellipsis).ToString();
            }

            encoded.Append(piece);
        }

        return encoded.ToString();
    }
}
