using System.Text.RegularExpressions;

namespace K8sConsul.Tidy.Tests;

/// <summary>A limit on elapsed time makes a test fail on a busy machine.</summary>
public sealed partial class TestTimingTests
{
    /// <summary>Count steps or allocations, use a fake clock, or choose an input on which the wrong algorithm never finishes.</summary>
    [Fact]
    public void No_test_sets_its_own_limit_on_elapsed_time()
    {
        IEnumerable<string> found =
            from file in TestFiles()
            from line in File.ReadLines(file).Index()
            where TimeLimit().IsMatch(line.Item)
            select $"{Repository.Relative(file)}:{line.Index + 1}: {line.Item.Trim()}";

        Assert.Empty(found);
    }

    [Theory]
    [InlineData("Assert.True(watch.Elapsed < TimeSpan.FromSeconds(5));", true)]
    [InlineData("Assert.True(Stopwatch.GetElapsedTime(started) <= limit);", true)]
    [InlineData("Assert.InRange(watch.ElapsedMilliseconds, 0, 500);", true)]
    [InlineData("await run.WaitAsync(TimeSpan.FromSeconds(4));", true)]
    [InlineData("[Fact(Timeout = 5000)]", true)]
    [InlineData("Assert.True(watch.Elapsed < Eventually.Timeout, what);", false)]
    [InlineData("Assert.True(watch.Elapsed >= RoundTrip);", false)]
    [InlineData("await signal.WaitAsync(TimeSpan.FromSeconds(1), fakeTime, token);", false)]
    public void Only_upper_limits_on_real_time_are_found(string line, bool isFound) => Assert.Equal(isFound, TimeLimit().IsMatch(line));

    private static IEnumerable<string> TestFiles() => Repository.Files("*.cs", "tests")
        .Where(file => Repository.Relative(file).Contains(".Tests" + Path.DirectorySeparatorChar, StringComparison.Ordinal))
        .Where(file => Path.GetFileNameWithoutExtension(file) != nameof(TestTimingTests));

    [GeneratedRegex(
        """
        Assert\.True\(.*(Elapsed|ProcessorTime|TickCount)[\w.]*(\(\w*\))?\s<=?\s(?!Eventually\.Timeout)
        | Assert\.InRange\([\w.]*(Elapsed|ProcessorTime|TickCount)
        | \.WaitAsync\(TimeSpan\.From(Milliseconds\([\d_]+|Seconds\([1-5]?\d)\)\)
        | \[(Fact|Theory)\(.*Timeout\s=
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture | RegexOptions.CultureInvariant)]
    private static partial Regex TimeLimit();
}
