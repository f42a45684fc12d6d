using System.Buffers;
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
            string translated = PatternCompatibility.Translate(Verbatim(pattern, captures: true));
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

    /// <summary>Without simplification, or with groups that capture, these patterns have up to four million states.</summary>
    [Theory]
    [InlineData("(", "a", ")?", 1300)]
    [InlineData("(", "a", ")*", 1300)]
    [InlineData("((", "a", ")+)?", 600)]
    [InlineData("(|", "a", ")", 1300)]
    [InlineData("(()", "a", "){0,1}", 10)]
    [InlineData("", "", "|", 4000)]
    [InlineData("(", "a?", ")", 2000)]
    public void A_count_does_not_multiply_redundant_operators(string opening, string middle, string closing, int depth)
    {
        string pattern = $"(?:{Repeated(opening, depth)}{middle}{Repeated(closing, depth)}){{1000}}b";
        PatternProgram program = PatternCompiler.Compile(new PatternParser(pattern).Parse());
        Assert.InRange(program.StateCount, 1, 4000);
        Assert.False(PatternPikeVm.Search(program, new string('a', 100), 0, [], out long steps));
        Assert.InRange(steps, 0, 500_000);
        Assert.Null(PatternCost.FindError(pattern));
        Assert.True(Compile(pattern).IsMatch("aab"));
    }

    [Theory]
    [InlineData("(", "a?", ")", 2000, true)]
    [InlineData("(", "a", ")?", 1300, true)]
    [InlineData("(?:", "^*", "|$*)*", 18, false)]
    public void A_pattern_with_too_many_states_is_refused_but_still_compiles_if_it_is_stored(
        string opening, string middle, string closing, int depth, bool captures)
    {
        string pattern = $"(?:{Repeated(opening, depth)}{middle}{Repeated(closing, depth)}){{1000}}";
        Assert.Equal($"error parsing regexp: expression too large: `{pattern}`", PatternCost.FindError(pattern, captures));
        Assert.True(GoPattern.TryCompile(pattern, out _, out _));
        Assert.InRange(Compile(pattern).StateCount, 1, 10 * GoRegex.SizeMax);
    }

    [Fact]
    public void Simplification_changes_no_result()
    {
        var random = new RandomPatterns(seed: 4, repeatsEmpty: true);
        string[] forms = ["(?:#)?", "(?:#)*", "(?:#)+", "(?:#)+?", "(?:#){1}", "(?:#){2}", "(?:|#|)", "(?:#|)", "(?:(?:)#)"];
        int simplified = 0;
        for (int round = 0; round < 10_000; round++)
        {
            string inner = forms[round % forms.Length].Replace("#", random.NextPattern(), StringComparison.Ordinal);
            string pattern = $"^{forms[round / forms.Length % forms.Length].Replace("#", inner, StringComparison.Ordinal)}$";
            string text = random.NextText();
            PatternProgram verbatim = PatternCompiler.Compile(Verbatim(pattern, captures: false));
            bool expected = verbatim.Search(text, 0, []);
            GoRegex regex = Compile(pattern);
            Assert.Equal((pattern, text, expected), (pattern, text, regex.IsMatch(text)));
            Assert.Equal((pattern, text, expected), (pattern, text, Positions(pattern, text, backtracks: true).Length > 0));
            simplified += regex.StateCount < verbatim.StateCount ? 1 : 0;
        }

        Assert.InRange(simplified, 3000, 10_000);
    }

    [Theory]
    [InlineData(1024, true)]
    [InlineData(1024 * 1024, false)]
    public void Only_small_arrays_are_kept_for_the_next_search(int length, bool isKept)
    {
        long[] rented = ArrayPool<long>.Shared.Rent(length);
        ScratchPool.Return(rented);
        Assert.Equal(isKept, ReferenceEquals(rented, ArrayPool<long>.Shared.Rent(length)));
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
        Assert.Equal(0, Allocations.Of(() => regex.IsMatch(path)));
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

    /// <summary>The last four rows exceed the limit as they are written, but not after .NET has simplified them.</summary>
    [Theory]
    [InlineData(@"^\pL{1,20}$", false, true)]
    [InlineData(@"\pL{300}", false, false)]
    [InlineData("^a{1000}b{999}", false, true)]
    [InlineData("^a{1000}b{1000}", false, false)]
    [InlineData("a{1000}b{999}", true, false)]
    [InlineData("a{1000}b{998}", true, true)]
    [InlineData("^(a{1000}b{999}c*)*", false, false)]
    [InlineData("^(a|b|c){1000}", false, true)]
    [InlineData("^((a|b|c){1000}d*)*", false, true)]
    [InlineData("^(((a|b|c){1000}d*)?)+", false, true)]
    [InlineData("((((((((((((((a+)+)+)+)+)+)+)+)+)+)+)+)+)+)+", false, true)]
    public void A_pattern_can_be_stored_only_if_earlier_releases_compile_it(string pattern, bool captures, bool isAccepted)
    {
        Assert.True(GoRegex.TryCompile(pattern, out _, out _));
        string? expected = isAccepted ? null : $"error parsing regexp: expression too large: `{pattern}`";
        Assert.Equal(expected, PatternCompatibility.FindError(pattern, captures));
    }

    /// <summary>Each pattern is padded until its bound is just within the limit, which the engine must then accept.</summary>
    [Theory]
    [InlineData("^", false, 5)]
    [InlineData("", true, 5)]
    [InlineData("", false, 1)]
    public void The_bound_of_the_size_is_never_below_the_estimate_of_the_engine(string anchor, bool captures, int factor)
    {
        var random = new RandomPatterns(seed: 3, repeatsEmpty: true);
        int filled = 0;
        for (int round = 0; round < 60; round++)
        {
            string pattern = $"{anchor}(?:{random.NextPattern()})";
            long room = (10_000 - PatternCompatibility.BoundOfEstimate(Verbatim(pattern, captures), captures)) / factor;
            PatternNode.Group padded = Verbatim(pattern + Padding((int)Math.Max(room, 0)), captures);

            // An assertion in the random part raises the factor, so such a pattern does not fit the row without one.
            if (PatternCompatibility.BoundOfEstimate(padded, captures) == 10_000)
            {
                Assert.True(PatternCompatibility.Compiles(padded, captures, standIns: null), pattern);
                filled++;
            }
        }

        Assert.InRange(filled, 10, 60);
    }

    /// <summary>Each pattern gets the longest padding that the engine accepts with stand-ins.</summary>
    [Theory]
    [InlineData(@"^\pL")]
    [InlineData(@"^(a|b|\pN){3}")]
    [InlineData(@"^(\pN|\pN)+\pN*")]
    [InlineData(@"^(\p{Lu}a|\p{Lu}b|\pN)?")]
    [InlineData(@"^(a|[^\x00-\x{ffff}\PN]){2,}")]
    public void Stand_ins_reach_the_limit_where_the_real_classes_do(string pattern)
    {
        int accepted = 0;
        for (int step = 1024; step > 0; step /= 2)
        {
            PatternNode.Group padded = Verbatim(pattern + Padding(accepted + step), captures: false);
            accepted += PatternCompatibility.Compiles(padded, captures: false, new ClassStandIns()) ? step : 0;
        }

        Assert.True(PatternCompatibility.Compiles(Verbatim(pattern + Padding(accepted), false), captures: false, standIns: null));
        Assert.False(PatternCompatibility.Compiles(Verbatim(pattern + Padding(accepted + 1), false), captures: false, standIns: null));
    }

    [Theory]
    [InlineData(@"^(a|b|c){1000}\pL", 1, true, 4_000_000)]
    [InlineData(@"\pL", 1360, false, 10_000_000)]
    public void The_check_for_earlier_releases_does_not_compile_large_classes(string part, int count, bool isAccepted, int bytesMax)
    {
        string pattern = Repeated(part, count);
        Assert.Equal(isAccepted, PatternCompatibility.FindError(pattern) is null);
        long before = GC.GetAllocatedBytesForCurrentThread();
        _ = PatternCompatibility.FindError(pattern);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, bytesMax);
    }

    private static string Repeated(string part, int count) => string.Concat(Enumerable.Repeat(part, count));

    private static string Padding(int length) => Repeated("x{1000}", length / 1000) + (length % 1000 > 0 ? $"y{{{length % 1000}}}" : "");

    private static PatternNode.Group Verbatim(string pattern, bool captures) =>
        new PatternParser(pattern, captures) { IsVerbatim = true }.Parse();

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
