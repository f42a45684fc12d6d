using System.Text;
using System.Text.RegularExpressions;

namespace K8sConsul.Go.Tests;

public sealed class PatternTests
{
    /// <summary>The expected positions are those of Go's <c>FindStringSubmatchIndex</c>, in UTF-16 units.</summary>
    [Theory]
    [InlineData("", "a", "0 0")]
    [InlineData("a|ab", "xab", "1 2")]
    [InlineData("(a|ab)(c|bcd)", "abcd", "0 4 0 1 1 4")]
    [InlineData("(?U)(a+)(a+?)", "aaaa", "0 4 0 1 1 4")]
    [InlineData("(?:(a)|b)*", "ab", "0 2 0 1")]
    [InlineData("(a)|(b)", "b", "0 1 -1 -1 0 1")]
    [InlineData("(a*)*", "b", "0 0 0 0")]
    [InlineData("(a*)+", "aa", "0 2 0 2")]
    [InlineData("(|a)*", "aa", "0 0 0 0")]
    [InlineData("(a+|)+", "b", "0 0 0 0")]
    [InlineData("(a){0}b", "ab", "1 2 -1 -1")]
    [InlineData("((a{2}b){2,}c){2}", "aabcaabaabcaabaabaabc", "4 21 11 21 17 20")]
    [InlineData("a{2,3}?", "aaa", "0 2")]
    [InlineData("^a{2,3}$", "aaaa", "")]
    [InlineData(@"(\s)", "a\n", "1 2 1 2")]
    [InlineData("a$", "a\n", "")]
    [InlineData("(?m)^b$", "a\nb\nc", "2 3")]
    [InlineData("^.$", "😀", "0 2")]
    [InlineData("[^😀]", "😀", "")]
    [InlineData("(?i)ks𐐀", "\u212a\u017f𐐨", "0 4")]
    [InlineData("(?i)[^k]", "K\u212a", "")]
    [InlineData(@"[^\pL\d]", "é1𐐀-", "4 5")]
    [InlineData(@"\P{Any}|\p{^Lu}", "Aa", "1 2")]
    public void Both_searches_find_what_Go_finds(string pattern, string text, string expected)
    {
        Assert.Equal(expected, Positions(pattern, text, backtracks: true));
        Assert.Equal(expected, Positions(pattern, text, backtracks: false));
    }

    [Theory]
    [InlineData(@"a\b", "aé", false)]
    [InlineData(@"a\b", "a\u0301", false)]
    [InlineData(@"a\b", "a😀", true)]
    [InlineData(@"(?i)\W", "k", true)]
    public void The_differences_from_Go_that_earlier_releases_had_remain(string pattern, string text, bool expected) =>
        Assert.Equal(expected, Compile(pattern).IsMatch(text));

    [Fact]
    public void Half_of_a_surrogate_pair_matches_nothing() => Assert.False(Compile(@"(?s).|[^a]|\PL|(?i)a").IsMatch("\udc00\ud800"));

    /// <summary>The reference is .NET's backtracking engine, with the translation that release 2.3 used.</summary>
    [Fact]
    public void Random_patterns_match_as_in_a_backtracking_engine()
    {
        var random = new RandomPatterns(seed: 1, repeatsEmpty: false);
        int matched = 0;
        for (int round = 0; round < 3000; round++)
        {
            string pattern = random.NextPattern();
            string translated = PatternCompatibility.Translate(new PatternParser(pattern, captures: true).Parse());
            var reference = new Regex(translated, RegexOptions.ExplicitCapture, Regex.InfiniteMatchTimeout);
            for (int i = 0; i < 6; i++)
            {
                string text = random.NextText();
                Match match = reference.Match(text);
                IEnumerable<string> groups = match.Groups.Values.Select(
                    static group => group.Success ? $"{group.Index} {group.Index + group.Length}" : "-1 -1");
                string expected = match.Success ? string.Join(' ', groups) : "";
                Assert.Equal((pattern, text, expected), (pattern, text, Positions(pattern, text, backtracks: true)));
                Assert.Equal((pattern, text, match.Success), (pattern, text, Compile(pattern).IsMatch(text)));
                matched += match.Success ? 1 : 0;
            }
        }

        Assert.InRange(matched, 4000, 14_000);
    }

