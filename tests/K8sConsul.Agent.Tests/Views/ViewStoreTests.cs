using K8sConsul.Agent.Views;
using K8sConsul.Mesh;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;
using K8sConsul.State;
using K8sConsul.State.Commands;

namespace K8sConsul.Agent.Tests.Views;

/// <summary>What a change costs, and the limits on both ends of a stream.</summary>
public sealed class ViewStoreTests
{
    private readonly ManualTime _time = new();
    private readonly TestReplica _server;
    private ViewStore _views;

    public ViewStoreTests()
    {
        _server = new TestReplica(_time);
        _views = new ViewStore(new ViewOptions(), _time);
    }

    [Fact]
    public void One_change_among_a_thousand_instances_sends_one_instance()
    {
        using TestLink link = Connect(instances: 1000);
        View<HealthRecord> view = Open("web");
        Assert.All(link.Sync(), response => Assert.InRange(response.CalculateSize(), 1, 2 * SubscriptionLimits.ResponseBytes));

        _server.Apply(TestReplica.Register(500, status: "critical"));
        Assert.InRange(Assert.Single(link.Sync()).CalculateSize(), 1, 2000);
        Assert.Equal("n500", Assert.Single(view.Current!.Records, instance => instance.Checks[0].Status == "critical").Node.Node);
    }

    [Fact]
    public void An_ACL_change_that_hides_nothing_sends_no_instances()
    {
        using TestLink link = Connect(instances: 3);
        Open("web");
        link.Sync();
        _server.Apply(TestReplica.SetRules(TestReplica.ReadAll + " operator = \"read\""));
        Assert.Empty(link.Sync().SelectMany(response => response.Updates).SelectMany(update => update.Entries));
    }

    [Fact]
    public async Task Writes_ACL_changes_and_restores_wake_the_session_without_a_heartbeat()
    {
        using TestLink link = Connect(instances: 1);
        Open("web");
        Action[] changes =
        [
            () => _server.Apply(TestReplica.Register(7)),
            () => _server.Restore(_server.Store.Current),
            () => _server.Apply(TestReplica.SetRules(string.Empty)),
            () => _server.Apply(TestReplica.DeleteToken),
        ];
        foreach (Action change in changes)
        {
            Assert.NotEmpty(link.Sync());
            Task changed = link.Changed;
            change();
            await changed.InTimeAsync();
        }
    }

    [Fact]
    public void A_slow_subscriber_gets_a_snapshot_instead_of_all_that_it_missed()
    {
        using TestLink slow = Connect(instances: 2);
        Open("web");
        slow.Sync();
        var other = new ViewStore(new ViewOptions(), _time);
        using var fast = new TestLink(other, _server);
        other.Open(Topics.ServiceHealth, "web", TestReplica.Token);
        for (int i = 0; i < 100; i++)
        {
            _server.Apply(TestReplica.Register(0, status: i % 2 == 0 ? "critical" : "warning"));
            fast.Sync();
        }

        Update update = Assert.Single(Assert.Single(slow.Sync()).Updates);
        Assert.Equal((true, 2), (update.Reset, update.Entries.Count));
    }

    [Fact]
    public void Random_names_neither_grow_the_agent_nor_displace_real_services()
    {
        _views = new ViewStore(new ViewOptions { ViewsMax = 16, EmptyViewsMax = 4 }, _time);
        using TestLink link = Connect(instances: 1);
        View<HealthRecord> web = Open("web");
        for (int i = 0; i < 100_000; i++)
        {
            Open($"random-{i}");
            if (i % 100 == 0)
            {
                Assert.InRange(_views.Count, 1, 16);
                link.Sync();
                Assert.InRange(_views.Count, 1, 5);
                Assert.InRange(_server.Hub.FeedCount, 1, 16);
            }
        }

        Assert.NotNull(web.Current);
    }

    [Fact]
    public void What_does_not_fit_is_refused_until_another_view_is_idle()
    {
        long sizeBytesMax = SizeOfOneService() * 3 / 2;
        var options = new ViewOptions { SizeBytesMax = () => sizeBytesMax };
        _views = new ViewStore(options, _time);
        using var link = new TestLink(_views, _server);
        View<HealthRecord> web = Open("web");
        link.Sync();
        View<HealthRecord> dba = Open("dba");
        foreach (SubscribeResponse response in link.Poll())
        {
            _views.Apply(response);
            Assert.InRange(_views.Held.SizeBytes, 1, sizeBytesMax);
        }

        Assert.Equal((false, true), (web.IsClosed, dba.IsClosed));
        link.Sync();
        Assert.Null(_views.Open(Topics.ServiceHealth, "dba", "another token"));
        Assert.Null(_views.TakeRequest());

        _time.Advance(options.InUsePeriod);
        dba = Open("dba");
        link.Sync();
        Assert.Equal((true, 300), (web.IsClosed, dba.Current!.Count));
    }

