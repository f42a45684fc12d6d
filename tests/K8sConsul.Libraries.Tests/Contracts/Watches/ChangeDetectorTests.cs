using System.Text;
using K8sConsul.Contracts.Watches;

namespace K8sConsul.Contracts.Tests.Watches;

public sealed class ChangeDetectorTests
{
    private const string First = """{"a":["x","y"],"b":["z"]}""";

    private readonly ChangeDetector<string> _detector = new(Encoding.UTF8.GetBytes);

    public ChangeDetectorTests() => Assert.Equal(ResultChange.Changed, _detector.Compare(5, First));

    [Theory]
    [InlineData(5, First, false, "None")]
    [InlineData(6, First, true, "None")]
    [InlineData(5, """{"a":["x","w"],"b":["z"]}""", false, "Changed")]
    [InlineData(5, """{"a":["x","z"],"b":["y"]}""", false, "Changed")]
    [InlineData(5, """{"a":["y","x"],"b":["z"]}""", false, "None")]
    [InlineData(6, """{"a":["y","x"],"b":["z"]}""", false, "Changed")]
    [InlineData(6, """{"a":["x","y"]}""", false, "Changed")]
    [InlineData(6, """{"a":["x","y"]}""", true, "Shortened")]
    [InlineData(5, """{"a":["x","y"]}""", false, "Shortened")]
    [InlineData(4, """{"a":["x","y"]}""", false, "Shortened")]
    public void The_result_decides_and_its_order_counts_only_after_a_write(ulong index, string result, bool isReset, string change) =>
        Assert.Equal(change, _detector.Compare(index, new string(result.AsSpan()), isReset).ToString());

    [Fact]
    public void An_order_that_was_ignored_is_a_change_at_the_next_write()
    {
        const string Reordered = """{"a":["y","x"],"b":["z"]}""";
        Assert.Equal(ResultChange.None, _detector.Compare(5, Reordered));
        Assert.Equal(ResultChange.Changed, _detector.Compare(6, Reordered));
    }
}
