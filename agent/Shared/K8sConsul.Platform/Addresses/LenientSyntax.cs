using System.Text;
using System.Text.RegularExpressions;

namespace K8sConsul.Addresses;

/// <summary>
/// Releases up to 2.0 accepted some spellings that Go refuses or reads differently, such as <c>GetInterfaceIP"eth0"</c> and
/// <c>limit 08</c>. This class rewrites them to Go's syntax, so that existing configurations keep their results.
/// </summary>
internal static partial class LenientSyntax
{
    /// <summary>A quoted string, a raw string, a name, a decimal integer or an opening parenthesis.</summary>
    private const string OperandPattern = """(?>"(?:[^"\\]|\\.)*"|`[^`]*`|[A-Za-z_]\w*|[+-]?[0-9]+(?!\w)|\()""";

    private const string CommentPattern = """\{\{(?=/\*).*?\*/\}\}""";
    private const string ActionPattern = """\{\{(?:-(?=\s))?(?>(?:[ \t\r\n|)]|""" + OperandPattern + """)*)(?:(?<=\s)-)?\}\}""";
    private const string TextPattern = """(?:(?!\{\{).)+""";
    private const RegexOptions Options = RegexOptions.Singleline | RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant;

    /// <summary>Rewrites a template that consists of text, comments and plain pipelines. Any other template is unchanged.</summary>
    public static string Normalize(string template)
    {
        Match match = PlainTemplate().Match(template);
        if (!match.Success)
        {
            return template;
        }

        string[] parts = [.. match.Groups["part"].Captures.Select(part => part.Value)];
        var result = new StringBuilder();
        for (int i = 0; i < parts.Length; i++)
        {
            string part = parts[i];
            if (part.StartsWith("{{/*", StringComparison.Ordinal))
            {
                // A comment ended only at "*/}}". In Go it ends at the first "*/".
                result.Append("{{/*").Append(' ', Math.Max(0, part.Length - "{{/**/}}".Length)).Append("*/}}");
            }
            else if (part.StartsWith("{{", StringComparison.Ordinal))
            {
                result.Append(Operand().Replace(part, operand => NormalizeOperand(part, operand)));
            }
            else
            {
                result.Append(NormalizeText(part, parts.ElementAtOrDefault(i - 1), parts.ElementAtOrDefault(i + 1)));
            }
        }

        return result.ToString();
    }

    private static string NormalizeOperand(string action, Match operand)
    {
        string text = operand.Value;
        if (text[0] == '`' && text.Contains('\r', StringComparison.Ordinal))
        {
            // Go drops carriage returns from a raw string.
            text = Go.GoText.Quote(text[1..^1]);
        }
        else if (char.IsAsciiDigit(text[^1]) && text[0] is '+' or '-' or (>= '0' and <= '9'))
        {
            // Go reads a number with a leading zero as octal.
            text = LeadingZeros().Replace(text, string.Empty);
        }

        // Go requires a space between two operands.
        char before = action[operand.Index - 1];
        bool followsOperand = char.IsAsciiLetterOrDigit(before) || before is '_' or '"' or '`' or ')';
        return followsOperand ? " " + text : text;
    }

    /// <summary>
    /// A trim marker removed all Unicode white space, and in Go it removes only ASCII. Spaces take the place of those characters, so that
    /// the columns in error texts stay the same.
    /// </summary>
    private static string NormalizeText(string text, string? previous, string? next)
    {
        if (previous is not null && previous.EndsWith("-}}", StringComparison.Ordinal))
        {
            text = text.TrimStart().PadLeft(text.Length);
        }

        if (next is ['{', '{', '-', char afterMarker, ..] && char.IsWhiteSpace(afterMarker))
        {
            text = text.TrimEnd().PadRight(text.Length);
        }

        return text;
    }

    // The groups are atomic, so a match takes linear time.
    [GeneratedRegex($@"\A(?>(?<part>{CommentPattern}|{ActionPattern}|{TextPattern})*)\z", Options, Timeout.Infinite)]
    private static partial Regex PlainTemplate();

    [GeneratedRegex(OperandPattern, Options, Timeout.Infinite)]
    private static partial Regex Operand();

    [GeneratedRegex("(?<=^[+-]?)0+(?=[0-9])", Options, Timeout.Infinite)]
    private static partial Regex LeadingZeros();
}
