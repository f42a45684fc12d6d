using K8sConsul.Agent.Views;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;
using K8sConsul.Server.Tests.Support;
using K8sConsul.State;

namespace K8sConsul.Agent.Tests.Views;

/// <summary>What a server holds for subscriptions, on a heap of 4 MiB whose content the test sets.</summary>
public sealed class FeedMemoryTests
{
    private const int Services = 20;
    private const int Instances = 200;

    private readonly ManualTime _time = new();
    private readonly FakeHeap _heap = new(4 * 1024 * 1024);
    private readonly MemoryBudget _budget;
    private readonly TestReplica _server;
    private readonly ViewStore _views;

    public FeedMemoryTests()
    {
        _budget = new MemoryBudget(_heap, _time);
        _server = new TestReplica(_time, memory: _budget);
        _views = new ViewStore(new ViewOptions(), _time);
        for (int i = 0; i < Services * Instances; i++)
        {
            _server.Apply(TestReplica.Register(i % Instances, $"s{i / Instances}"));
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Feeds_beyond_the_share_are_refused_and_none_counts_as_data(bool sharesCopies)
    {
        View<HealthRecord>[] views = OpenAll();
        using TestLink link = sharesCopies ? new TestLink(_views, _server) : TestLink.WithoutSharing(_views, _server);
        List<SubscribeResponse> responses = link.Sync();
        Assert.InRange(views.Count(static view => view.IsClosed), 1, Services - 1);
        Assert.Equal(views.Where(static view => view.IsClosed).Select(static view => view.Id), responses.SelectMany(r => r.OutOfMemory));
        Assert.InRange(_budget.Subscriptions.UsedBytes, 1, _budget.Subscriptions.CapacityBytes);

        View<HealthRecord> small = _views.Open(Topics.ServiceHealth, "other", TestReplica.Token)!;
        link.Sync();
        Assert.NotNull(small.Current);

        _heap.Set(liveBytes: _budget.Subscriptions.UsedBytes);
        Assert.True(_budget.Data.TryGrow(_budget.Shares.DataBytesMaxFor(long.MaxValue)));
    }

    [Fact]
    public void A_refused_subject_is_not_built_again_for_a_while()
    {
        View<HealthRecord>[] views = OpenAll();
        using var link = new TestLink(_views, _server);
        link.Sync();
        string refused = views[^1].Key.Subject;
        Assert.Null(_views.Open(Topics.ServiceHealth, refused, TestReplica.Token));

        // An agent of 2.2 asks again at once.
        using SubscriptionSession old = _server.Hub.OpenSession();
        int feeds = _server.Hub.FeedCount;
        var again = new Subscription { Id = 1, Topic = Topics.ServiceHealth.Name, Subject = refused, Token = TestReplica.Token };
        old.Handle(new SubscribeRequest { Add = { again } });
        Assert.Equal(feeds, _server.Hub.FeedCount);
        Assert.Equal([1UL], Assert.Single(old.Poll()).Closed);

        _views.Clear();
        _time.Advance(SubscriptionLimits.RefusalPeriod);
        View<HealthRecord> later = _views.Open(Topics.ServiceHealth, refused, TestReplica.Token)!;
        link.Sync();
        Assert.Equal(Instances, later.Current!.Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Feeds_give_way_to_data_but_not_to_garbage(bool isGarbage)
    {
        View<HealthRecord>[] views = OpenAll(count: 4);
        using var link = new TestLink(_views, _server);
        link.Sync();
        long used = _budget.Subscriptions.UsedBytes;
        long full = _budget.Shares.DataBytesMax;
        _heap.Set(liveBytes: used + (isGarbage ? 0 : full), garbageBytes: isGarbage ? full : 0);
        await Eventually.TrueAsync(() => _budget.Data.Confirm() is not null, "the heap is collected");

        _time.Advance(SubscriptionLimits.HeartbeatInterval);
        link.Sync();
        Assert.Equal(!isGarbage, views.Any(static view => view.IsClosed));
        Assert.InRange(_budget.Subscriptions.UsedBytes, 0, isGarbage ? used : _budget.Shares.SubscriptionBytesMax(full));
    }

    [Fact]
    public void Without_room_for_large_responses_a_snapshot_arrives_in_small_ones()
    {
        View<HealthRecord> view = OpenAll(count: 1)[0];
        _budget.Subscriptions.CountSending(_budget.Shares.SubscriptionSendBytesMax);
        using var link = new TestLink(_views, _server);
        Assert.All(link.Sync(), static response => Assert.InRange(response.CalculateSize(), 1, 2 * SubscriptionLimits.SmallResponseBytes));
        Assert.Equal(Instances, view.Current!.Count);
    }

    [Fact]
    public void Garbage_refuses_no_feed_while_its_collection_runs()
    {
        _heap.Set(liveBytes: 0, garbageBytes: _budget.Shares.DataBytesMax);
        _heap.Collection = new TaskCompletionSource().Task;
        View<HealthRecord> view = OpenAll(count: 1)[0];
        using var link = new TestLink(_views, _server);
        link.Sync();
        Assert.Equal(Instances, view.Current?.Count);
        Assert.False(_budget.Subscriptions.HasRoomFor(_budget.Shares.HeapBytes / 10));
    }

    [Fact]
    public void A_heap_full_of_garbage_admits_a_few_subscriptions_in_each_collection()
    {
        SubscriptionMemory memory = _budget.Subscriptions;
        long quarter = _budget.Shares.UnconfirmedSubscriptionBytesMax / 4;
        _heap.Collection = new TaskCompletionSource().Task;
        memory.Count(_budget.Shares.SubscriptionBytesMax(_budget.Shares.DataBytesMax));

        for (int round = 0; round < 2; round++)
        {
            _heap.Set(liveBytes: memory.UsedBytes, garbageBytes: _budget.Shares.RestoreBytesMax);
            Assert.False(memory.HasRoomFor(5 * quarter));
            Assert.Equal([true, true, true, true, false], Enumerable.Range(0, 5).Select(_ => memory.HasRoomFor(quarter)).ToArray());

            _heap.Set(liveBytes: memory.UsedBytes);
            Assert.Equal(0, memory.FindExcessBytes());
        }
    }

    [Fact]
    public void Feeds_give_way_before_a_restore_begins()
    {
        View<HealthRecord>[] views = OpenAll(count: 4);
        using var link = new TestLink(_views, _server);
        link.Sync();
        long reserved = _budget.Shares.SubscriptionBytesMax(_budget.Shares.DataBytesMax);
        Assert.InRange(_budget.Subscriptions.UsedBytes, 2 * reserved, long.MaxValue);

        _budget.Subscriptions.BeginRestore();
        Assert.InRange(_budget.Subscriptions.UsedBytes, 0, reserved + (views.Length * SessionFeed.SizeBytes * 2));
        Assert.False(_budget.Subscriptions.HasRoomFor(reserved));
        Assert.NotEmpty(link.Sync().SelectMany(static response => response.OutOfMemory));

        _budget.Subscriptions.EndRestore();
        Assert.True(_budget.Subscriptions.HasRoomFor(reserved));
    }

    private View<HealthRecord>[] OpenAll(int count = Services) =>
        [.. Enumerable.Range(0, count).Select(service => _views.Open(Topics.ServiceHealth, $"s{service}", TestReplica.Token)!)];
}
