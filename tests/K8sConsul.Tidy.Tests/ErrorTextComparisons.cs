using System.Text.RegularExpressions;

namespace K8sConsul.Tidy.Tests;

/// <summary>Finds the places in C# sources that compare a string with the text of an error.</summary>
/// <remarks>
/// A comparison with a literal or a constant counts if the other side is named like an error's text (<c>failure.Message</c>), or if
/// the literal is a phrase from an error that the sources raise. The second rule finds a text that was copied to a variable first.
/// </remarks>
internal static partial class ErrorTextComparisons
{
    private const string Literal = """\$?"(?<literal>(?:[^"\\\n]|\\.)*)"(?:u8)?""";
    private const string Operand = $@"(?:{Literal}|(?<constant>(?:[A-Z]\w*\.)*_?\w+)(?![\w.(]))";
    private const string Operands = $@"\(?{Operand}(?:\s+or\s+{Operand})*";
    private const string Subject = @"(?<![\w.?!()])(?<subject>[\w.?!()]+)";
    private const string Methods = "Contains|StartsWith|EndsWith|IndexOf|LastIndexOf|Equals|SequenceEqual|Replace";
    private const int TimeoutMs = 60_000;

    /// <param name="sources">The text of each file, by its path.</param>
    public static List<(string Path, int Line, string Text)> Find(IReadOnlyDictionary<string, string> sources)
    {
        Dictionary<string, string> code = sources.ToDictionary(
            file => file.Key, file => Comment().Replace(file.Value, string.Empty), StringComparer.Ordinal);
        ILookup<string, string> constants = code
            .SelectMany(file => Constant().Matches(file.Value).Select(match => (Type: TypeOf(file.Key), Match: match)))
            .ToLookup(one => $"{one.Type}.{one.Match.Groups["name"]}", one => one.Match.Groups["literal"].Value, StringComparer.Ordinal);
        string errors = string.Join('\n', code.SelectMany(file => RaisedTexts(file.Key, file.Value, constants)));

        List<(string, int, string)> found = [];
        foreach ((string path, string source) in code)
        {
            foreach (Match comparison in Comparison().Matches(source))
            {
                bool isErrorSubject = ErrorSubject().IsMatch(comparison.Groups["subject"].Value);
                foreach (string text in TextsOf(comparison, path, constants).Where(text => text.Any(char.IsLetter)))
                {
                    if (isErrorSubject || (Phrase().IsMatch(text) && errors.Contains(text, StringComparison.Ordinal)))
                    {
                        found.Add((path, source.AsSpan(0, comparison.Index).Count('\n') + 1, text));
                    }
                }
            }
        }

        return found;
    }

    private static IEnumerable<string> RaisedTexts(string path, string source, ILookup<string, string> constants) =>
        Raise().Matches(source)
            .SelectMany(statement => AnyOperand().Matches(statement.Value))
            .SelectMany(operand => TextsOf(operand, path, constants));

    private static IEnumerable<string> TextsOf(Match match, string path, ILookup<string, string> constants)
    {
        IEnumerable<string> names = match.Groups["constant"].Captures
            .Select(name => name.Value.Contains('.', StringComparison.Ordinal) ? name.Value : $"{TypeOf(path)}.{name.Value}");
        return match.Groups["literal"].Captures.Select(literal => literal.Value).Concat(names.SelectMany(name => constants[name]));
    }

    /// <summary>A file is named after its type, as in <c>Type.cs</c> and <c>Type.Part.cs</c>.</summary>
    private static string TypeOf(string path) => Path.GetFileName(path).Split('.')[0];

    [GeneratedRegex(@"^[ ]*//.*$", RegexOptions.Multiline, TimeoutMs)]
    private static partial Regex Comment();

    [GeneratedRegex($@"(?:const|static readonly) string (?<name>\w+) =\s*{Literal};", RegexOptions.None, TimeoutMs)]
    private static partial Regex Constant();

    [GeneratedRegex(
        @"(?:\bthrow |Exception\b[^;{\n]*=>|ApiResponse\.(?:Text|Refusal)\()(?:""(?:[^""\\\n]|\\.)*""|[^;])*",
        RegexOptions.None,
        TimeoutMs)]
    private static partial Regex Raise();

    [GeneratedRegex(Operand, RegexOptions.None, TimeoutMs)]
    private static partial Regex AnyOperand();

    [GeneratedRegex(
        $@"(?:string\.Equals|Regex\.IsMatch)\((?<subject>[\w.?!()]+),\s*{Operand}"
        + $@"|{Subject}\s*\.(?:{Methods})\(\s*{Operand}"
        + $@"|{Subject}\s+(?:==|!=|is not|is)\s+{Operands}"
        + $@"|\{{(?:[^{{}}();]*,)?\s*(?<subject>Message|Body|BodyText|Detail|Error):\s*{Operands}"
        + $@"|\bcase\s+{Operands}"
        + $@"|{Subject}\s+switch\s*\{{\s*{Operands}",
        RegexOptions.None,
        TimeoutMs)]
    private static partial Regex Comparison();

    [GeneratedRegex(
        @"(?:\b(?:Message|Body|BodyText|Detail|Error|message|error|warning)|\brefusal\.Text)[?!)]*(?:\.Span|\.AsSpan\(\))?$",
        RegexOptions.None,
        TimeoutMs)]
    private static partial Regex ErrorSubject();

    /// <summary>Three words, or two that begin a sentence. Two words in lower case are usually a name, such as "prepared query".</summary>
    [GeneratedRegex(@"^[A-Z]\w* \w|\w \w+:? \w", RegexOptions.None, TimeoutMs)]
    private static partial Regex Phrase();
}