    [Fact]
    public void The_directory_of_the_mesh_displaces_an_older_view_that_is_cheap_to_forward()
    {
        long sizeBytesMax = SizeOfOneService() + 16_384;
        _views = new ViewStore(new ViewOptions { SizeBytesMax = () => sizeBytesMax }, _time);

        // Services get virtual IPs, and so a place in the directory, from the first config entry of the mesh on.
        _server.Apply(new ConfigEntryCommand([new(new ServiceDefaultsEntry { Name = "native-0" })]));
        for (int i = 0; i < 100; i++)
        {
            RegisterCommand native = TestReplica.Register(1, $"native-{i}");
            _server.Apply(native with { Service = native.Service! with { ConnectNative = true } });
        }

        using var link = new TestLink(_views, _server);
        View<HealthRecord> web = Open("web");
        link.Sync();
        Assert.False(web.IsClosed);

        View<ProxyInput> directory = _views.Open(MeshTopics.Directory, FormatVersions.Current.ToNumber(), TestReplica.Token)!;
        link.Sync();
        Assert.Equal((true, false), (web.IsClosed, directory.IsClosed));
    }

    [Fact]
    public void Beyond_the_number_of_views_none_that_is_in_use_gives_way()
    {
        var options = new ViewOptions { ViewsMax = 1 };
        _views = new ViewStore(options, _time);
        using TestLink link = Connect(instances: 1);
        View<HealthRecord> web = Open("web");
        link.Sync();
        Assert.Null(_views.Open(Topics.ServiceHealth, "db", TestReplica.Token));
        Assert.False(web.IsClosed);

        _time.Advance(options.InUsePeriod);
        Assert.NotNull(_views.Open(Topics.ServiceHealth, "db", TestReplica.Token));
        Assert.True(web.IsClosed);
    }

    [Theory]
    [SearchedData(1)]
    [InlineData(2)]
    public void The_changes_between_any_two_snapshots_are_their_difference(int seed)
    {
        var random = new Random(seed);
        using TestLink link = Connect(instances: 0);
        View<HealthRecord> view = Open("web");
        List<ViewSnapshot<HealthRecord>> snapshots = [];
        for (int step = 0; step < 400; step++)
        {
            // Few names with common beginnings, so that the branches of the tree come and go.
            int node = random.GetItems([1, 10, 11, 110, 111, 1111, 1112, 2, 2220, 2221], 1)[0];
            _server.Apply(random.Next(2) == 0 ? TestReplica.Register(node, status: $"s{step}") : new DeregisterCommand($"n{node}", "", ""));
            link.Sync();
            snapshots.Add(view.Current!);
            ViewSnapshot<HealthRecord> older = snapshots[Math.Max(step - random.Next(6), 0)];
            IReadOnlyList<ViewChange<HealthRecord>> changes = view.Current!.ChangesSince(older);
            Assert.Equal(older.Records.Except(view.Current.Records), changes.Select(static one => one.Before).OfType<HealthRecord>());
            Assert.Equal(view.Current.Records.Except(older.Records), changes.Select(static one => one.After).OfType<HealthRecord>());
            Assert.All(changes, change => Assert.Same(change.After, view.Current.Find(change.Key)));
        }
    }

    [Fact]
    public void An_unused_view_is_dropped_on_both_ends()
    {
        _views = new ViewStore(new ViewOptions { IdleTimeout = TimeSpan.FromMinutes(1) }, _time);
        using TestLink link = Connect(instances: 1);
        (View<HealthRecord> used, View<HealthRecord> unused) = (Open("web"), Open("db"));
        link.Sync();
        _time.Advance(TimeSpan.FromMinutes(1));
        _views.Read(used, out _);
        link.Sync();
        link.Sync();
        Assert.Equal((false, true, 1), (used.IsClosed, unused.IsClosed, _server.Hub.FeedCount));
    }

    [Fact]
    public void A_server_closes_invalid_subscriptions_and_those_beyond_its_limit()
    {
        var request = new SubscribeRequest();
        request.Add.Add(new Subscription { Id = 1, Topic = "of-a-later-release" });
        request.Add.Add(new Subscription { Id = 2, Topic = "node", Subject = new string('n', SubscriptionLimits.TextLengthMax + 1) });
        request.Add.Add(new Subscription { Id = 3, Topic = "node", Token = "unknown" });
        request.Add.AddRange(Enumerable.Range(4, SubscriptionLimits.SubscriptionsPerStreamMax)
            .Select(id => new Subscription { Id = (ulong)id, Topic = "node" }));
        using var link = new TestLink(_views, _server, request);
        Assert.Equal([1, 2, 3, request.Add[^1].Id], link.Poll().SelectMany(response => response.Closed).Order().ToArray());
    }

    /// <summary>Registers two services of the same size.</summary>
    private long SizeOfOneService()
    {
        using TestLink link = Connect(instances: 300);
        for (int i = 0; i < 300; i++)
        {
            _server.Apply(TestReplica.Register(i, "dba"));
        }

        // The first record that a process decodes also allocates the decoder's tables.
        Open("dba");
        link.Sync();
        long before = _views.Held.SizeBytes;
        Open("web");
        link.Sync();
        return _views.Held.SizeBytes - before;
    }

    private TestLink Connect(int instances)
    {
        for (int i = 0; i < instances; i++)
        {
            _server.Apply(TestReplica.Register(i));
        }

        return new TestLink(_views, _server);
    }

    private View<HealthRecord> Open(string service) => _views.Open(Topics.ServiceHealth, service, TestReplica.Token)!;
}
