using System.Globalization;
using System.Text;
using K8sConsul.Cli.Commands.Kv.History;

namespace K8sConsul.Cli.Tests.KeyHistory;

public sealed class ValueDifferenceTests
{
    [Theory]
    [InlineData("a", "a", "")]
    [InlineData("a", "b", "@@ -1 +1 @@|-a|+b")]
    [InlineData("", "a\nb\n", "@@ -0,0 +1,2 @@|+a|+b")]
    [InlineData("a", "", "@@ -1 +0,0 @@|-a")]
    [InlineData("", "\n", "@@ -0,0 +1 @@|+")]
    [InlineData("a", "a\nb", "@@ -1 +1,2 @@| a|+b")]
    [InlineData("a", "a\n", "The final line end is added.")]
    [InlineData("a\n", "b", "@@ -1 +1 @@|-a|+b|The final line end is removed.")]
    [InlineData("a\r\n", "a\n", @"@@ -1 +1 @@|-a\r|+a")]
    [InlineData("a", "a ", "@@ -1 +1 @@|-a|+a ")]
    [InlineData("a", "\u001b[2J\tb", "@@ -1 +1 @@|-a|+\\x1b[2J\tb")]
    [InlineData("a", "a\0b", "Binary data: 1 bytes before, 3 bytes after.")]
    [InlineData("x\n1\n2\n3\n4\n5\n6\nx", "y\n1\n2\n3\n4\n5\n6\ny", "@@ -1,8 +1,8 @@|-x|+y| 1| 2| 3| 4| 5| 6|-x|+y")]
    [InlineData("x\n1\n2\n3\n4\n5\n6\n7\nx", "1\n2\n3\n4\n5\n6\n7\ny", "@@ -1,4 +1,3 @@|-x| 1| 2| 3|@@ -6,4 +5,4 @@| 5| 6| 7|-x|+y")]
    public void Every_changed_byte_is_visible(string before, string after, string expected) =>
        Assert.Equal(expected, string.Join('|', Between(before, after)));

    [Fact]
    [Searched]
    public void Applying_the_hunks_gives_the_new_value()
    {
        foreach (int seed in FreshSeed.RangeOr(0, count: 2000))
        {
            var random = new Random(seed);
            List<string> before = [.. Enumerable.Range(0, random.Next(40)).Select(_ => $"{random.Next(5)}")];
            List<string> after = [.. before.SelectMany(line => Enumerable.Repeat(line, random.Next(8) == 0 ? random.Next(3) : 1))];
            after.Insert(random.Next(after.Count + 1), "new");

            Assert.Equal(after, Patch(before, Between(TextOf(before), TextOf(after))));
        }
    }

    [Fact]
    public void Too_many_different_lines_are_one_block_with_its_context()
    {
        List<string> before = [.. Enumerable.Range(0, 2 * ValueDifference.SearchedLinesMax).Select(static line => $"{line}")];
        List<string> after = [.. before];
        after[100] = "first";
        after[^100] = "last";

        List<string> lines = Between(TextOf(before), TextOf(after));

        Assert.Single(lines, static line => line.StartsWith('@'));
        Assert.Equal([" 97", " 98", " 99", "-100", "-101"], lines[1..6]);
        Assert.Equal(after, Patch(before, lines));
    }

    private static string TextOf(List<string> lines) => string.Concat(lines.Select(static line => line + "\n"));

    private static List<string> Between(string before, string after) =>
        ValueDifference.Between(Encoding.UTF8.GetBytes(before), Encoding.UTF8.GetBytes(after));

    private static List<string> Patch(List<string> before, List<string> difference)
    {
        List<string> after = [];
        int position = 0;
        foreach (string line in difference)
        {
            if (line.Split(' ') is ["@@", var oldRange, var newRange, "@@"])
            {
                after.AddRange(before[position..StartOf(oldRange)]);
                position = StartOf(oldRange);
                Assert.Equal(after.Count, StartOf(newRange));
                continue;
            }

            if (line[0] != '+')
            {
                Assert.Equal(before[position++], line[1..]);
            }

            if (line[0] != '-')
            {
                after.Add(line[1..]);
            }
        }

        return [.. after, .. before[position..]];
    }

    private static int StartOf(string range) =>
        int.Parse(range[1..].Split(',')[0], CultureInfo.InvariantCulture) - (range.EndsWith(",0", StringComparison.Ordinal) ? 0 : 1);
}
