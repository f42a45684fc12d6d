namespace K8sConsul.Go.Tests;

/// <summary>Where templates follow Go, and filters and stored rules keep the meaning of release 2.3.</summary>
public sealed class PatternDialectTests
{
    /// <summary>The Kelvin sign and the long s are cases of <c>k</c> and <c>s</c>.</summary>
    [Theory]
    [InlineData(@"(?i)\W", "k", false)]
    [InlineData(@"(?i)\W", "\u212a", false)]
    [InlineData(@"(?i)[\W_]", "S", false)]
    [InlineData(@"(?i)[^\W]", "s", true)]
    [InlineData(@"(?i)[[:^alpha:]]", "s", false)]
    [InlineData(@"(?i)[[:^lower:]]", "A", false)]
    [InlineData(@"(?i)\p{^Ll}", "a", false)]
    [InlineData(@"(?i)\P{Lu}", "ä", false)]
    [InlineData(@"(?i)[^\P{Lu}]", "a", true)]
    [InlineData(@"a\b", "aé", true)]
    [InlineData(@"\bé", "é", false)]
    [InlineData(@"a\B", "aé", false)]
    public void The_dialects_match_differently(string pattern, string text, bool inGo)
    {
        Assert.Equal(inGo, Compile(pattern, PatternDialect.Go).IsMatch(text));
        Assert.Equal(!inGo, Compile(pattern, PatternDialect.Stable).IsMatch(text));
    }

    [Theory]
    [InlineData(@"^\p{Greek}+$", "αΩ", "αa")]
    [InlineData(@"^\p{Han}+$", "北京\U00020000", "の")]
    [InlineData(@"^[\p{Cyrillic}\d]+$", "я1", "r1")]
    [InlineData(@"\P{Latin}", "1", "größe")]
    [InlineData(@"\p{^Old_Italic}", "a", "\U00010300")]
    [InlineData(@"(?i)\p{Greek}", "\u00b5", "m")]
    [InlineData(@"(?i)\P{Greek}", "m", "\u00b5")]
    [InlineData("(?<name>a)b", "ab", "b")]
    public void Only_Gos_dialect_has_scripts_and_the_short_name_of_a_group(string pattern, string matching, string other)
    {
        GoRegex regex = Compile(pattern, PatternDialect.Go);

        Assert.Equal((true, false), (regex.IsMatch(matching), regex.IsMatch(other)));
        Assert.False(GoRegex.TryCompile(pattern, out _, out _));
    }

    [Theory]
    [InlineData(@"\p{Gree}", @"invalid character class range: `\p{Gree}`")]
    [InlineData(@"\p{}", @"invalid character class range: `\p{}`")]
    [InlineData("(?<>a)", "invalid named capture: `(?<>`")]
    [InlineData("(?<=a)b", "invalid named capture: `(?<=a)b`")]
    [InlineData("(?<", "invalid or unsupported Perl syntax: `(?<`")]
    public void Gos_dialect_refuses_what_Go_refuses(string pattern, string reason)
    {
        Assert.False(GoRegex.TryCompile(pattern, out _, out string? error, PatternDialect.Go));
        Assert.Equal("error parsing regexp: " + reason, error);
    }

    private static GoRegex Compile(string pattern, PatternDialect dialect)
    {
        Assert.True(GoRegex.TryCompile(pattern, out GoRegex? regex, out string? error, dialect), error);
        return regex;
    }
}
