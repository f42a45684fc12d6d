using K8sConsul.Agent.Proxies;
using K8sConsul.Agent.Tests.Views;
using K8sConsul.Api;
using K8sConsul.Mesh;
using K8sConsul.Server.MeshCatalog;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Watching;

namespace K8sConsul.Agent.Tests.Proxies;

/// <summary>What a change costs with the shared directory, and what a proxy gets while its two views are at different indexes.</summary>
public sealed class MeshDirectoryTests : IDisposable
{
    private readonly FeedRig _rig = new();
    private readonly ServiceRecord _web = FeedRig.Sidecar("web");

    private ProxyQuery Query => FeedRig.QueryOf(_web);

    public void Dispose() => _rig.Dispose();

    [Fact]
    public async Task A_new_service_costs_an_agent_and_its_sidecars_about_the_same_among_100_and_1000_services()
    {
        ServiceRecord[] sidecars = [.. Enumerable.Range(0, 10).Select(static i => FeedRig.Sidecar($"caller-{i}"))];
        RegisterServices(0, 100);
        (long Allocated, int Sent) few = await CostAsync("new-1");
        RegisterServices(100, 1000);
        (long Allocated, int Sent) many = await CostAsync("new-2");

        TestContext.Current.TestOutputHelper?.WriteLine($"among 100: {few}; among 1,000: {many}");
        Assert.InRange(many.Allocated, 1, few.Allocated * 3 / 2);
        Assert.InRange(many.Sent, 1, few.Sent * 11 / 10);

        async Task<(long Allocated, int Sent)> CostAsync(string added)
        {
            List<EncodedFeed> known = [];
            foreach (ServiceRecord sidecar in sidecars)
            {
                _rig.Sync(FeedRig.QueryOf(sidecar));
                known.Add(_rig.Build(sidecar, await _rig.ReadViewsAsync(FeedRig.QueryOf(sidecar))));
            }

            _rig.Register(FeedRig.Sidecar(added));
            List<SubscribeResponse> responses = _rig.Link.Poll();
            Assert.Single(responses.SelectMany(static response => response.Updates).SelectMany(static update => update.Entries));

            // Every read completes at once, so all of this runs on one thread.
            List<byte[]> sent = [];
            long before = GC.GetAllocatedBytesForCurrentThread();
            responses.ForEach(_rig.Views.Apply);
            foreach ((ServiceRecord sidecar, EncodedFeed former) in sidecars.Zip(known))
            {
                sent.Add(FeedRig.JsonOf(_rig.Build(sidecar, await _rig.ReadViewsAsync(FeedRig.QueryOf(sidecar))), former));
            }

            long allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            Assert.All(sent, json => Assert.Equal([added], NamesOf(MeshJson.Parse<ProxyFeed>(json))));
            return (allocated, sent.Sum(static json => json.Length));
        }
    }

