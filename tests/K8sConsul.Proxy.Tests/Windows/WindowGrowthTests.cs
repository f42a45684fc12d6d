using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Tests.Windows;

public sealed class WindowGrowthTests
{
    private const int BaseBytes = 384 * 1024;
    private const int GrantBytes = BaseBytes / 4;
    private const int Mebibyte = 1024 * 1024;

    private static readonly TimeSpan _roundTrip = TimeSpan.FromMilliseconds(80);

    private readonly ManualTime _time = new();

    [Fact]
    public void A_window_that_limits_its_transfer_more_than_doubles_in_each_round_trip_up_to_the_maximum()
    {
        var transfer = new Transfer(new WindowBudget(), _time);

        for (int round = 0; round < 5; round++)
        {
            int before = transfer.WindowBytes;
            Run(rounds: 1, transfer);
            Assert.InRange(transfer.WindowBytes, Math.Min(2 * before, WindowGrowth.WindowBytesMax), WindowGrowth.WindowBytesMax);
        }

        Assert.Equal(WindowGrowth.WindowBytesMax, transfer.WindowBytes);
    }

    [Theory]
    [InlineData(GrantBytes)]
    [InlineData(10 * GrantBytes)]
    public void A_window_shrinks_to_what_a_slower_sender_needs(int bytesPerRound)
    {
        var budget = new WindowBudget();
        var transfer = new Transfer(budget, _time);
        Run(rounds: 6, transfer);

        transfer.SentPerRound = bytesPerRound;
        Run(rounds: 200, transfer);

        Assert.Equal(Math.Max(BaseBytes, 3 * bytesPerRound), transfer.WindowBytes);
        Assert.Equal(transfer.WindowBytes - BaseBytes, budget.UsedBytes);
    }

    [Fact]
    public void A_window_stops_growing_when_its_reader_falls_behind()
    {
        var transfer = new Transfer(new WindowBudget(), _time) { ReadPerRound = 2 * GrantBytes };

        Run(rounds: 20, transfer);

        Assert.Equal(BaseBytes, transfer.WindowBytes);
    }

    [Fact]
    public void A_window_returns_to_its_base_if_the_peer_turns_out_to_be_near()
    {
        var transfer = new Transfer(new WindowBudget(), _time);
        Run(rounds: 3, transfer);

        transfer.RoundTrip = null;
        Run(rounds: 1, transfer);

        Assert.Equal(BaseBytes, transfer.WindowBytes);
    }

    [Fact]
    public void Streams_that_pause_with_grown_windows_never_hold_more_than_the_budget()
    {
        WindowBudget budget = WindowBudget.Within(memoryBytes: static () => 96 * Mebibyte);
        List<Transfer> paused = [];

        for (int i = 0; i < 50; i++)
        {
            paused.Add(new Transfer(budget, _time));
            Run(rounds: 6, paused[^1]);
        }

        Assert.Equal(paused.Sum(transfer => transfer.WindowBytes - BaseBytes), budget.UsedBytes);
        Assert.InRange(budget.UsedBytes, 11 * Mebibyte, 12 * Mebibyte);
        Assert.All(paused, transfer => Assert.True(transfer.WindowBytes >= BaseBytes));
        paused.ForEach(transfer => transfer.Growth.Release());
        Assert.Equal(0, budget.UsedBytes);
    }

    [Fact]
    public void A_running_transfer_shares_the_budget_with_later_ones()
    {
        var budget = new WindowBudget(16 * Mebibyte);
        var first = new Transfer(budget, _time);
        Run(rounds: 6, first);

        Transfer[] all = [first, new(budget, _time), new(budget, _time)];
        Run(rounds: 20, all);

        Assert.All(all, transfer => Assert.InRange(transfer.Growth.ExtraBytes, 3 * Mebibyte, 5 * Mebibyte));
    }

    private void Run(int rounds, params Transfer[] transfers)
    {
        for (int round = 0; round < rounds; round++)
        {
            Array.ForEach(transfers, transfer => transfer.RunRound());
            _time.Advance(_roundTrip);
        }
    }

    /// <summary>In each round trip, the sender uses what was granted in the one before.</summary>
    private sealed class Transfer(WindowBudget budget, TimeProvider time)
    {
        private int _granted = BaseBytes;
        private int _unread;

        public WindowGrowth Growth { get; } = new(budget, time);

        public TimeSpan? RoundTrip { get; set; } = _roundTrip;

        public int SentPerRound { get; set; } = int.MaxValue;

        public int ReadPerRound { get; init; } = int.MaxValue;

        /// <summary>What the sender can make the receiver hold.</summary>
        public int WindowBytes => _granted + _unread;

        public void RunRound()
        {
            int sent = Math.Min(_granted, SentPerRound);
            int readable = Math.Min(_unread + sent, ReadPerRound);
            _granted -= sent;
            _unread += sent - readable;
            for (; readable > 0; readable -= GrantBytes)
            {
                _granted += Growth.Grant(Math.Min(readable, GrantBytes), _unread, BaseBytes, RoundTrip);
            }
        }
    }
}
