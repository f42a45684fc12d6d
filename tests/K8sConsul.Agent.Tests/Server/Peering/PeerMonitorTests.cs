using K8sConsul.Api;
using K8sConsul.Server.Modules;
using K8sConsul.Server.Peering;
using K8sConsul.Server.Reports;
using K8sConsul.Server.Tests.Certificates;

namespace K8sConsul.Server.Tests.Peering;

public sealed class PeerMonitorTests : IDisposable
{
    private static readonly Finding _silence = new(Finding.PeerFailing, "east", PeerOutcome.TimeoutError);

    private readonly PeerServers _servers = new();
    private readonly ManualTime _time = new();
    private readonly CaDatacenter _datacenter;
    private readonly TrustKeeper _trust;
    private readonly PeerMonitor _monitor;

    public PeerMonitorTests()
    {
        _datacenter = new CaDatacenter(_time);
        ServerContext server = _datacenter.Context;
        _trust = new TrustKeeper(server);
        var links = new PeerLinks(seed: 1, _time);
        var exchange = new PeerExchange(
            server.Store, server.Log, new PeerGrants(_time), _trust, new ExportedInstances(server.Reader), new ApiRouter([]), "dc1", _time);
        _monitor = new PeerMonitor(server, new PeerReads(server.Reader, links, server.Options.ReadLimits), links, exchange);
    }

    public void Dispose()
    {
        _trust.Dispose();
        _datacenter.Dispose();
        _servers.Dispose();
    }

    [Fact]
    public async Task A_query_goes_on_to_the_other_server_if_one_hangs()
    {
        Task<List<string>?> query = _monitor.QueryAsync(_servers.Peering, CancellationToken.None);
        using PeerRequest hanging = await _servers.ReceiveAsync();
        await _time.AdvanceWhenArmedAsync(PeerMonitor.QueryTimeout);
        using PeerRequest second = await _servers.ReceiveAsync();
        await second.RespondAsync(200);

        Assert.NotEqual(hanging.Server, second.Server);
        Assert.NotNull(await query.WaitAsync(Eventually.Timeout));
        Assert.Null(_monitor.FindingOf(_servers.Peering));
    }

    [Fact]
    public async Task A_peer_that_is_silent_only_during_its_elections_is_not_failing()
    {
        for (int election = 0; election < 3; election++)
        {
            Assert.Null(await QueryAsync(200));
            Assert.Null(await QuerySilentPeerAsync());
            _time.Advance(PeerOutcome.Grace);
        }
    }

    [Fact]
    public async Task A_peer_is_failing_from_its_second_silent_round_until_it_responds()
    {
        await QueryAsync(200);
        await QuerySilentPeerAsync();
        _time.Advance(PeerOutcome.Grace);

        Assert.Equal(_silence, await QuerySilentPeerAsync());
        Assert.Equal(_silence, await QuerySilentPeerAsync());
        Assert.Null(await QueryAsync(200));
    }

    [Fact]
    public async Task A_server_error_is_a_failure_only_if_the_next_round_has_one_too()
    {
        await QueryAsync(200);

        Assert.Null(await QueryAsync(500));
        _time.Advance(PeerOutcome.Grace);
        Assert.Equal(Finding.PeerFailing, (await QueryAsync(500))?.Kind);
    }

    [Fact]
    public async Task A_further_query_within_the_grace_is_no_second_round()
    {
        await QueryAsync(200);

        Assert.Null(await QuerySilentPeerAsync());
        Assert.Null(await QuerySilentPeerAsync());
    }

    [Fact]
    public async Task A_peer_that_has_never_responded_is_failing_at_once() => Assert.Equal(_silence, await QuerySilentPeerAsync());

    [Fact]
    public async Task A_refusal_is_a_failure_at_once_and_a_timeout_does_not_end_it()
    {
        await QueryAsync(200);

        Assert.Equal(Finding.PeerFailing, (await QueryAsync(403))?.Kind);
        Assert.Equal(_silence, await QuerySilentPeerAsync());
    }

    [Fact]
    public void A_peer_of_an_old_release_gets_the_same_grace()
    {
        var outdated = new Finding(Finding.PeerOutdated, "east");
        var timeout = new OperationCanceledException();

        PeerOutcome outcome = new PeerOutcome(outdated).After(timeout, _silence, _time);
        _time.Advance(PeerOutcome.Grace);

        Assert.Equal((outdated, _silence), (outcome.Failure, outcome.After(timeout, _silence, _time).Failure));
    }

    private async Task<Finding?> QueryAsync(int status)
    {
        Task query = _monitor.QueryAsync(_servers.Peering, CancellationToken.None);
        using PeerRequest request = await _servers.ReceiveAsync();
        await request.RespondAsync(status);
        await query.WaitAsync(Eventually.Timeout);
        return _monitor.FindingOf(_servers.Peering);
    }

    private async Task<Finding?> QuerySilentPeerAsync()
    {
        Task query = _monitor.QueryAsync(_servers.Peering, CancellationToken.None);
        using PeerRequest first = await _servers.ReceiveAsync();
        await _time.AdvanceWhenArmedAsync(PeerMonitor.QueryTimeout);
        using PeerRequest second = await _servers.ReceiveAsync();
        await _time.AdvanceWhenArmedAsync(PeerMonitor.QueryTimeout);
        await query.WaitAsync(Eventually.Timeout);
        return _monitor.FindingOf(_servers.Peering);
    }
}