    [Fact]
    public void Both_searches_agree_on_random_patterns()
    {
        var random = new RandomPatterns(seed: 2, repeatsEmpty: true);
        for (int round = 0; round < 10_000; round++)
        {
            string pattern = random.NextPattern();
            string text = random.NextText() + random.NextText();
            string expected = Positions(pattern, text, backtracks: true);
            Assert.Equal((pattern, text, expected), (pattern, text, Positions(pattern, text, backtracks: false)));
        }
    }

    [Fact]
    public void A_class_of_all_letters_matches_exactly_the_letters()
    {
        GoRegex letter = Compile(@"^\pL$");
        IEnumerable<Rune> runes = Enumerable.Range(0, 0x110000).Where(Rune.IsValid).Select(value => new Rune(value));
        Assert.DoesNotContain(runes, rune => letter.IsMatch(rune.ToString()) != Rune.IsLetter(rune));
    }

    [Fact]
    public void Groups_are_right_after_a_long_repetition()
    {
        Assert.True(GoPattern.TryCompile("(x)(?:(a)|(b))*(y)?", out GoPattern? pattern, out _));
        string text = "xb" + new string('a', 100_000);
        Assert.Equal([text, "x", "a", "b", ""], pattern.FindGroups(text));
    }

    [Theory]
    [InlineData("(a+)+b")]
    [InlineData("(a|a|aa)*b")]
    [InlineData("(a*)*(a*)*(a*)*b")]
    [InlineData("(a?){30}a{30}b")]
    [InlineData("((a{1,5}){1,5}){2,}b")]
    [InlineData(".*.*.*.*=")]
    public void A_search_takes_a_bounded_number_of_steps_for_each_character(string pattern)
    {
        PatternProgram program = PatternCompiler.Compile(new PatternParser(pattern, captures: true).Parse());
        foreach (int length in (int[])[100, 1000, 10_000])
        {
            string text = new('a', length);
            long bound = 2L * program.StateCount * (length + 1);
            Assert.False(PatternBacktracker.Search(program, text, 0, [], out long steps));
            Assert.InRange(steps, length, bound);
            Assert.False(PatternPikeVm.Search(program, text, 0, [], out steps));
            Assert.InRange(steps, length, bound);
        }
    }

    [Theory]
    [InlineData(10)]
    [InlineData(1000)]
    [InlineData(100_000)]
    public void A_match_allocates_nothing(int length)
    {
        GoRegex regex = Compile(@"\A(?:/api/v[0-9]{1,2}/(\pL|_)+/.*)\z");
        string path = $"/api/v2/{new string('é', length)}/orders";
        Assert.True(regex.IsMatch(path));
        long before = GC.GetAllocatedBytesForCurrentThread();
        bool isMatch = regex.IsMatch(path);
        Assert.Equal((true, 0L), (isMatch, GC.GetAllocatedBytesForCurrentThread() - before));
    }

    /// <summary>The sizes are those of the objects on a 64-bit runtime.</summary>
    [Theory]
    [InlineData("a")]
    [InlineData("^*")]
    [InlineData("|")]
    [InlineData(@"\W")]
    [InlineData(@"(?i)[\pL\W]")]
    [InlineData("(?:a{0,9}){0,5}")]
    public void A_compiled_pattern_stays_within_the_size_that_its_text_predicts(string part)
    {
        string pattern = string.Concat(Enumerable.Repeat(part, 200));
        long size = 88;
        foreach (PatternInstruction instruction in PatternCompiler.Compile(new PatternParser(pattern).Parse()).Code)
        {
            size += System.Runtime.CompilerServices.Unsafe.SizeOf<PatternInstruction>();
            size += instruction.Class is null ? 0 : 96 + (8 * RuneSet.Words.Complement().Ranges.Length);
        }

        Assert.InRange(size, 200, GoRegex.SizeBytesOf(pattern));
    }

