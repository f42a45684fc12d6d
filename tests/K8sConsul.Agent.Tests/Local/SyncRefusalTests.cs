using K8sConsul.Clustering.Sync;
using K8sConsul.State.Records;
using static K8sConsul.Agent.Tests.Local.Define;

namespace K8sConsul.Agent.Tests.Local;

/// <summary>What the servers refuse is reported, and delays nothing else. The test drives the syncs itself, and has the clock.</summary>
public sealed class SyncRefusalTests : IDisposable, ISyncLog
{
    private static readonly NodeInfo _node = new() { Id = "id", Name = "n1", Address = "10.0.0.1" };
    private static readonly CatalogAnswer _refused = new(CatalogOutcome.Refused, "too large");

    private readonly FakeCatalog _catalog = new();
    private readonly FakeTokens _tokens = new();
    private readonly List<string> _warnings = [];
    private readonly LocalState _state = new(new LocalStateOptions("n1", TimeSpan.Zero), new ManualTime(), static _ => TimeSpan.Zero);
    private readonly AgentSync _sync;
    private TimeSpan _now;

    public SyncRefusalTests()
    {
        _sync = new AgentSync(_state, _tokens, static _ => TimeSpan.Zero);
        _state.OnSyncNeeded(_sync.TriggerChanges);
        _state.SetNode(_node);
        _state.PutService(Service(Record("shop")), [Check("shop", "shop")]);
    }

    [Fact]
    public async Task A_refused_service_delays_no_other_and_is_sent_again_with_a_backoff()
    {
        Refuse("service=big ");
        _state.PutService(Service(Record("big")), []);
        await RunAsync(TimeSpan.FromMinutes(10));
        Assert.True(_sync.HasSynced);
        Assert.Equal("the servers refuse the service big: too large", _sync.Refusal);
        Assert.Equal(["Service big"], _warnings);
        Assert.InRange(_catalog.Requests.Count(static request => request.Contains("service=big ", StringComparison.Ordinal)), 10, 25);

        // The same registration again is no reason to send it.
        _state.PutService(Service(Record("big")), []);
        await AssertOnlyHealthIsSentAsync();

        _catalog.Interfere = static _ => null;
        await RunAsync(TimeSpan.FromMinutes(1));
        Assert.Contains("big", _catalog.Node.Services.Keys);
        Assert.Null(_sync.Refusal);
    }

    [Fact]
    public async Task A_refused_check_leaves_its_service_and_the_other_checks_in_the_catalog()
    {
        Refuse("bad");
        _state.PutService(Service(Record("web")), [Check("bad", "web", CheckStatus.Warning), Check("good", "web", CheckStatus.Passing)]);
        await RunAsync();
        Assert.Equal(["good", "shop"], _catalog.Node.Checks.Keys);
        Assert.Equal("the servers refuse the check bad: too large", _sync.Refusal);
        await AssertOnlyHealthIsSentAsync();

        _state.RemoveCheck("bad");
        await RunAsync();
        Assert.Equal(["Check bad", "CheckRemoval bad"], _warnings);
    }

