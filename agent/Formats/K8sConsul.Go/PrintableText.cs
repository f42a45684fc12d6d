using System.Globalization;
using System.Text;

namespace K8sConsul.Go;

/// <summary>
/// Makes text safe for logs and terminals. A character that ends a line, starts a terminal command or reorders the text around it becomes
/// an escape such as <c>\n</c> or <c>\x1b</c>. All other characters stay, including quotes and backslashes.
/// </summary>
public static class PrintableText
{
    /// <summary>Whether the control character at the start of the text belongs to the layout.</summary>
    private delegate bool LayoutRule(ReadOnlySpan<char> rest);

    /// <summary>For a name, an ID or another value that must stay on one line.</summary>
    public static string Line(string? text) => Escape(text ?? string.Empty, static _ => false);

    /// <summary>For text with a layout of its own: it keeps tabs and line ends.</summary>
    public static string Lines(string text) => Escape(text, static rest => rest is ['\n' or '\t', ..] or ['\r', '\n', ..]);

    /// <summary>
    /// For an error message, in which names and layout can no longer be told apart. It keeps the line ends of Go's lists of errors: those
    /// before an item, an empty line, a closing parenthesis or the end. A name therefore cannot begin a message of its own.
    /// </summary>
    public static string Message(string text) => Escape(text, static rest => rest
        is ['\t', ..] or ['\n'] or ['\n', '\n' or ')', ..] or ['\n', '*', ' ', ..] or ['\n', '\t', '*', ' ', ..]);

    private static string Escape(string text, LayoutRule isLayout)
    {
        StringBuilder? escaped = null;
        for (int i = 0; i < text.Length; i++)
        {
            char next = text[i];
            if (!IsActive(next) || isLayout(text.AsSpan(i)))
            {
                escaped?.Append(next);
                continue;
            }

            escaped ??= new StringBuilder(text.Length + 16).Append(text, 0, i);
            if (next < ' ')
            {
                GoText.AppendEscaped(escaped, new Rune(next), quote: '"');
            }
            else
            {
                // JSON may contain these characters unescaped, and this form keeps its meaning.
                escaped.Append(CultureInfo.InvariantCulture, $"\\u{(int)next:x4}");
            }
        }

        return escaped?.ToString() ?? text;
    }

    /// <summary>Control characters, Unicode's line and paragraph separators, and its bidirectional overrides and isolates.</summary>
    private static bool IsActive(char letter) =>
        char.IsControl(letter) || letter is (>= '\u2028' and <= '\u202e') or (>= '\u2066' and <= '\u2069');
}
