using K8sConsul.Api.Memory;

namespace K8sConsul.Server.Tests.Memory;

public sealed class PressureRuleTests
{
    private const long HeapBytes = 10_000;

    private static readonly Dictionary<char, HolderKind> _kinds = new()
    {
        ['c'] = HolderKind.Cache,
        ['i'] = HolderKind.IdleConnection,
        ['r'] = HolderKind.Transfer,
        ['b'] = HolderKind.BlockingQuery,
        ['k'] = HolderKind.KeyWatch,
    };

    [Theory]
    [InlineData("", Shortage.Heap, "")]
    [InlineData("r5000 c100 r0", Shortage.Heap, "Cache 1")]
    [InlineData("r5000 c100 r0", Shortage.Write, "Cache 1")]
    [InlineData("c99 r100 r0 r300 r200", Shortage.Heap, "OldVersion 3 4")]
    [InlineData("r100 r100", Shortage.Tight, "OldVersion 0")]
    [InlineData("c99 r0 r0 r0", Shortage.Heap, "Transfer 1 2")]
    [InlineData("r0 r99", Shortage.Heap, "Transfer 1")]
    [InlineData("k0 b0 r0", Shortage.Heap, "Transfer 2")]
    [InlineData("k0 b0 b0 k0", Shortage.Heap, "BlockingQuery 1")]
    [InlineData("k0 c99", Shortage.Heap, "KeyWatch 0")]
    [InlineData("c99 r0 r99 b0 k0", Shortage.Write, "")]
    [InlineData("b100 b500 k5000", Shortage.Tight, "")]
    [InlineData("b100 b501 k5000", Shortage.Write, "BlockingQuery 1")]
    [InlineData("k0 i0 i50 i50 i50", Shortage.Heap, "IdleConnection 2 3")]
    [InlineData("k0 i0 i50", Shortage.Heap, "KeyWatch 0")]
    [InlineData("i300 i300", Shortage.Write, "")]
    [InlineData("c99", Shortage.Heap, "")]
    public void The_larger_half_of_the_first_kind_gives_way(string holders, Shortage shortage, string expected) =>
        Assert.Equal(expected, Choose(holders, shortage, usedBytes: 8300));

    [Theory]
    [InlineData("r2000 r2000 b10", "OldVersion 0")]
    [InlineData("c500 r0 r0 b400 b300 b200 k10", "Cache 0, Transfer 1 2, BlockingQuery 3 4")]
    [InlineData("r0 b0 k10", "Transfer 0, BlockingQuery 1")]
    [InlineData("k10 k10 k10", "KeyWatch 0 1")]
    public void In_a_critical_shortage_one_round_covers_what_is_missing(string holders, string expected) =>
        Assert.Equal(expected, Choose(holders, Shortage.Critical, usedBytes: 8700));

    [Theory]
    [InlineData(0, 7000, 0, null)]
    [InlineData(0, 7001, 0, Shortage.Tight)]
    [InlineData(0, 8201, 0, Shortage.Heap)]
    [InlineData(0, 8401, 0, Shortage.Critical)]
    [InlineData(0, 5500, 3000, Shortage.Critical)]
    [InlineData(8300, 8700, 0, Shortage.Tight)]
    [InlineData(8300, 8701, 0, Shortage.Critical)]
    [InlineData(9900, 9001, 0, Shortage.Critical)]
    public void Data_above_the_thresholds_leaves_holders_some_room(long floorBytes, long liveBytes, long wantedBytes, Shortage? expected) =>
        Assert.Equal(expected, new PressureRule(HeapBytes, floorBytes).Judge(liveBytes, wantedBytes));

    [Fact]
    public void The_connections_that_have_been_idle_for_the_longest_are_closed_first()
    {
        HolderState[] idle = [.. new[] { 30, 10, 40, 20 }.Select(since => new HolderState(HolderKind.IdleConnection, 100, since))];

        Assert.Equal([1, 3], Assert.Single(new PressureRule(HeapBytes).Choose(idle, Shortage.Heap)).Positions);
    }

    [Fact]
    public void Data_that_was_admitted_ends_no_light_holder() =>
        Assert.True(new MemoryShares(HeapBytes).RestoreBytesMax < new PressureRule(HeapBytes).Threshold);

    /// <param name="holders">The letter of each holder's kind, and its estimate. The oldest comes first.</param>
    private static string Choose(string holders, Shortage shortage, long usedBytes)
    {
        HolderState[] states =
        [
            .. holders.Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(text => new HolderState(_kinds[text[0]], long.Parse(text[1..]))),
        ];
        IEnumerable<string> groups = new PressureRule(HeapBytes).Choose(states, shortage, usedBytes)
            .Select(group => $"{group.Kind} {string.Join(' ', group.Positions)}");
        return string.Join(", ", groups);
    }
}
