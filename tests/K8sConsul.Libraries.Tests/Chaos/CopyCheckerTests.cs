using K8sConsul.Chaos.Checks;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Chaos.Tests;

public sealed class CopyCheckerTests
{
    /// <summary>The copy has the index 5. A key is a letter, followed by the index that wrote it.</summary>
    [Theory]
    [InlineData("a1 b5", "a1 b5", 5, null)]
    [InlineData("a1 b5", "a1 b6 c7", 7, null)]
    [InlineData("a1 b5", "a1", 6, null)]
    [InlineData("a1 b5", "a1", 5, "has b=")]
    [InlineData("a1", "a1 b5 c7", 7, "lacks b=")]
    [InlineData("a1 b4", "a1 b5", 5, "lacks b=")]
    [InlineData("b5 a1", "a1 b5", 5, "another order")]
    [InlineData("a1 a1", "a1", 1, "twice")]
    public void Only_later_writes_may_explain_a_difference(string copy, string listing, ulong listingIndex, string? violation)
    {
        string? found = CopyChecker.Compare(Keys(copy), 5, Keys(listing), listingIndex);

        Assert.Equal(violation is null, found is null);
        Assert.Contains(violation ?? string.Empty, found ?? string.Empty);
    }

    private static KvPair[] Keys(string text) =>
        [.. text.Split(' ').Select(key => new KvPair { Key = key[..1], ModifyIndex = ulong.Parse(key[1..]) })];
}
