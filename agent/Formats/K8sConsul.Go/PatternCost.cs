namespace K8sConsul.Go;

/// <summary>
/// Limits the work of a search, which visits each state at most once for each character. The limit is for patterns that arrive in a
/// request or by gossip. It is not applied when a stored pattern is compiled, because that one must keep its meaning.
/// </summary>
public static class PatternCost
{
    /// <summary>The most states of one pattern, and of all patterns of one filter together. <c>.{1,1000}</c> has about 2,000.</summary>
    public const int StateCountMax = 100_000;

    /// <summary>Returns why the pattern is invalid or has too many states, or null.</summary>
    /// <param name="captures">True if it is used as a <see cref="GoPattern"/>, and false for a <see cref="GoRegex"/>.</param>
    public static string? FindError(string pattern, bool captures = false)
    {
        ArgumentNullException.ThrowIfNull(pattern);
        try
        {
            PatternProgram program = PatternCompiler.Compile(new PatternParser(pattern, captures).Parse());
            return program.StateCount > StateCountMax ? new GoRegexSyntaxException("expression too large", pattern).Message : null;
        }
        catch (GoRegexSyntaxException refusal)
        {
            return refusal.Message;
        }
    }
}
