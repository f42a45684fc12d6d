using System.Text;
using System.Text.RegularExpressions;

namespace K8sConsul.Template.Functions;

/// <summary>Words within texts: their case, their beginnings, lines of them.</summary>
internal static partial class SprigWords
{
    // Chinese characters are no letters here, but one kind with symbols.
    private const string Chinese = @"\u3400-\u4d85\u4e00-\u9fcc";
    private const string Small = @"[\p{L}-[\p{Lu}" + Chinese + "]]";

    public static void AddTo(TemplateFunctions functions)
    {
        functions
            .Add("nospace", (string text) => string.Concat(text.Where(c => !char.IsWhiteSpace(c))))
            .Add("initials", (string text) => Initials(text))
            .Add("swapcase", (string text) => SwapCase(text))
            .AddWithCall("wrap", (TemplateCall call, nint width, string text) => Wrap(call, text, width, "\n", breaksWords: false))
            .AddWithCall("wrapWith", (TemplateCall call, nint width, string separator, string text)
                => Wrap(call, text, width, separator, breaksWords: true))
            .AddWithCall("snakecase", (TemplateCall call, string text) => Joined(call, text, '_'))
            .AddWithCall("kebabcase", (TemplateCall call, string text) => Joined(call, text, '-'))
            .Add("camelcase", (string text) => Camel(text));
    }

    private static string Initials(string text)
    {
        var initials = new StringBuilder();
        bool first = true;
        foreach (Rune rune in text.EnumerateRunes())
        {
            if (first && !Rune.IsWhiteSpace(rune))
            {
                initials.Append(rune.ToString());
            }

            first = Rune.IsWhiteSpace(rune);
        }

        return initials.ToString();
    }

    /// <summary>Capitals become small; small ones become capitals, title ones at the beginning of a word.</summary>
    private static string SwapCase(string text)
    {
        var swapped = new StringBuilder(text.Length);
        foreach (Rune rune in text.EnumerateRunes())
        {
            swapped.Append((Rune.IsUpper(rune) ? Rune.ToLowerInvariant(rune) : Rune.IsLower(rune) ? Rune.ToUpperInvariant(rune) : rune).ToString());
        }

        return swapped.ToString();
    }

    private static string Wrap(TemplateCall call, string text, nint width, string separator, bool breaksWords)
    {
        int limit = (int)Math.Clamp(width, 1, int.MaxValue);
        separator = separator.Length > 0 ? separator : "\n";
        var lines = new StringBuilder();
        int at = 0;
        call.CountSteps(text.Length);
        while (text.Length - at > limit)
        {
            if (text[at] == ' ')
            {
                at++;
                continue;
            }

            int space = text.LastIndexOf(' ', at + limit, limit + 1);
            int end = space >= at ? space : breaksWords ? at + limit : text.IndexOf(' ', at + limit);
            if (end < 0)
            {
                break;
            }

            call.CountSteps(1 + ((end - at) / 16));
            lines.Append(text, at, end - at).Append(separator);
            call.CheckLength(lines.Length);
            at = space >= at || !breaksWords ? end + 1 : end;
        }

        return lines.Append(text, at, text.Length - at).ToString();
    }

    /// <summary>Each word with one capital, in front. Of the marks between two words the last is dropped.</summary>
    private static string Camel(string text)
    {
        int start = 0;
        while (start < text.Length && IsMark(text[start]))
        {
            start++;
        }

        var camel = new StringBuilder(text, 0, start, text.Length);
        bool startsWord = true;
        bool isCapitals = false;
        for (int i = start; i < text.Length; i++)
        {
            char c = text[i];
            if (IsMark(c))
            {
                startsWord = true;
                bool isLast = i + 1 < text.Length && !IsMark(text[i + 1]);
                camel.Append(isLast ? "" : c.ToString());
                continue;
            }

            isCapitals = char.IsUpper(c) && (startsWord || isCapitals);
            camel.Append(startsWord ? char.ToUpperInvariant(c) : isCapitals ? char.ToLowerInvariant(c) : c);
            startsWord = false;
        }

        return camel.ToString();
    }

    private static bool IsMark(char c) => c is '_' or '-' || char.IsWhiteSpace(c);

    /// <summary>Words in small letters with a mark between. A number belongs to the word before it, or to the small letters behind.</summary>
    private static string Joined(TemplateCall call, string text, char mark)
    {
        call.CountSteps(text.Length);
        var joined = new StringBuilder(text.Length + 8);
        bool afterWord = false;
        foreach (Match part in Parts().Matches(text))
        {
            if (part.Groups["marks"].Success)
            {
                joined.Append(mark, part.Length);
                afterWord = false;
                continue;
            }

            bool isWord = !part.Groups["signs"].Success;
            if (afterWord && isWord && !part.Groups["number"].Success)
            {
                joined.Append(mark);
            }

            joined.Append(part.Value.ToLowerInvariant());
            afterWord = isWord;
        }

        return joined.ToString();
    }

    // Capitals in a row are a word, less the last one if small letters follow it: HTTPServer.
    [GeneratedRegex(
        @"(?<marks>[\s_\-]+)|(?<signs>\p{P}+)|\p{Lu}+(?!" + Small + @")|\p{Lu}?" + Small + "+"
            + @"|(?<number>\p{N}+)(?!\p{N}|" + Small + @")|\p{N}(\p{N}|" + Small + ")*"
            + @"|[^\s\p{P}\p{N}-[\p{L}-[" + Chinese + "]]]+",
        RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Parts();
}