    [Fact]
    public async Task A_feed_that_is_sent_in_pieces_has_every_destination_once()
    {
        RegisterServices(0, 300);
        _rig.Sync(Query);

        ProxyFeed feed = FeedRig.Parse(_rig.Build(_web, await _rig.ReadViewsAsync(Query)));

        Assert.Equal(Enumerable.Range(0, 300).Select(static i => $"app-{i}").Order(StringComparer.Ordinal), NamesOf(feed));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_new_service_wakes_no_caller_at_the_server(bool hasPeer)
    {
        RegisterServices(0, 100);
        Intention("app-1", "web", "deny");
        if (hasPeer)
        {
            var east = new PeeringRecord { Name = "east", State = PeeringState.Active, PeerTrustDomain = "east" };
            _rig.Server.Apply(new PeeringCommand(IsDeletion: false, east, ExpectedIndex: 0));
            _rig.Write(new ServiceResolverEntry { Name = "app-2", Redirect = new() { Service = "far", Peer = "east" } });
        }

        using var watches = new WatchSet();
        IReadOnlyList<ProxyInput> inputs = OwnInputs(watches);
        _rig.Register(FeedRig.Sidecar("new"));

        Assert.False(watches.Signalled.IsCompleted);
        Assert.DoesNotContain(inputs, static input => input.Kind == ProxyInput.Upstream);
        Assert.Equal("app-1", Assert.Single(inputs, static input => input.Kind == ProxyInput.Excluded).Service);
        Assert.Equal(hasPeer, inputs.Any(static input => input.Peers is [{ Name: "east" }]));
    }

    [Theory]
    [InlineData(100, 100, 0)]
    [InlineData(190, 0, 10)]
    public void A_caller_gets_the_shorter_of_its_exceptions_and_its_upstreams(int denying, int exceptions, int upstreams)
    {
        RegisterServices(0, 200);
        for (int i = 0; i < denying; i++)
        {
            Intention($"app-{i}", "*", "deny");
        }

        ILookup<string, ProxyInput> inputs = OwnInputs(watches: null).ToLookup(static input => input.Kind, StringComparer.Ordinal);

        Assert.Equal((exceptions, upstreams), (inputs[ProxyInput.Excluded].Count(), inputs[ProxyInput.Upstream].Count()));
    }

    /// <summary>The proxy has two services from its own list, and then all are allowed. The directory has neither of them yet.</summary>
    [Fact]
    public async Task A_directory_that_is_behind_delays_no_revocation_and_drops_no_destination()
    {
        Intention("*", "*", "deny");
        _rig.Sync(Query);
        Intention("cache", "web", "allow");
        Intention("db", "web", "allow");
        EncodedFeed held = _rig.Build(_web, await _rig.ForwardAsync(Query));
        Intention("*", "*", "allow");
        Intention("cache", "web", "deny");
        Intention("web", "api", "deny");
        Action deliverDirectory = DeliverAllBut(MeshTopics.Directory, Query.Format.ToNumber());

        ProxyInputs behind = await _rig.ReadViewsAsync(Query).InTimeAsync();
        EncodedFeed feed = _rig.Build(_web, behind, held: held);

        Assert.True(behind.IsDirectoryBehind);
        Assert.Contains(FeedRig.Parse(feed).Entries, static entry => entry is ServiceIntentionsEntry { Name: "web" });
        Assert.Equal(["db"], NamesOf(FeedRig.Parse(feed)));
        Assert.Equal(feed.Hash, _rig.Build(_web, behind, held: feed).Hash);

        Task<ProxyInputs> next = _rig.ReadViewsAsync(Query, known: behind);
        Assert.False(next.IsCompleted);
        deliverDirectory();

        ProxyInputs current = await next.InTimeAsync();
        Assert.Equal(1, _rig.ForwardedReads);
        Assert.False(current.IsDirectoryBehind);
        Assert.Equal(_rig.Build(_web, await _rig.ForwardAsync(Query)).Hash, _rig.Build(_web, current, held: feed).Hash);
    }

    [Theory]
    [InlineData("allow")]
    [InlineData("deny")]
    public async Task Sidecars_with_lists_of_their_own_share_the_inputs_and_the_compiled_destinations(string policy)
    {
        RegisterServices(0, 3);
        Array.ForEach(["app-0", "app-1", "app-2"], destination => Intention(destination, "*", "allow"));
        ServiceRecord api = FeedRig.Sidecar("api");

        ProxyInputs first = await _rig.ForwardAsync(FeedRig.QueryOf(_web, policy));
        ProxyInputs second = await _rig.ForwardAsync(FeedRig.QueryOf(api, policy));
        FeedItem[] items = [.. _rig.Build(_web, first).Upstreams.All];

        Assert.Equal(3, items.Length);
        Assert.Equal<object>(first.Upstreams, second.Upstreams, ReferenceEquals);
        Assert.Equal<object>(items, _rig.Build(api, second).Upstreams.All, ReferenceEquals);
    }

    [Fact]
    public async Task A_forwarded_wait_gets_the_list_again_only_after_a_change()
    {
        RegisterServices(0, 1);
        Task<ProxyInputs> next = _rig.ForwardAsync(Query, known: await _rig.ForwardAsync(Query));

        _rig.Time.Advance(ProxyInputSource.ForwardedWait);
        await Eventually.TrueAsync(() => _rig.ForwardedReads == 3, "the wait is repeated");
        Assert.Equal((false, 1), (next.IsCompleted, _rig.ForwardedLists));
        RegisterServices(1, 2);

        Assert.Equal(2, (await next.InTimeAsync()).Upstreams.Count());
        Assert.Equal(2, _rig.ForwardedLists);
    }

    [Fact]
    public async Task A_forwarded_wait_gets_what_other_rights_show_at_the_same_index()
    {
        RegisterServices(0, 2);
        ProxyInputs known = await _rig.ForwardAsync(Query);
        _rig.Server.Apply(TestReplica.SetRules(TestReplica.ReadAll + """ service "app-0" { policy = "deny" }"""));
        _rig.RepeatsWithoutBlocking = true;

        ProxyInputs next = await Task.Run(() => _rig.ForwardAsync(Query, known: known), TestContext.Current.CancellationToken)
            .InTimeAsync();

        Assert.Equal(known.Index, next.Index);
        Assert.Equal(["app-1"], NamesOf(FeedRig.Parse(_rig.Build(_web, next))));
    }

    [Fact]
    public async Task A_proxy_that_loses_its_view_before_it_has_the_directory_gets_the_list_at_once()
    {
        RegisterServices(0, 2);
        SyncOwnInputs();
        _rig.Views.Disconnect();
        ProxyInputs own = await _rig.ReadViewsAsync(Query, need: DirectoryNeed.Later).InTimeAsync();
        _rig.Views.Clear();

        ProxyInputs listed = await _rig.ReadViewsAsync(Query, known: own, need: DirectoryNeed.Later).InTimeAsync();

        Assert.Equal(["app-0", "app-1"], NamesOf(FeedRig.Parse(_rig.Build(_web, listed))));
    }

    [Fact]
    public async Task A_revocation_does_not_wait_for_the_first_snapshot_of_the_directory()
    {
        RegisterServices(0, 2);
        Intention("*", "*", "deny");
        Intention("app-0", "web", "allow");
        SyncOwnInputs();
        ProxyInputs listed = await _rig.ReadViewsAsync(Query).InTimeAsync();
        EncodedFeed held = _rig.Build(_web, listed);
        Intention("*", "*", "allow");
        Intention("web", "api", "deny");
        _rig.Link.Sync();

        ProxyInputs own = await _rig.ReadViewsAsync(Query, known: listed, need: DirectoryNeed.Later).InTimeAsync();

        ProxyFeed feed = FeedRig.Parse(_rig.Build(_web, own, held: held));
        Assert.Contains(feed.Entries, static entry => entry is ServiceIntentionsEntry { Name: "web" });
        Assert.Equal(["app-0"], NamesOf(feed));
        Task<ProxyInputs> next = _rig.ReadViewsAsync(Query, known: own, need: DirectoryNeed.Later);
        _rig.Link.Sync();
        Assert.NotNull((await next.InTimeAsync()).Directory);
        Assert.Equal(0, _rig.ForwardedReads);
    }

    [Fact]
    public async Task Without_a_directory_a_running_proxy_gets_revocations_during_an_outage_and_new_destinations_after_it()
    {
        RegisterServices(0, 2);
        EncodedFeed held = _rig.Build(_web, await _rig.ForwardAsync(Query));
        Intention("app-1", "web", "deny");
        Intention("web", "api", "deny");
        SyncOwnInputs();
        _rig.Views.Disconnect();
        _rig.FailsForwardedReads = true;

        ProxyInputs own = await _rig.ReadViewsAsync(Query, need: DirectoryNeed.Later).InTimeAsync();

        ProxyFeed feed = FeedRig.Parse(_rig.Build(_web, own, held: held));
        Assert.Contains(feed.Entries, static entry => entry is ServiceIntentionsEntry { Name: "web" });
        Assert.Equal(["app-0"], NamesOf(feed));
        await Assert.ThrowsAsync<ApiRefusedException>(() => _rig.ReadViewsAsync(Query, need: DirectoryNeed.Now).InTimeAsync());

        Task<ProxyInputs> next = _rig.ReadViewsAsync(Query, known: own, need: DirectoryNeed.Later);
        Assert.False(next.IsCompleted);
        RegisterServices(2, 3);
        _rig.FailsForwardedReads = false;
        _rig.Time.Advance(ProxyInputSource.ForwardedWait);
        Assert.Equal(["app-0", "app-2", "web"], NamesOf(FeedRig.Parse(_rig.Build(_web, await next.InTimeAsync()))));
    }

    /// <summary>With the old global protocol, the redirect would not compile, and the proxy would pass the calls through.</summary>
    [Fact]
    public async Task Chains_are_compiled_from_one_state_while_the_own_inputs_are_behind()
    {
        _rig.Write(new ServiceDefaultsEntry { Name = "db", Protocol = "http", Destination = new() { Addresses = ["db.test"], Port = 80 } });
        _rig.Sync(Query);
        var http = new Dictionary<string, object?>(StringComparer.Ordinal) { ["protocol"] = "http" };
        _rig.Write(new ProxyDefaultsEntry { Name = ProxyDefaultsEntry.EntryName, Config = http });
        _rig.Write(new ServiceResolverEntry { Name = "db", Redirect = new() { Service = "other" } });
        _ = DeliverAllBut(MeshTopics.ProxyInputs, Query.ToParameters().Encode());

        ProxyInputs inputs = await _rig.ReadViewsAsync(Query).InTimeAsync();

        Assert.Null(inputs.Entries.ProxyDefaults());
        Assert.Equal("other", Assert.Single(Assert.Single(FeedRig.Parse(_rig.Build(_web, inputs)).Upstreams).Chain!.Targets).Value.Service);
    }

    [Fact]
    public async Task A_token_that_loses_a_service_loses_it_in_the_waiting_read()
    {
        RegisterServices(0, 2);
        _rig.Sync(Query);
        Task<ProxyInputs> next = _rig.ReadViewsAsync(Query, known: await _rig.ReadViewsAsync(Query));
        Assert.False(next.IsCompleted);

        _rig.Server.Apply(TestReplica.SetRules(TestReplica.ReadAll + """ service "app-0" { policy = "deny" }"""));
        _rig.Link.Sync();

        Assert.Equal(["app-1"], NamesOf(FeedRig.Parse(_rig.Build(_web, await next.InTimeAsync()))));
    }

    private static string[] NamesOf(ProxyFeed feed) => [.. feed.Upstreams.Select(static upstream => upstream.Upstream.DestinationName)];

    private IReadOnlyList<ProxyInput> OwnInputs(WatchSet? watches) =>
        ((ProxyInputTopic)MeshTopics.ProxyInputs).Read(_rig.Server.Store.Current, Query, watches).Inputs;

    private void SyncOwnInputs()
    {
        Assert.NotNull(_rig.Views.Open(MeshTopics.ProxyInputs, Query.ToParameters().Encode(), TestReplica.Token));
        _rig.Link.Sync();
    }

    private void RegisterServices(int first, int end)
    {
        for (int i = first; i < end; i++)
        {
            _rig.Register(FeedRig.Sidecar($"app-{i}"));
        }
    }

    private void Intention(string destination, string source, string action) =>
        _rig.Write(new ServiceIntentionsEntry { Name = destination, Sources = [new() { Name = source, Action = action }] });

    /// <returns>Delivers the rest.</returns>
    private Action DeliverAllBut(Topic<ProxyInput> topic, string subject)
    {
        ulong id = _rig.Views.Open(topic, subject, TestReplica.Token)!.Copy!.Id;
        SubscribeResponse first = Assert.Single(_rig.Link.Poll());
        Update held = Assert.Single(first.Updates, update => update.Copy == id);
        first.Updates.Remove(held);
        _rig.Views.Apply(first);
        SubscribeResponse rest = first.Clone();
        rest.Updates.Clear();
        rest.Updates.Add(held);
        return () => _rig.Views.Apply(rest);
    }
}
