using System.Diagnostics.CodeAnalysis;

namespace K8sConsul.Go;

/// <summary>
/// A regular expression in Go's syntax (RE2) that tests whether a text contains a match, in time that is linear in the text.
/// Threads may share it. For positions and groups there is <see cref="GoPattern"/>.
/// </summary>
public sealed class GoRegex
{
    /// <summary>Longest regular expression, in UTF-16 units.</summary>
    public const int LengthMax = 4 * 1024;

    /// <summary>
    /// The most characters, classes and assertions that a regular expression may expand to; <c>(a{100}){10}</c> has 1,000.
    /// Operators and groups do not count here. <see cref="PatternCost"/> limits all states.
    /// </summary>
    public const int SizeMax = 20_000;

    private readonly PatternProgram _program;

    private GoRegex(PatternProgram program) => _program = program;

    /// <summary>The number of states. A search visits each at most once for each character of the text.</summary>
    public int StateCount => _program.StateCount;

    /// <summary>Checks and compiles a pattern. One that will be stored must also pass <see cref="PatternCompatibility"/>.</summary>
    /// <param name="pattern">In the syntax of Go's <c>regexp</c> package.</param>
    /// <param name="error">If it is invalid, Go's text, such as <c>error parsing regexp: missing closing ): `(`</c>.</param>
    public static bool TryCompile(
        string pattern,
        [NotNullWhen(true)] out GoRegex? regex,
        [NotNullWhen(false)] out string? error,
        PatternDialect dialect = PatternDialect.Stable)
    {
        ArgumentNullException.ThrowIfNull(pattern);
        regex = null;
        try
        {
            regex = new GoRegex(PatternCompiler.Compile(new PatternParser(pattern) { Dialect = dialect }.Parse()));
            error = null;
            return true;
        }
        catch (GoRegexSyntaxException refusal)
        {
            error = refusal.Message;
            return false;
        }
    }

    /// <summary>An upper bound of the memory that a compiled pattern of the stable dialect retains. Matching adds nothing to it.</summary>
    public static int SizeBytesOf(string pattern)
    {
        ArgumentNullException.ThrowIfNull(pattern);

        // Two characters compile to at most three instructions. A class has objects of its own, and begins with "[" or "\".
        int classes = pattern.AsSpan().Count('[') + pattern.AsSpan().Count('\\');
        return 128 + (PatternInstruction.SizeBytes * 3 / 2 * pattern.Length) + (128 * classes);
    }

    public bool IsMatch(string text) => _program.Search(text, 0, []);

    /// <param name="budget">Its exception ends a search that takes too many steps. Null for no limit.</param>
    public bool IsMatch(string text, SearchBudget? budget) => _program.Search(text, 0, [], budget);

    public bool IsMatch(ReadOnlySpan<char> text) => _program.Search(text, 0, []);
}