    [Fact]
    public async Task A_new_service_waits_for_its_refused_check_while_that_is_critical()
    {
        // A server also refuses a check whose service it lacks.
        _catalog.Interfere = static request => IsBad(request) || IsWithoutService(request) ? _refused : null;
        _state.PutService(Service(Record("web")), [Check("bad", "web"), Check("good", "web", CheckStatus.Passing)]);
        await RunAsync();
        Assert.Equal(["shop"], _catalog.Node.Services.Keys);
        await AssertOnlyHealthIsSentAsync();

        _state.RemoveCheck("bad");
        await RunAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(["shop", "web"], _catalog.Node.Services.Keys);

        static bool IsBad(string request) => request.Contains("bad", StringComparison.Ordinal);

        static bool IsWithoutService(string request) =>
            request.Contains("good", StringComparison.Ordinal) && !request.Contains("service=web", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Checks_that_fit_only_one_by_one_all_arrive_and_the_worst_comes_first()
    {
        await RunAsync();
        Refuse(",");
        _catalog.Requests.Clear();
        _state.PutService(Service(Record("web")), [Check("a", "web", CheckStatus.Passing), Check("b", "web")]);
        await RunAsync();
        Assert.Equal(["checks=a,b", "checks=b", "checks=a"], _catalog.Requests.Select(static request => request.Split(' ')[2]));
        Assert.Null(_sync.Refusal);
    }

    [Fact]
    public async Task The_earlier_form_of_a_refused_service_keeps_getting_its_health()
    {
        await RunAsync();
        Refuse("service=shop ");
        _state.PutService(Service(Record("shop") with { Port = 1 }), []);
        await RunAsync();
        _state.UpdateCheck("shop", CheckStatus.Passing, "fine");
        await RunAsync();
        Assert.Equal(CheckStatus.Passing, _catalog.Node.Checks["shop"].Status);
    }

    [Fact]
    public async Task A_corrected_service_arrives_together_with_its_checks()
    {
        Refuse("web");
        _state.PutService(Service(Record("web")), [Check("web", "web")]);
        await RunAsync();
        _catalog.Interfere = static _ => null;
        _catalog.Requests.Clear();
        _state.PutService(Service(Record("web") with { Port = 1 }), []);
        await RunAsync();
        Assert.Equal(["register service=web checks=web token=user skip"], _catalog.Requests);
        Assert.Null(_sync.Refusal);
    }

    [Fact]
    public async Task A_check_whose_output_is_refused_still_has_its_status_in_the_catalog()
    {
        await RunAsync();
        int attempts = 0;
        _catalog.Interfere = _ => ++attempts <= 2 ? _refused : null;
        _state.UpdateCheck("shop", CheckStatus.Warning, new string('x', 100_000));
        await RunAsync();
        Assert.Equal(CheckStatus.Warning, _catalog.Node.Checks["shop"].Status);
        Assert.Equal("the servers refuse the check shop: too large", _sync.Refusal);
    }

    [Fact]
    public async Task A_refused_removal_is_left_to_the_full_syncs()
    {
        _state.PutService(Service(Record("old")), []);
        await RunAsync();
        Refuse("deregister");
        _state.RemoveService("old");
        await RunAsync(TimeSpan.FromMinutes(5));
        Assert.Equal(["ServiceRemoval old"], _warnings);
        await AssertOnlyHealthIsSentAsync();

        _catalog.Interfere = static _ => null;
        await RunAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(["shop"], _catalog.Node.Services.Keys);
        Assert.Null(_sync.Refusal);
    }

    [Fact]
    public async Task Refused_metadata_of_the_node_leaves_the_earlier_and_delays_no_service()
    {
        NodeInfo earlier = _node with { Meta = _node.Meta.Add("rack", "1") };
        _state.SetNode(earlier);
        await RunAsync();
        int attempts = 0;
        _catalog.Interfere = _ => ++attempts == 1 ? _refused : null;
        _state.SetNode(_node with { Meta = _node.Meta.Add("rack", "bad") });
        await RunAsync();
        await AssertOnlyHealthIsSentAsync();
        Assert.Equal(earlier, _catalog.Node.Info);
        Assert.Equal("the servers refuse the node: too large", _sync.Refusal);

        _state.SetNode(earlier);
        await RunAsync();
        Assert.Null(_sync.Refusal);
    }

    [Fact]
    public async Task A_node_whose_name_is_refused_gets_no_services()
    {
        Refuse("register node");
        await RunAsync();
        Assert.Empty(_catalog.Node.Services);
        Assert.True(_sync.IsFailing);
    }

    [Fact]
    public async Task Changes_are_sent_although_the_node_is_too_large_to_read()
    {
        Refuse("read");
        await RunAsync(TimeSpan.FromMinutes(5));
        await AssertOnlyHealthIsSentAsync();
        Assert.Equal("the servers refuse the read of the node: too large", _sync.Refusal);
        Assert.Equal(["Full"], _warnings);
    }

    public void Dispose() => _state.Dispose();

    void ISyncLog.Written(SyncWrite write, string id)
    {
        // The tests look at the catalog.
    }

    void ISyncLog.Denied(SyncWrite write, string id) => _warnings.Add($"{write} {id}");

    void ISyncLog.Failed(SyncWrite write, string id, string error) => _warnings.Add($"{write} {id}");

    void ISyncLog.SyncFailed(SyncStep step, string error) => _warnings.Add($"{step}");

    private void Refuse(string part) => _catalog.Interfere = request => request.Contains(part, StringComparison.Ordinal) ? _refused : null;

    private async Task AssertOnlyHealthIsSentAsync()
    {
        _catalog.Requests.Clear();
        _state.UpdateCheck("shop", CheckStatus.Passing, "fine");
        await RunAsync();
        Assert.Equal(["register service=shop checks=shop token=user skip"], _catalog.Requests);
    }

    /// <summary>Runs the syncs that are due now, or within the time.</summary>
    private async Task RunAsync(TimeSpan time = default)
    {
        TimeSpan end = _now + time;
        while (true)
        {
            SyncStep step = _sync.Next(_now, out TimeSpan? until);
            if (step != SyncStep.Wait)
            {
                var run = new SyncRun(_state, _catalog, _tokens, this);
                SyncOutcome outcome = await run.RunAsync(step, TestContext.Current.CancellationToken);
                _sync.Ended(step, outcome, run.Error, _now);
            }
            else if (until <= end)
            {
                _now = until.Value;
            }
            else
            {
                _now = end;
                return;
            }
        }
    }
}
