using System.Text;

namespace K8sConsul.Mesh;

/// <summary>Finds the text that a regular expression spells out. It is an estimate, and does not parse the pattern.</summary>
internal static class PatternText
{
    /// <summary>The characters before the first one with a special meaning: <c>/a.b/</c> for <c>^/a\.b/c?</c>.</summary>
    public static string BeginningOf(string pattern)
    {
        var text = new StringBuilder();
        ReadOnlySpan<char> rest = pattern.AsSpan().TrimStart('^');
        while (!rest.IsEmpty)
        {
            bool isEscaped = rest is ['\\', var escaped, ..] && !char.IsAsciiLetterOrDigit(escaped);
            int length = isEscaped ? 2 : 1;
            bool isSpecial = !isEscaped && @"\.+*?()|[]{}^$".Contains(rest[0], StringComparison.Ordinal);
            if (isSpecial || rest[length..] is ['?' or '*' or '{', ..])
            {
                break;
            }

            text.Append(rest[length - 1]);
            rest = rest[length..];
        }

        return text.ToString();
    }

    /// <summary>The letters outside of escapes, brackets and braces: <c>aB</c> for <c>/a/[A-Z]\d+B</c>.</summary>
    public static string LettersOf(string pattern)
    {
        var letters = new StringBuilder();
        char? closing = null;
        for (int i = 0; i < pattern.Length; i++)
        {
            char next = pattern[i];
            if (next == '\\')
            {
                i++;
            }
            else if (next == closing)
            {
                closing = null;
            }
            else if (closing is null && next is '[' or '{')
            {
                closing = next == '[' ? ']' : '}';
            }
            else if (closing is null && char.IsLetter(next))
            {
                letters.Append(next);
            }
        }

        return letters.ToString();
    }

    /// <summary>Whether a pattern is that of a guard, apart from case, a final slash, and a final <c>/.*</c> of the guard.</summary>
    public static bool IsSpellingOf(string pattern, string guard)
    {
        ReadOnlySpan<char> own = Trim(pattern);
        ReadOnlySpan<char> other = Trim(guard);
        return !own.IsEmpty && other.StartsWith(own, StringComparison.OrdinalIgnoreCase) && other[own.Length..] is "" or "/.*";

        static ReadOnlySpan<char> Trim(string text) => text.AsSpan().TrimStart('^').TrimEnd('$').TrimEnd('/');
    }
}
