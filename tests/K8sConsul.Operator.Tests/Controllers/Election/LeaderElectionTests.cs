using K8sConsul.Controllers.Election;
using K8sConsul.Controllers.Tests.Support;

namespace K8sConsul.Controllers.Tests.Election;

public sealed class LeaderElectionTests : IAsyncLifetime
{
    private FakeApiServer _server = null!;
    private Copies _copies = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await FakeApiServer.StartAsync();
        _copies = new Copies(_server);
    }

    public async ValueTask DisposeAsync()
    {
        await _copies.DisposeAsync();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task One_copy_works_and_the_next_one_follows_when_it_died()
    {
        Copy first = await StartAsync("a");
        await StartAsync("b");
        await _copies.PassAsync(60);
        Assert.Equal("a", _copies.Working);
        _copies.Kill(first);
        await _copies.PassAsync(12);
        Assert.Equal("", _copies.Working);
        await _copies.PassAsync(6);
        Assert.Equal("b", _copies.Working);
        Assert.Equal(1, (int?)_server.Store.Read(Copies.Lease)!["spec"]!["leaseTransitions"]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_copy_that_stops_leaves_the_lease_to_the_next_one_at_once(bool isLastAnswerLost)
    {
        Copy first = await StartAsync("a");
        await StartAsync("b");
        if (isLastAnswerLost)
        {
            // The lease is newer than the holder knows.
            _server.Faults["a"] = Fault.AnswerLost;
            await _copies.PassAsync(2);
            _server.Faults["a"] = Fault.None;
        }

        Assert.True(await first.StopAsync());
        await _copies.PassAsync(2);
        Assert.Equal("b", _copies.Working);
        Assert.Equal(1, _copies.Most);
    }

    [Fact]
    public async Task Work_that_is_done_releases_the_lease()
    {
        var done = new TaskCompletionSource();
        Copy first = _copies.Start("a", done.Task);
        await first.RestAsync();
        done.SetResult();
        Assert.True(await first.Running.WaitAsync(Eventually.Timeout));
        await StartAsync("b");
        Assert.Equal("b", _copies.Working);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_copy_that_is_cut_off_stops_its_work_before_another_begins(bool isHung)
    {
        Copy first = await StartAsync("a");
        await StartAsync("b");
        first.IsHung = isHung;
        _server.Faults["a"] = Fault.Refused;
        await _copies.PassAsync(9);
        Assert.Equal("a", _copies.Working);
        await _copies.PassAsync(4);
        Assert.Equal("", _copies.Working);
        Assert.False(await first.Running.WaitAsync(Eventually.Timeout));
        await _copies.PassAsync(5);
        Assert.Equal("b", _copies.Working);
    }

    [Fact]
    public async Task The_holder_renews_the_lease_without_reading_it()
    {
        await StartAsync("a");
        HeldAnswer read = _server.HoldNext("GET");
        read.Released.SetResult();
        await _copies.PassAsync(20);
        Assert.Equal("a", _copies.Working);
        Assert.False(read.Reached.Task.IsCompleted);
    }

    [Fact]
    public async Task A_lease_that_somebody_else_took_stops_the_work()
    {
        Copy first = await StartAsync("a");
        _server.Store.Handle("PATCH", Copies.Lease, """{"spec":{"holderIdentity":"b"}}""");
        await _copies.PassAsync(2);
        Assert.Equal("", _copies.Working);
        Assert.False(await first.Running.WaitAsync(Eventually.Timeout));
        Assert.Equal("b", (string?)_server.Store.Read(Copies.Lease)!["spec"]!["holderIdentity"]);
    }

    [Fact]
    public async Task An_answer_that_comes_after_the_lease_ran_out_starts_no_work()
    {
        HeldAnswer answer = _server.HoldNext("POST");
        Copy late = _copies.Start("a");
        await answer.Reached.Task.WaitAsync(Eventually.Timeout);
        _server.Faults["a"] = Fault.Refused;
        late.Time.Advance(LeaseRule.Duration * 2);
        await using var others = new Copies(_server);
        await others.Start("b").RestAsync();
        await others.PassAsync(17);
        Assert.Equal("b", others.Working);
        answer.Released.SetResult();
        await late.RestAsync();
        Assert.Equal(0, _copies.Most);
    }

    [Fact]
    public async Task A_lease_counts_from_the_request_not_from_its_late_answer()
    {
        Copy first = await StartAsync("a");
        HeldAnswer answer = _server.HoldNext("PUT");
        first.Time.Advance(LeaseRule.Retry);
        await answer.Reached.Task.WaitAsync(Eventually.Timeout);
        first.Time.Advance(TimeSpan.FromSeconds(4));
        answer.Released.SetResult();
        await first.RestAsync();
        _server.Faults["a"] = Fault.Refused;
        await _copies.PassAsync(5);
        Assert.Equal("a", _copies.Working);
        await _copies.PassAsync(2);
        Assert.Equal("", _copies.Working);
    }

    /// <summary>Copies are cut off, hang, lose answers, die and stop by a seed. Each seed gives the same run again.</summary>
    [Theory]
    [SearchedData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    public async Task Whatever_happens_there_are_never_two_leaders_and_in_the_end_there_is_one(int seed)
    {
        var random = new Random(seed);
        int leaders = 0;
        string last = "";
        Copy[] copies = [await StartAsync("0"), await StartAsync("1"), await StartAsync("2")];
        int started = copies.Length;
        for (int second = 0; second < 300; second++)
        {
            int chosen = random.Next(copies.Length);
            Copy copy = copies[chosen];
            int what = random.Next(60);
            if (what < 12)
            {
                copy.IsHung = what < 2;
                _server.Faults[copy.Name] = what < 4 ? Fault.Refused : what < 6 ? Fault.AnswerLost : Fault.None;
            }
            else if (what == 12)
            {
                _copies.Kill(copy);
                copies[chosen] = await StartAsync($"{started++}");
            }
            else if (what == 13 || copy.Running.IsCompleted)
            {
                await copy.StopAsync();
                copies[chosen] = await StartAsync($"{started++}");
            }

            await _copies.PassAsync(1);
            Assert.True(_copies.Most <= 1, $"seed {seed}, second {second}: two copies work");
            if (_copies.Working.Length > 0 && _copies.Working != last)
            {
                last = _copies.Working;
                leaders++;
            }
        }

        _server.Faults.Clear();
        foreach (Copy copy in copies)
        {
            copy.IsHung = false;
        }

        await StartAsync("last");
        await _copies.PassAsync(30);
        Assert.NotEmpty(_copies.Working);
        Assert.Equal(1, _copies.Most);
        SeedCoverage.Require(leaders > 2, $"seed {seed}: the history has only {leaders} leaders");
    }

    private async Task<Copy> StartAsync(string name)
    {
        Copy copy = _copies.Start(name);
        await copy.RestAsync();
        return copy;
    }
}
