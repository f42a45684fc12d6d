using K8sConsul.Chaos.Checks;

namespace K8sConsul.Chaos.Tests;

/// <summary>In these histories, version N is written at index 10 N, between the seconds N and N + 0.5.</summary>
public sealed class SubjectCheckerTests
{
    private static readonly Transaction[] _commits = [.. Enumerable.Range(1, 10).Select(Commit)];
    private static readonly SubjectChecker _checker = new(_commits);

    [Fact]
    public void A_watcher_may_skip_versions_and_see_one_twice()
    {
        WatchHistory watch = Watch(Seen(0), Seen(3), Seen(3) with { Index = 39 }, Seen(10));
        Assert.Null(_checker.CheckStates(watch with { IsCurrent = true }));
        Assert.Null(SubjectChecker.CheckOrder(watch));
        Assert.Null(SubjectChecker.CheckFinalState(watch, 10));
        Assert.Null(_checker.CheckTransactions(10));
    }

    [Theory]
    [InlineData("head=10 slot2=4 slot3=6 slot4=8")]
    [InlineData("head=10 slot1=2 slot2=4 slot3=6 slot4=8 slot5=10")]
    [InlineData("head=9 slot2=4 slot3=6 slot4=8 slot5=10")]
    [InlineData("head=10 slot2=4 slot3=6 slot4=8 slot5=10 stray=stray")]
    public void A_lost_change_or_foreign_data_is_found(string content)
    {
        var seen = new Observation(content, 100, Second(10), Second(11));
        Assert.Contains("version 10 is [head=10 slot2=4 slot3=6 slot4=8 slot5=10]", _checker.CheckStates(Watch(seen)));
    }

    [Theory]
    [InlineData(29ul, "written at index 30")]
    [InlineData(40ul, "replaced it at index 40")]
    public void An_index_at_which_the_content_was_not_current_is_found(ulong index, string reason) =>
        Assert.Contains(reason, _checker.CheckStates(Watch(Seen(3) with { Index = index })));

    [Fact]
    public void The_catalog_may_have_the_index_of_a_change_that_it_does_not_show()
    {
        var seen = new Observation("slot1=2", 30, Second(3), Second(4));
        Assert.Null(_checker.CheckStates(Watch(seen) with { Source = Source.Catalog }));
        Assert.NotNull(_checker.CheckStates(Watch(seen with { Index = 40 }) with { Source = Source.Catalog }));
    }

    [Fact]
    public void A_version_needs_an_earlier_transaction_that_may_have_committed()
    {
        Transaction unknown = Commit(11) with { Index = null };
        Assert.Null(new SubjectChecker([unknown]).CheckStates(Watch(Seen(11))));
        Assert.Contains("no transaction", new SubjectChecker([unknown with { MustFail = true }]).CheckStates(Watch(Seen(11))));
        Assert.Contains("no transaction", new SubjectChecker([unknown with { Invoked = Second(20) }]).CheckStates(Watch(Seen(11))));
        Assert.Contains("no transaction", _checker.CheckStates(Watch(Seen(11))));
    }

    [Fact]
    public void Only_a_stale_read_may_miss_an_acknowledged_version()
    {
        WatchHistory watch = Watch(Seen(3) with { Invoked = Second(5), Returned = Second(6) });
        Assert.Null(_checker.CheckStates(watch));
        Assert.Contains("acknowledged before", _checker.CheckStates(watch with { IsCurrent = true }));
    }

    [Fact]
    public void An_unknown_outcome_hides_no_violation_that_other_commits_prove()
    {
        var checker = new SubjectChecker([Commit(2), Commit(3) with { Index = null }, Commit(4) with { Index = null }, Commit(5)]);
        Assert.Null(checker.CheckStates(Watch(Seen(3) with { Index = 21 }, Seen(3) with { Index = 49 })));
        Assert.Contains("written at index 20", checker.CheckStates(Watch(Seen(3) with { Index = 19 })));
        Assert.Contains("replaced it at index 50", checker.CheckStates(Watch(Seen(3) with { Index = 50 })));

        WatchHistory late = Watch(Seen(3) with { Invoked = Second(6), Returned = Second(7) }) with { IsCurrent = true };
        Assert.Contains("acknowledged before", checker.CheckStates(late));
    }

    [Fact]
    public void Going_back_is_found_only_where_an_order_is_promised()
    {
        Observation unordered = Seen(2) with { OrderedWithin = null };
        Assert.Null(SubjectChecker.CheckOrder(Watch(Seen(4), unordered, Seen(3) with { OrderedWithin = "start 2" })));
        Assert.Contains("went back", SubjectChecker.CheckOrder(Watch(Seen(4), unordered, Seen(3) with { Index = 40 })));
        Assert.Contains("went back", SubjectChecker.CheckOrder(Watch(Seen(4) with { Index = 41 }, Seen(4))));
    }

    [Fact]
    public void A_watcher_that_misses_the_last_change_is_found()
    {
        Assert.Contains("stayed at", SubjectChecker.CheckFinalState(Watch(Seen(9)), 10));
        Assert.Contains("never got", SubjectChecker.CheckFinalState(Watch(), 10));
    }

    [Fact]
    public void A_commit_that_is_repeated_reordered_forbidden_or_lost_is_found()
    {
        Assert.Contains("conflicting", With(Commit(10) with { Index = 101 }));
        Assert.Contains("conflicting", With(Commit(11) with { Index = 99 }));
        Assert.Contains("must fail", With(Commit(11) with { MustFail = true }));
        Assert.Contains("lost", With(Commit(12)));
        Assert.Null(With(Commit(10) with { Index = null }));

        static string? With(Transaction other) => new SubjectChecker([.. _commits, other]).CheckTransactions(11);
    }

    private static TimeSpan Second(double second) => TimeSpan.FromSeconds(second);

    private static Transaction Commit(int version) => new(version, Second(version), Second(version + 0.5)) { Index = (ulong)version * 10 };

    private static Observation Seen(int version) =>
        new(Versions.ContentOf(version, Source.Health), (ulong)version * 10, Second(version), Second(version + 1))
        {
            OrderedWithin = "start 1",
        };

    private static WatchHistory Watch(params Observation[] observations) => new("watcher", Source.Health, IsCurrent: false, observations);
}
