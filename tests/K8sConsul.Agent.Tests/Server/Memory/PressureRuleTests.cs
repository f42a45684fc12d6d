using K8sConsul.Api.Memory;

namespace K8sConsul.Server.Tests.Memory;

public sealed class PressureRuleTests
{
    private const long HeapBytes = 10_000;

    private static readonly Dictionary<char, HolderKind> _kinds = new()
    {
        ['c'] = HolderKind.Cache,
        ['r'] = HolderKind.Transfer,
        ['b'] = HolderKind.BlockingQuery,
        ['k'] = HolderKind.KeyWatch,
    };

    /// <param name="holders">The letter of each holder's kind, and its estimate. The oldest comes first.</param>
    [Theory]
    [InlineData("", Shortage.Heap, "")]
    [InlineData("r5000 c100 r0", Shortage.Heap, "Cache 1")]
    [InlineData("r5000 c100 r0", Shortage.Write, "Cache 1")]
    [InlineData("c99 r100 r0 r300 r200", Shortage.Heap, "OldVersion 3 4")]
    [InlineData("r100 r100", Shortage.Write, "OldVersion 0")]
    [InlineData("c99 r0 r0 r0", Shortage.Heap, "Transfer 1 2")]
    [InlineData("r0 r99", Shortage.Heap, "Transfer 1")]
    [InlineData("k0 b0 r0", Shortage.Heap, "Transfer 2")]
    [InlineData("k0 b0 b0 k0", Shortage.Heap, "BlockingQuery 1")]
    [InlineData("k0 c99", Shortage.Heap, "KeyWatch 0")]
    [InlineData("c99 r0 r99 b0 k0", Shortage.Write, "")]
    [InlineData("b100 b500 k5000", Shortage.Write, "")]
    [InlineData("b100 b501 k5000", Shortage.Write, "BlockingQuery 1")]
    [InlineData("c99", Shortage.Heap, "")]
    public void The_larger_half_of_the_first_kind_gives_way(string holders, Shortage shortage, string expected)
    {
        HolderState[] states =
        [
            .. holders.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(text => new HolderState(_kinds[text[0]], long.Parse(text[1..]))),
        ];

        (HolderKind kind, int[] chosen) = PressureRule.Choose(states, shortage, HeapBytes);

        Assert.Equal(expected, chosen.Length == 0 ? string.Empty : $"{kind} {string.Join(' ', chosen)}");
    }

    [Theory]
    [InlineData(0, 8200)]
    [InlineData(8300, 8700)]
    [InlineData(9900, 9000)]
    public void Data_above_the_threshold_leaves_holders_some_room(long floorBytes, long expected) =>
        Assert.Equal(expected, PressureRule.Threshold(HeapBytes, floorBytes));

    [Theory]
    [InlineData(0, 0, 8600, 8200)]
    [InlineData(0, 3000, 8600, 5600)]
    [InlineData(8500, 0, 8900, 8900)]
    [InlineData(9900, 100, 9000, 8900)]
    public void Work_waits_only_where_holders_give_way_for_it(long floorBytes, long wantedBytes, long critical, long target) => Assert.Equal(
        (critical, target),
        (PressureRule.CriticalThreshold(HeapBytes, floorBytes), PressureRule.Target(HeapBytes, floorBytes, wantedBytes)));

    [Fact]
    public void Data_that_was_admitted_is_no_pressure() =>
        Assert.True(new MemoryShares(HeapBytes).RestoreBytesMax < PressureRule.Threshold(HeapBytes, floorBytes: 0));
}