    [Theory]
    [InlineData("(", ")", 2000)]
    [InlineData("(", ")*", 1300)]
    [InlineData("(|", ")", 1300)]
    public void Deep_nesting_needs_no_deep_stack(string opening, string closing, int depth)
    {
        string pattern = string.Concat(Enumerable.Repeat(opening, depth)) + "a" + string.Concat(Enumerable.Repeat(closing, depth)) + "$";
        List<string> found = [];
        var thread = new Thread(
            () => found = [Positions(pattern, "a", true), Positions(pattern, "a", false), PatternCompatibility.FindError(pattern) ?? ""],
            maxStackSize: 128 * 1024);
        thread.Start();
        thread.Join();
        string expected = string.Join(' ', Enumerable.Repeat("0 1", depth + 1));
        Assert.Equal([expected, expected, ""], found);
    }

    /// <summary>The last two rows exceed the limit as they are written, but not after .NET has simplified them.</summary>
    [Theory]
    [InlineData(@"^\pL{1,20}$", false, true)]
    [InlineData(@"\pL{300}", false, false)]
    [InlineData("^a{1000}b{999}", false, true)]
    [InlineData("^a{1000}b{1000}", false, false)]
    [InlineData("a{1000}b{999}", true, false)]
    [InlineData("a{1000}b{998}", true, true)]
    [InlineData("^(a|b|c){1000}", false, true)]
    [InlineData("((((((((((((((a+)+)+)+)+)+)+)+)+)+)+)+)+)+)+", false, true)]
    public void A_pattern_can_be_stored_only_if_earlier_releases_compile_it(string pattern, bool captures, bool isAccepted)
    {
        Assert.True(GoRegex.TryCompile(pattern, out _, out _));
        string? expected = isAccepted ? null : $"error parsing regexp: expression too large: `{pattern}`";
        Assert.Equal(expected, PatternCompatibility.FindError(pattern, captures));
    }

    /// <summary>Each pattern is padded until its bound is just within the limit, which the engine must then accept.</summary>
    [Fact]
    public void The_bound_of_the_size_is_never_below_the_estimate_of_the_engine()
    {
        var random = new RandomPatterns(seed: 3, repeatsEmpty: true);
        for (int round = 0; round < 60; round++)
        {
            string pattern = $"^(?:{random.NextPattern()})";
            bool captures = round % 2 == 0;
            long room = (10_000 - PatternCompatibility.BoundOfEstimate(new PatternParser(pattern, captures).Parse(), captures)) / 5;
            if (room >= 0)
            {
                pattern += $"x{{{room / 2}}}y{{{room - (room / 2)}}}";
                PatternNode.Group padded = new PatternParser(pattern, captures).Parse();
                Assert.Null(Record.Exception(() => PatternCompatibility.Compile(padded, captures)));
            }
        }
    }

    private static GoRegex Compile(string pattern)
    {
        Assert.True(GoRegex.TryCompile(pattern, out GoRegex? regex, out string? error), error);
        return regex;
    }

    private static string Positions(string pattern, string text, bool backtracks)
    {
        var parser = new PatternParser(pattern, captures: true);
        PatternProgram program = PatternCompiler.Compile(parser.Parse());
        int[] slots = new int[2 * parser.GroupNames.Count];
        bool isMatch = backtracks
            ? PatternBacktracker.Search(program, text, 0, slots, out _)
            : PatternPikeVm.Search(program, text, 0, slots, out _);
        return isMatch ? string.Join(' ', slots) : "";
    }
}
