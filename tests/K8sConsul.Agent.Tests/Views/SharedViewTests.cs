using K8sConsul.Acl;
using K8sConsul.Agent.Tests.Caching;
using K8sConsul.Agent.Views;
using K8sConsul.Api;
using K8sConsul.Server.Authorization;
using K8sConsul.Server.Subscriptions;
using K8sConsul.Server.Subscriptions.Wire;
using K8sConsul.State;
using K8sConsul.State.Commands;

namespace K8sConsul.Agent.Tests.Views;

/// <summary>What many tokens cost, counted in entries that are sent and records that are held; and what none of them may see.</summary>
public sealed class SharedViewTests
{
    private const int Instances = 300;
    private const string WithoutSecretNode = TestReplica.ReadAll + """ node "n999" { policy = "deny" }""";

    private readonly ManualTime _time = new();
    private readonly TestReplica _server;
    private ViewStore _views;

    public SharedViewTests()
    {
        _server = new TestReplica(_time);
        _views = new ViewStore(new ViewOptions(), _time);
        for (int i = 0; i < Instances; i++)
        {
            _server.Apply(TestReplica.Register(i));
        }
    }

    [Fact]
    public void The_pods_of_a_node_share_one_copy_and_one_transfer()
    {
        using var link = new TestLink(_views, _server);
        int sent = 0;
        List<View<HealthRecord>> views = [];
        for (int pod = 0; pod < 110; pod++)
        {
            views.Add(OpenAs($"pod-{pod}"));
            sent += EntriesIn(link.Sync());
        }

        Assert.Equal((Instances, 1, Instances), (sent, _views.Held.Copies, _views.Held.Records));
        _server.Apply(TestReplica.Register(7, status: "critical"));
        Assert.Single(Assert.Single(Assert.Single(link.Sync()).Updates).Entries);
        Assert.Single(views.Select(static view => view.Current!).Distinct());
    }

    [Fact]
    public void Without_shared_copies_each_token_gets_a_transfer_and_the_records_are_still_kept_once()
    {
        View<HealthRecord>[] views = [OpenAs("a"), OpenAs("b")];
        using TestLink link = TestLink.WithoutSharing(_views, _server);
        List<SubscribeResponse> responses = link.Sync();
        Assert.Equal((2 * Instances, 2, Instances), (EntriesIn(responses), _views.Held.Copies, _views.Held.Records));
        Assert.All(responses.SelectMany(static response => response.Updates), update =>
        {
            Assert.Contains(views, view => view.Id == update.Id);
            Assert.Equal((0UL, 0UL, 0), (update.Copy, update.Base, update.Members.Count));
        });
    }

    [Fact]
    public void A_record_that_one_token_sees_splits_the_copy_until_it_is_gone()
    {
        View<HealthRecord> wide = OpenAs("wide");
        View<HealthRecord> narrow = OpenAs("narrow");
        _server.Apply(TestReplica.SetOwnRules("narrow", WithoutSecretNode));
        using var link = new TestLink(_views, _server);
        link.Sync();
        Assert.Same(wide.Current, narrow.Current);

        _server.Apply(TestReplica.Register(999));
        Assert.Equal(1, EntriesIn(link.Sync()));
        Assert.Equal((Instances + 1, false), (wide.Current!.Count, wide.Current.IsFilteredByAcls));
        Assert.Equal((Instances, true), (narrow.Current!.Count, narrow.Current.IsFilteredByAcls));
        Assert.Equal((2, Instances + 1), (_views.Held.Copies, _views.Held.Records));

        _server.Apply(new DeregisterCommand("n999", string.Empty, string.Empty));
        Assert.Equal(1, EntriesIn(link.Sync()));
        Assert.Same(wide.Current, narrow.Current);
        Assert.Equal(1, _views.Held.Copies);
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(2, 60)]
    public void After_a_restart_of_the_server_only_the_buckets_that_differ_are_sent(int changes, int sentMax)
    {
        View<HealthRecord>[] views = [OpenAs("a"), OpenAs("b"), OpenAs("c")];
        using (var former = new TestLink(_views, _server))
        {
            former.Sync();
        }

        ViewSnapshot<HealthRecord> before = views[0].Current!;
        _server.Restore(_server.Store.Current);
        for (int node = 0; node < changes; node++)
        {
            _server.Apply(TestReplica.Register(node, status: "critical"));
        }

        using var link = new TestLink(_views, _server);
        Assert.InRange(EntriesIn(link.Sync()), changes, sentMax);
        Assert.Equal(changes, views[0].Current!.ChangesSince(before).Count);
        Assert.Single(views.Select(static view => view.Current!).Distinct());
        Assert.Equal((1, Instances), (_views.Held.Copies, _views.Held.Records));
    }

    [Fact]
    public void A_token_that_lost_rights_while_the_stream_was_down_does_not_keep_the_shared_records()
    {
        _server.Apply(TestReplica.Register(999));
        View<HealthRecord>[] views = [OpenAs("narrow"), OpenAs("wide"), OpenAs("deleted")];
        using (var former = new TestLink(_views, _server))
        {
            former.Sync();
        }

        _server.Apply(TestReplica.SetOwnRules("narrow", WithoutSecretNode));
        _server.Apply(TestReplica.DeleteOwnToken("deleted"));
        using var link = new TestLink(_views, _server);
        link.Sync();
        Assert.Equal([Instances, Instances + 1, null], views.Select(static view => view.Current?.Count));
    }

