using K8sConsul.Agent.Local;
using K8sConsul.Clustering.Sync;
using K8sConsul.State.Records;
using static K8sConsul.Agent.Tests.Local.Define;

namespace K8sConsul.Agent.Tests.Local;

public sealed class AntiEntropyTests : IAsyncDisposable
{
    private static readonly NodeInfo Node = new() { Id = "id", Name = "n1", Address = "10.0.0.1" };

    private readonly ManualTime _time = new();
    private readonly FakeCatalog _catalog = new();
    private readonly FakeTokens _tokens = new();
    private readonly RecordingLogger _logger = new();
    private readonly LocalState _state;
    private readonly AntiEntropy _sync;

    public AntiEntropyTests()
    {
        _state = new LocalState(new LocalStateOptions("n1", TimeSpan.FromMinutes(5)), _time, static max => max * 0.5);
        _state.SetNode(Node);
        _sync = new AntiEntropy(_state, _catalog, _tokens, static max => max * 0.5, _time, _logger);
    }

    [Fact]
    public async Task The_first_sync_sends_everything_and_says_so_as_Consul_does()
    {
        _state.PutService(Service(Record("web")), [Check("c", "web")]);
        _state.PutCheck(Check("disk"));
        _catalog.Node = new RemoteNode
        {
            Services = _catalog.Node.Services.Add("old", Record("old", "old")).Add("consul", Record("consul", "consul")),
            Checks = _catalog.Node.Checks.Add("oldcheck", Check("oldcheck").Record).Add("serfHealth", Check("serfHealth").Record),
        };
        await StartAndSettle();
        Assert.Equal(
            ["read token=agent", "register node token=agent", "deregister service=old token=agent", "register service=web checks=c token=user skip", "register checks=disk token=user skip", "deregister check=oldcheck token=agent"],
            _catalog.Requests);
        Assert.Equal(
            ["[Information] Synced node info", "[Information] Deregistered service: service=old", "[Information] Synced service: service=web", "[Information] Synced check: check=disk", "[Information] Deregistered check: check=oldcheck"],
            _logger.Lines);
        Assert.True(_sync.FirstFullSync.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task A_change_is_synced_at_once_and_only_the_change()
    {
        _state.PutCheck(Check("disk"));
        await StartAndSettle();
        _catalog.Requests.Clear();
        _state.UpdateCheck("disk", CheckStatus.Passing, "fine");
        await Settled();
        Assert.Equal(["register checks=disk token=user skip"], _catalog.Requests);
        Assert.Equal("passing", _catalog.Node.Checks["disk"].Status);
    }

    [Fact]
    public async Task An_agent_that_leaves_sends_nothing_and_keeps_no_caller_waiting()
    {
        _state.PutCheck(Check("disk"));
        await StartAndSettle();
        _catalog.Requests.Clear();

        await _sync.SuspendAsync(TestContext.Current.CancellationToken).InTimeAsync();
        _state.UpdateCheck("disk", CheckStatus.Passing, "fine");
        await _sync.FlushAsync(TestContext.Current.CancellationToken).InTimeAsync();
        Assert.Empty(_catalog.Requests);

        _sync.EndSuspension();
        await Settled();
        Assert.Equal(["register checks=disk token=user skip"], _catalog.Requests);
    }

    /// <summary>Tags that somebody set in the catalog outlive whatever the agent does, until it is given other tags itself.</summary>
    [Fact]
    public async Task Tags_of_the_catalog_stay_with_tag_override()
    {
        ServiceRecord service = Record("app") with { Tags = ["standby"], EnableTagOverride = true };
        Register(service);
        await StartAndSettle();
        SetTags("master");

        // The agent does not know of them yet.
        _state.UpdateCheck("c", CheckStatus.Passing, "fine");
        await Settled();
        Assert.Equal(["master"], Tags());
        Register(service with { Port = 81 });
        await Settled();
        Assert.Equal(["master"], Tags());
        Assert.Equal(81, _catalog.Node.Services["app"].Port);

        // A reload, and a full sync.
        Register(service with { Port = 81 });
        await Settled();
        _time.Advance(TimeSpan.FromSeconds(90));
        await Settled();
        Assert.Equal(["master"], Tags());
        Assert.Equal(["master"], _catalog.Node.Checks["c"].ServiceTags);
        Assert.Equal(["master"], _state.Current.Services["app"].Record.Tags);

        Register(service with { Port = 81, Tags = ["new"] });
        await Settled();
        Assert.Equal(["new"], Tags());

        IEnumerable<string> Tags() => _catalog.Node.Services["app"].Tags;
        void Register(ServiceRecord record) => _state.PutService(Service(record, source: RegistrationSource.Config), [Check("c", "app")]);
        void SetTags(string tag) => _catalog.Node = _catalog.Node with
        {
            Services = _catalog.Node.Services.SetItem("app", _catalog.Node.Services["app"] with { Tags = [tag] }),
        };
    }

    [Fact]
    public async Task What_somebody_else_changed_is_put_right_by_the_next_full_sync()
    {
        _state.PutCheck(Check("disk"));
        await StartAndSettle();
        _catalog.Requests.Clear();
        _catalog.Node = _catalog.Node with { Checks = _catalog.Node.Checks.Clear(), Info = Node with { Address = "wrong" } };
        _time.Advance(TimeSpan.FromSeconds(89));
        await Settled();
        Assert.Empty(_catalog.Requests);
        _time.Advance(TimeSpan.FromSeconds(1));
        await Settled();
        Assert.Equal(["read token=agent", "register node token=agent", "register checks=disk token=user skip"], _catalog.Requests);
    }

    [Fact]
    public async Task A_failed_read_is_retried_and_the_first_server_that_joins_ends_the_wait()
    {
        _catalog.Interfere = static request => request.StartsWith("read", StringComparison.Ordinal) ? new CatalogAnswer(CatalogOutcome.Failed, "No known Consul servers") : null;
        await StartAndSettle();
        Assert.Equal(["[Error] failed to sync remote state: error=\"No known Consul servers\""], _logger.Lines);
        Assert.Equal(TimeSpan.FromSeconds(0.75), _time.NextDue);
        _catalog.Interfere = static _ => null;
        _sync.ServerJoined();
        await Settled();
        Assert.True(_sync.FirstFullSync.IsCompletedSuccessfully);
    }

    [Theory]
    [InlineData(CatalogOutcome.PermissionDenied)]
    [InlineData(CatalogOutcome.AclNotFound)]
    public async Task What_the_ACLs_forbid_is_left_alone_until_the_next_full_sync(CatalogOutcome outcome)
    {
        await StartAndSettle();
        _state.PutService(Service(Record("web")), []);
        await Settled();
        _catalog.Interfere = request => request.StartsWith("read", StringComparison.Ordinal) ? null : new CatalogAnswer(outcome, "Permission denied");
        _state.RemoveService("web");
        _state.PutCheck(Check("disk"));
        await Settled();
        _state.PutService(Service(Record("api")), []);
        await Settled();
        _catalog.Requests.Clear();
        _sync.TriggerChanges();
        await Settled();
        Assert.Empty(_catalog.Requests);
        Assert.Contains("[Warning] Check registration blocked by ACLs: check=disk", _logger.Lines);
        Assert.Contains("[Warning] Service registration blocked by ACLs: service=api", _logger.Lines);
        Assert.Contains("[Warning] Service deregistration blocked by ACLs: service=web", _logger.Lines);
        Assert.DoesNotContain(_logger.Lines, static l => l.StartsWith("[Error]", StringComparison.Ordinal));
        _catalog.Interfere = static _ => null;
        _time.Advance(TimeSpan.FromSeconds(90));
        await Settled();
        Assert.Equal(["api"], _catalog.Node.Services.Keys);
        Assert.Equal(["disk"], _catalog.Node.Checks.Keys);
    }

    [Theory]
    [InlineData(CatalogOutcome.PermissionDenied)]
    [InlineData(CatalogOutcome.AclNotFound)]
    public async Task A_dead_agent_token_does_not_hold_back_what_has_another_token(CatalogOutcome outcome)
    {
        Deny(outcome, "agent");
        _state.PutService(Service(Record("web"), token: "own"), [Check("c", "web", CheckStatus.Passing, token: "own")]);
        await StartAndSettle();
        Assert.Equal(CheckStatus.Passing, _catalog.Node.Checks["c"].Status);
        Assert.True(_sync.IsDenied);

        _state.UpdateCheck("c", CheckStatus.Critical, "down");
        await Settled();
        Assert.Equal(CheckStatus.Critical, _catalog.Node.Checks["c"].Status);

        _state.RemoveCheck("c");
        await Settled();
        Assert.Empty(_catalog.Node.Checks);

        _state.RemoveService("web");
        await Settled();
        Assert.Empty(_catalog.Node.Services);
        Assert.Empty(_state.Current.DeletedServiceOwners);
        Assert.Empty(_state.Current.DeletedCheckOwners);
    }

    [Theory]
    [InlineData("operator", "agent own operator")]
    [InlineData("", "agent own user")]
    [InlineData("own", "agent own")]
    [InlineData(null, "agent own")]
    public async Task A_removal_that_both_tokens_are_denied_is_sent_with_the_token_of_its_request(string? removalToken, string tried)
    {
        _state.PutService(Service(Record("web"), token: "own"), [Check("c", "web", token: "own")]);
        await StartAndSettle();
        Deny(CatalogOutcome.AclNotFound, "agent", "own");
        _catalog.Requests.Clear();

        _state.RemoveCheck("c", removalToken);
        await Settled();
        _state.RemoveService("web", removalToken);
        await Settled();

        Assert.Equal([.. RequestsFor("check=c"), .. RequestsFor("service=web")], _catalog.Requests);

        IEnumerable<string> RequestsFor(string what) => tried.Split(' ').Select(token => $"deregister {what} token={token}");
    }

    [Fact]
    public async Task Without_the_agent_token_a_full_sync_repeats_only_what_was_denied()
    {
        Deny(CatalogOutcome.AclNotFound, "agent", "late");
        _state.PutService(Service(Record("api"), token: "late"), [Check("c", "api", token: "late")]);
        _state.PutService(Service(Record("web"), token: "own"), []);
        await StartAndSettle();
        Assert.Equal(["web"], _catalog.Node.Services.Keys);

        Deny(CatalogOutcome.AclNotFound, "agent");
        _catalog.Requests.Clear();
        _time.Advance(TimeSpan.FromSeconds(1));
        await Settled();
        Assert.Equal(["read token=agent", "register service=api checks=c token=late skip"], _catalog.Requests);
    }

    [Fact]
    public async Task Writes_with_the_dead_agent_token_are_not_repeated_until_it_can_read_again()
    {
        Deny(CatalogOutcome.AclNotFound, "agent");
        _state.PutService(Service(Record("web"), token: "agent"), [Check("c", "web", token: "agent")]);
        await StartAndSettle();

        _catalog.Requests.Clear();
        _time.Advance(TimeSpan.FromSeconds(1));
        await Settled();
        Assert.Equal(["read token=agent"], _catalog.Requests);

        Deny(CatalogOutcome.AclNotFound);
        _time.Advance(TimeSpan.FromSeconds(5));
        await Settled();
        Assert.Equal(["c"], _catalog.Node.Checks.Keys);
    }

    [Fact]
    public async Task A_denied_service_is_sent_at_once_when_it_is_registered_with_another_token()
    {
        Deny(CatalogOutcome.AclNotFound, "dead");
        _state.PutService(Service(Record("web"), token: "dead"), [Check("c", "web", token: "dead")]);
        await StartAndSettle();

        _state.PutService(Service(Record("web"), token: "own"), [Check("c", "web", token: "own")]);
        await Settled();
        Assert.Equal(["c"], _catalog.Node.Checks.Keys);
    }

    [Fact]
    public async Task Without_the_agent_token_a_service_reads_the_tags_of_the_catalog_with_its_own()
    {
        Deny(CatalogOutcome.AclNotFound, "agent");
        ServiceRecord service = Record("app", "app") with { Tags = ["standby"], EnableTagOverride = true };
        _catalog.Node = new RemoteNode { Services = _catalog.Node.Services.Add("app", service with { Tags = ["master"] }) };
        _state.PutService(Service(service with { Port = 81 }, token: "own"), []);
        await StartAndSettle();
        Assert.Equal(81, _catalog.Node.Services["app"].Port);
        Assert.Equal(["master"], _catalog.Node.Services["app"].Tags);
    }

    [Fact]
    public async Task One_failure_does_not_stop_the_others()
    {
        await StartAndSettle();
        _catalog.Interfere = static request => request.Contains("service=a ", StringComparison.Ordinal) ? new CatalogAnswer(CatalogOutcome.Failed, "rpc error") : null;
        _sync.Pause();
        _state.PutService(Service(Record("a")), []);
        _state.PutService(Service(Record("b")), []);
        await Settled();
        Assert.Empty(_catalog.Node.Services);
        _sync.Resume();
        await Settled();
        Assert.Equal(["b"], _catalog.Node.Services.Keys);
        Assert.Contains("[Warning] Syncing service failed.: service=a error=\"rpc error\"", _logger.Lines);
        Assert.Contains("[Error] failed to sync changes: error=\"rpc error\"", _logger.Lines);
    }

    [Fact]
    public async Task A_write_that_timed_out_and_is_carried_out_after_newer_ones_is_undone_within_seconds()
    {
        await StartAndSettle();
        _catalog.Interfere = static _ => new CatalogAnswer(CatalogOutcome.Failed, "timeout");
        _state.PutCheck(Check("disk"));
        await Settled();
        _catalog.Interfere = static _ => null;
        _state.UpdateCheck("disk", CheckStatus.Passing, "fine");
        await Settled();

        // Exactly to the retry: a clock that moved on while the loop arms its next timer would put that off.
        await _time.AdvanceWhenArmedAsync(TimeSpan.FromSeconds(0.75));
        await Settled();
        Assert.Equal(CheckStatus.Passing, _catalog.Node.Checks["disk"].Status);

        CheckRecord late = Check("disk").Record with { Status = CheckStatus.Critical };
        _catalog.Node = _catalog.Node with { Checks = _catalog.Node.Checks.SetItem("disk", late) };
        _time.Advance(TimeSpan.FromSeconds(14.25));
        await Settled();

        Assert.Equal(CheckStatus.Passing, _catalog.Node.Checks["disk"].Status);
    }

    [Fact]
    public async Task A_failed_node_update_ends_the_sync()
    {
        _state.PutCheck(Check("disk"));
        _catalog.Interfere = static request => request.StartsWith("register node", StringComparison.Ordinal) ? new CatalogAnswer(CatalogOutcome.Failed, "No cluster leader") : null;
        await StartAndSettle();
        Assert.Equal(["read token=agent", "register node token=agent"], _catalog.Requests);
        Assert.False(_sync.FirstFullSync.IsCompleted);
    }

    [Fact]
    public async Task A_thing_unknown_to_the_catalog_counts_as_deregistered()
    {
        await StartAndSettle();
        _state.PutCheck(Check("disk"));
        await Settled();
        _catalog.Interfere = static request => request.StartsWith("deregister", StringComparison.Ordinal) ? new CatalogAnswer(CatalogOutcome.Unknown, "Unknown check") : null;
        _state.RemoveCheck("disk");
        await Settled();
        Assert.Contains("[Information] Deregistered check: check=disk", _logger.Lines);
        Assert.Empty(_state.Current.DeletedChecks);
    }

    [Fact]
    public async Task What_changes_while_it_is_being_sent_is_sent_again()
    {
        await StartAndSettle();
        bool changed = false;
        _catalog.Before = request =>
        {
            if (!changed && request.Contains("checks=disk", StringComparison.Ordinal))
            {
                changed = true;
                _state.UpdateCheck("disk", CheckStatus.Passing, "newer");
            }
        };
        _catalog.Requests.Clear();
        _state.PutCheck(Check("disk"));
        await Settled();
        Assert.Equal(2, _catalog.Requests.Count);
        Assert.Equal("passing", _catalog.Node.Checks["disk"].Status);
        Assert.True(_state.Current.Checks["disk"].InSync);
    }

    [Fact]
    public async Task Tokens_are_the_own_one_then_that_of_files_then_the_default()
    {
        _tokens.ConfigFileRegistration = "files";
        _tokens.Agent = "";
        _state.PutService(Service(Record("a"), "own", RegistrationSource.Config), [Check("a1", "a")]);
        _state.PutService(Service(Record("b"), source: RegistrationSource.Config), []);
        await StartAndSettle();
        Assert.Equal(
            ["read token=user", "register node token=user", "register service=a token=own skip", "register service=b token=files skip", "register service=a checks=a1 token=user skip"],
            _catalog.Requests);
    }

    [Fact]
    public async Task A_seam_that_throws_does_not_end_the_syncing()
    {
        _catalog.Before = static _ => throw new InvalidOperationException("broken seam");
        await StartAndSettle();
        Assert.Equal(["[Error] anti-entropy: sync broke off"], _logger.Lines);
        _catalog.Before = static _ => { };
        _time.Advance(TimeSpan.FromSeconds(22.5));
        await Settled();
        Assert.True(_sync.FirstFullSync.IsCompletedSuccessfully);
    }

    [Fact]
    public async Task A_new_token_sends_what_the_old_one_was_denied_without_a_wait()
    {
        _catalog.Interfere = static request =>
            request.Contains("token=user", StringComparison.Ordinal) ? new CatalogAnswer(CatalogOutcome.PermissionDenied, "denied") : null;
        _state.PutService(Service(Record("web")), []);
        await StartAndSettle();
        Assert.Empty(_catalog.Node.Services);
        _tokens.Default = "better";
        _sync.TriggerChanges();
        await Settled();
        Assert.Equal(["web"], _catalog.Node.Services.Keys);
    }

    [Fact]
    public async Task A_flush_completes_when_the_change_is_in_the_catalog_also_across_a_pause()
    {
        await StartAndSettle();
        _sync.Pause();
        _state.PutService(Service(Record("web")), []);
        Task flushing = _sync.FlushAsync(TestContext.Current.CancellationToken);
        await Settled();
        Assert.False(flushing.IsCompleted);
        _sync.Resume();
        await flushing;
        Assert.Equal(["web"], _catalog.Node.Services.Keys);
    }

    [Fact]
    public async Task A_flush_does_not_wait_for_unreachable_servers()
    {
        _catalog.Interfere = static _ => new CatalogAnswer(CatalogOutcome.Failed, "No known Consul servers");
        await StartAndSettle();
        Assert.True(_sync.FlushAsync(TestContext.Current.CancellationToken).IsCompletedSuccessfully);
    }

    [Fact]
    public async Task After_a_hold_only_checks_without_a_result_keep_the_status_of_the_catalog()
    {
        foreach (string id in (string[])["same", "probed", "moved", "gone"])
        {
            CheckRecord passing = Check(id, id).Record with { Status = CheckStatus.Passing, Output = "ok" };
            _catalog.Apply(
                new CatalogRegistration { Node = Node, SkipNodeUpdate = false, Token = "", Service = Record(id, id), Checks = [passing] });
        }

        _sync.Hold();
        await StartAndSettle();
        _state.PutService(Service(Record("same", "same")), [Probed("same")]);
        _state.PutService(Service(Record("probed", "probed")), [Probed("probed")]);
        _state.PutService(Service(Record("moved", "moved") with { Port = 81 }), [Probed("moved")]);
        _state.UpdateCheck("probed", CheckStatus.Critical, "connection refused");
        await Settled();
        Assert.Empty(_catalog.Requests);
        _sync.Release();
        await Settled();
        Assert.Equal(
            ["moved passing", "probed critical", "same passing"], _catalog.Node.Checks.Values.Select(c => $"{c.CheckId} {c.Status}"));

        static LocalCheck Probed(string id) => Check(id, id) with { Definition = new CheckDefinitionRecord { Tcp = "127.0.0.1:1" } };
    }

    public async ValueTask DisposeAsync()
    {
        await _sync.DisposeAsync();
        _state.Dispose();
    }

    private void Deny(CatalogOutcome outcome, params string[] tokens) => _catalog.Interfere = request =>
        Array.Exists(tokens, token => request.Contains($"token={token}", StringComparison.Ordinal))
            ? new CatalogAnswer(outcome, "denied")
            : null;

    private Task StartAndSettle()
    {
        _sync.Start();
        return Settled();
    }

    private Task Settled() => Eventually.TrueAsync(() => _sync.IsIdle, "anti-entropy has come to rest");
}
