using System.Text;

namespace K8sConsul.Hcl.Tests;

/// <summary>Texts whose cost in stack, memory or time could grow faster than their length.</summary>
public sealed class HostileTextTests
{
    [Theory]
    [InlineData(1, 200, true)]
    [InlineData(1, 201, false)]
    [InlineData(1, 100_000, false)]
    [InlineData(100, 2, true)]
    [InlineData(100, 3, false)]
    public void Labels_count_as_nesting(int blocks, int keysPerBlock, bool accepted)
    {
        string source = Repeat(Repeat("a ", keysPerBlock) + "{", blocks) + Repeat("}", blocks);
        string error = HclParser.Parse(Encoding.UTF8.GetBytes(source)).Error;
        Assert.Equal(accepted, error.Length == 0);
        Assert.Equal(!accepted, error.EndsWith("more than 200 levels of nesting"));
    }

    [Fact]
    public void A_mistake_in_deep_lists_needs_little_stack()
    {
        string error = string.Empty;
        var thread = new Thread(() => error = Trees.ParseHcl("a = " + Repeat("[", 200)), maxStackSize: 512 * 1024);
        thread.Start();
        thread.Join();
        Assert.StartsWith("At 1:6: error while trying to parse list within list: At 1:7: error while", error);
        Assert.EndsWith("unexpected token while parsing list: EOF", error);
    }

    [Fact]
    public void A_forgiven_mistake_in_a_list_is_not_named_in_a_later_error()
    {
        Assert.Equal("At 2:1: no object keys found!", Trees.ParseHcl("a { b = [[ } }\n="));
    }

    [Fact]
    public void A_long_key_is_not_copied_for_each_value_below_it()
    {
        byte[] source = Encoding.UTF8.GetBytes($"{Repeat("k", 10_000)} = [{Repeat("1,", 5_000)}]");
        Assert.InRange(AllocatedBy(() => Assert.NotNull(HclParser.Parse(source).Root)), 0, 200 * source.Length);
    }

    [Fact]
    public void A_long_key_is_not_printed_for_each_of_its_labels()
    {
        byte[] source = Encoding.UTF8.GetBytes($"{{\"{Repeat("k", 10_000)}\": {{ {Repeat("\"a\": {},", 1_000)} }} }}");
        Assert.InRange(HclPrinter.TryPrint(source, name => name, out _)!.Length, 1, 2 * source.Length);
    }

    /// <summary>Each look at a quoted key allocates its text, so the allocation shows how often the items were searched.</summary>
    [Fact]
    public void Labelled_blocks_with_different_keys_are_grouped_in_one_pass()
    {
        byte[] source = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Range(0, 2_000).Select(i => $"\"key{i}\" label {{}}\n")));
        Assert.InRange(AllocatedBy(() => Assert.NotNull(HclParser.Parse(source).Root)), 0, 500 * source.Length);
    }

    private static string Repeat(string part, int count) => string.Concat(Enumerable.Repeat(part, count));

    private static long AllocatedBy(Action action)
    {
        long before = GC.GetAllocatedBytesForCurrentThread();
        action();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }
}
