using K8sConsul.Agent.Lifecycle.Restarts;
using K8sConsul.Api;
using K8sConsul.Clustering.Joining;
using K8sConsul.Gossip;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Agent.Tests.Lifecycle;

/// <summary>The readiness of the client agent <c>c1</c> when it reaches no server.</summary>
public sealed class OutageReadinessTests
{
    private static readonly Member _self = Members.Client("c1", "10.0.1.1");
    private static readonly Member _server = Members.Server("s1", "10.0.0.1");

    private readonly ManualTime _time = new();
    private readonly FakeServer _cluster = new();
    private readonly OutageReadiness _readiness;
    private MemberList _members = Members.List(_self, _server, Members.Client("c2", "10.0.1.2"));
    private bool _othersConfirm;
    private int _checks;

    public OutageReadinessTests() => _readiness = new OutageReadiness(
        _cluster,
        "c1",
        () => _members,
        _ =>
        {
            _checks++;
            return Task.FromResult(_othersConfirm);
        },
        _time,
        NullLogger.Instance);

    [Theory]
    [InlineData(null, null, true)]
    [InlineData(MemberStatus.Left, null, true)]
    [InlineData(MemberStatus.Alive, MemberStatus.Left, true)]
    [InlineData(null, MemberStatus.Alive, false)]
    [InlineData(MemberStatus.Alive, MemberStatus.Failed, false)]
    [InlineData(MemberStatus.Failed, MemberStatus.Failed, false)]
    [InlineData(MemberStatus.Alive, null, false)]
    public void An_agent_is_the_only_one_if_all_others_have_left(MemberStatus? atLastContact, MemberStatus? now, bool isOnly)
    {
        Assert.Equal(isOnly, OutageWitnesses.IsOnlyAgent("c1", With(atLastContact), With(now)));

        static MemberList With(MemberStatus? other) =>
            other is { } status ? Members.List(_self, _server, Members.Client("c2", "10.0.1.2", status)) : Members.List(_self, _server);
    }

    [Theory]
    [InlineData(MemberStatus.Failed, MemberStatus.Alive, "s2 s1")]
    [InlineData(MemberStatus.Left, MemberStatus.Failed, "s2")]
    [InlineData(MemberStatus.Left, MemberStatus.Left, "s1 s2")]
    public void Servers_that_may_run_are_pinged_also_after_gossip_has_forgotten_them(MemberStatus s1, MemberStatus s2, string expected)
    {
        MemberList known = Members.List(_self, Members.Server("s1", "10.0.0.1", s1), Members.Server("s2", "10.0.0.2", s2));
        Assert.Equal(expected.Split(' '), OutageWitnesses.ServersToPing(MemberList.Empty, known).Select(static one => one.Name));
        Assert.Equal(expected.Split(' '), OutageWitnesses.ServersToPing(known, Members.List(_self)).Select(static one => one.Name));
    }

    [Theory]
    [InlineData("ready", 200, false, 200, 0)]
    [InlineData("ready", 500, true, 200, 1)]
    [InlineData("ready", 500, false, 500, 1)]
    [InlineData("ready", 429, true, 429, 0)]
    [InlineData("ready&dc=dc2", 500, true, 500, 0)]
    [InlineData("", 500, true, 500, 0)]
    public async Task Others_are_asked_only_if_the_probe_gets_no_server(string query, int forwarded, bool confirm, int expected, int checks)
    {
        _cluster.Status = forwarded;
        _othersConfirm = confirm;
        Assert.Equal(expected, await ProbeAsync(query));
        Assert.Equal(checks, _checks);
    }

    [Fact]
    public async Task A_probe_does_not_wait_for_servers_that_are_silent_for_all()
    {
        _cluster.Status = null;
        _othersConfirm = true;
        Task<int> probe = ProbeAsync();
        Assert.Equal(0, _checks);
        _time.Advance(OutageReadiness.ServerTimeout);
        Assert.Equal(200, await probe.InTimeAsync());
    }

    [Fact]
    public async Task A_confirmation_is_shared_by_probes_and_then_expires()
    {
        _cluster.Status = 500;
        _othersConfirm = true;
        Assert.Equal(200, await ProbeAsync());
        _othersConfirm = false;
        Assert.Equal(200, await ProbeAsync());
        _time.Advance(OutageReadiness.CheckInterval);
        Assert.Equal(500, await ProbeAsync());
        Assert.Equal(2, _checks);
    }

    [Theory]
    [InlineData(true, 500)]
    [InlineData(false, 200)]
    public async Task An_agent_that_forgets_the_others_does_not_become_the_only_one(bool hadOthers, int expected)
    {
        _members = hadOthers ? _members : Members.List(_self, _server);
        Assert.Equal(200, await ProbeAsync());
        _members = Members.List(_self);
        _cluster.Status = 500;
        Assert.Equal(expected, await ProbeAsync());
    }

    private async Task<int> ProbeAsync(string query = "ready")
    {
        ApiRequest request = LeaderRequest.Create(new ApiSource("c1", "dc1", string.Empty), ApiQuery.Parse(query));
        using ApiResponse response = await _readiness.InvokeAsync(request, TestContext.Current.CancellationToken);
        return response.Status;
    }

    private sealed class FakeServer : IClusterApi
    {
        /// <summary>Null: requests get no response.</summary>
        public int? Status { get; set; } = 200;

        public ValueTask<ApiResponse> InvokeAsync(ApiRequest request, CancellationToken cancellationToken) => Status is { } status
            ? new(ApiResponse.EmptyWithStatus(status))
            : new(new TaskCompletionSource<ApiResponse>().Task.WaitAsync(cancellationToken));
    }
}