    [Fact]
    public void Each_token_of_a_copy_expires_by_itself_with_and_without_a_server()
    {
        View<HealthRecord> lasting = OpenAs("lasting");
        View<HealthRecord> early = OpenAs("early", TimeSpan.FromSeconds(5));
        View<HealthRecord> shortened = OpenAs("shortened");
        using (var link = new TestLink(_views, _server))
        {
            link.Sync();
            _server.Apply(TestReplica.SetOwnToken("shortened", _time.GetUtcNow().AddSeconds(10)));
            _time.Advance(TimeSpan.FromSeconds(5));
            link.Sync();
            Assert.True(early.IsClosed);
            Assert.Same(_views.Read(lasting, out _), _views.Read(shortened, out _));
        }

        _time.Advance(TimeSpan.FromSeconds(5));
        Assert.NotNull(_views.Read(lasting, out _));
        Assert.Null(_views.Read(shortened, out _));
    }

    [Fact]
    public void With_down_policy_deny_a_token_that_the_new_server_has_not_confirmed_gains_nothing_from_the_others()
    {
        _views = new ViewStore(new ViewOptions { AclTimeout = TimeSpan.FromSeconds(30) }, _time);
        View<HealthRecord> confirmed = OpenAs("confirmed");
        View<HealthRecord> waiting = OpenAs("waiting");
        using (var former = new TestLink(_views, _server))
        {
            former.Sync();
        }

        _time.Advance(TimeSpan.FromSeconds(31));
        SubscribeRequest first = _views.Connect();
        first.Add.Remove(first.Add.Single(added => added.Id == waiting.Id));
        using var link = new TestLink(_views, _server, first);
        link.Sync();
        Assert.NotNull(_views.Read(confirmed, out _));
        Assert.Null(_views.Read(waiting, out _));
    }

    [Fact]
    public async Task A_token_that_waits_for_the_primary_datacenter_gets_no_change_and_delays_no_other()
    {
        var refusal = new TaskCompletionSource<ApiResponse>();
        bool isSlow = false;
        var resolved = new ResolvedToken("remote", [new RuleSet(RuleText.Read(TestReplica.ReadAll).Rules)], ExpiresIn: null);
        var request = new ApiRequest { Method = "GET", Path = "/", Source = new ApiSource("n", "dc1", string.Empty) };
        _server.Authorities.Primary = new AclCache(
            (_, _) => isSlow ? new(refusal.Task) : new(ApiResponse.Json(request, resolved.Write)),
            _server.Authorities.Options,
            _time);
        View<HealthRecord> local = OpenAs("local");
        View<HealthRecord> remote = _views.Open(Topics.ServiceHealth, "web", "remote")!;
        using var link = new TestLink(_views, _server);
        link.Sync();
        Assert.Same(local.Current, remote.Current);

        isSlow = true;
        _time.Advance(_server.Authorities.Options.TokenTtl);
        _server.Apply(TestReplica.Register(999));
        link.Sync();
        Assert.Equal((Instances + 1, Instances), (local.Current!.Count, remote.Current!.Count));

        refusal.SetResult(ApiResponse.Text(403, "ACL not found"));
        await Eventually.TrueAsync(() => EntriesIn(link.Sync()) == 0 && remote.IsClosed, "the remote token's view is closed");
    }

    [Fact]
    public void A_token_write_visits_only_that_token()
    {
        View<HealthRecord>[] views = [.. Enumerable.Range(0, 110).Select(pod => OpenAs($"pod-{pod}"))];
        using var link = new TestLink(_views, _server);
        link.Sync();
        link.Sync();
        int visits = 0;
        for (int login = 0; login < 1000; login++)
        {
            _server.Apply(TestReplica.SetOwnToken($"login-{login}"));
            visits += link.DueCount;
            Assert.Empty(link.Sync());
        }

        Assert.Equal(0, visits);
        _server.Apply(TestReplica.DeleteOwnToken("pod-57"));
        Assert.Equal(1, link.DueCount);
        Assert.Equal([views[57].Id], Assert.Single(link.Sync()).Closed);
    }

    [Theory]
    [InlineData(32, true)]
    [InlineData(1, false)]
    public async Task Tokens_that_share_a_copy_share_its_response(int megabytes, bool isKept)
    {
        _views = new ViewStore(new ViewOptions { SizeBytesMax = () => megabytes * 1024 * 1024 }, _time);
        var limits = new ReadLimits(TimeSpan.FromMinutes(5), TimeSpan.FromMinutes(10));
        var api = new HealthViewApi(_views, new ScriptedCluster(), useCache: true, () => limits, _time, static _ => TimeSpan.Zero);
        OpenAs("a");
        OpenAs("b");
        using var link = new TestLink(_views, _server);
        link.Sync();

        using ApiResponse first = await GetAsync("a");
        using ApiResponse second = await GetAsync("b");
        Assert.True(first.FixedBody.Equals(second.FixedBody));
        Assert.Equal(isKept ? first.FixedBody.Length : 0, _views.Bodies.UsedBytes);

        _server.Apply(TestReplica.Register(999));
        link.Sync();
        Assert.Equal(0, _views.Bodies.UsedBytes);

        Task<ApiResponse> GetAsync(string token)
        {
            var request = new ApiRequest
            {
                Method = "GET",
                Path = "/v1/health/service/web",
                Query = ApiQuery.Parse("cached")!,
                Token = token,
                Pretty = true,
                Source = new ApiSource("n", "dc1", string.Empty),
            };
            return api.InvokeAsync(request, CancellationToken.None).InTimeAsync();
        }
    }

    private static int EntriesIn(List<SubscribeResponse> responses) =>
        responses.SelectMany(static response => response.Updates).Sum(static update => update.Entries.Count);

    private View<HealthRecord> OpenAs(string token, TimeSpan? lifetime = null)
    {
        _server.AddReader(token, _time.GetUtcNow() + lifetime);
        return _views.Open(Topics.ServiceHealth, "web", token)!;
    }
}
