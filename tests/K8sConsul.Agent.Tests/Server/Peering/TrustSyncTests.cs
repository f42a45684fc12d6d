using K8sConsul.Mesh;
using K8sConsul.Server.Peering;
using K8sConsul.Server.Reports;
using K8sConsul.Server.Tests.Certificates;

namespace K8sConsul.Server.Tests.Peering;

public sealed class TrustSyncTests : IDisposable
{
    private static readonly TrustBundle _own = new() { TrustDomain = "west.consul", HasMeshGateway = true };

    private readonly PeerServers _servers = new();
    private readonly ManualTime _time = new();
    private readonly CaDatacenter _datacenter;
    private readonly TrustKeeper _keeper;
    private readonly TrustSync _sync;

    public TrustSyncTests()
    {
        _datacenter = new CaDatacenter(_time);
        _keeper = new TrustKeeper(_datacenter.Context);
        _sync = new TrustSync(_datacenter.Context, _keeper, new PeerLinks(seed: 1, _time));
    }

    public void Dispose()
    {
        _keeper.Dispose();
        _datacenter.Dispose();
        _servers.Dispose();
    }

    [Fact]
    public async Task A_peer_is_reported_when_two_of_its_servers_are_silent_for_two_rounds()
    {
        await ExchangeAsync(200);

        Assert.Null(await ExchangeWithSilentPeerAsync());
        Assert.Equal(new Finding(Finding.PeerUntrusted, "east", PeerOutcome.TimeoutError), await ExchangeWithSilentPeerAsync());
    }

    [Fact]
    public async Task A_server_error_is_reported_only_if_the_next_round_has_one_too()
    {
        await ExchangeAsync(200);

        Assert.Null(await ExchangeAsync(500));
        Assert.Equal(Finding.PeerUntrusted, (await ExchangeAsync(500))?.Kind);
    }

    [Fact]
    public async Task A_refusal_is_reported_at_once_unless_the_peering_is_new()
    {
        Assert.Null(await ExchangeAsync(403));
        Assert.Equal(Finding.PeerUntrusted, (await ExchangeAsync(403))?.Kind);
    }

    private async Task<Finding?> ExchangeAsync(int status)
    {
        Task exchange = StartNextRound();
        using PeerRequest request = await _servers.ReceiveAsync();
        await request.RespondAsync(status);
        await exchange.WaitAsync(Eventually.Timeout);
        return _sync.FindingOf(_servers.Peering);
    }

    private async Task<Finding?> ExchangeWithSilentPeerAsync()
    {
        Task exchange = StartNextRound();
        using PeerRequest first = await _servers.ReceiveAsync();
        await _time.AdvanceWhenArmedAsync(TrustSync.ExchangeTimeout);
        using PeerRequest second = await _servers.ReceiveAsync();
        await _time.AdvanceWhenArmedAsync(TrustSync.ExchangeTimeout);
        await exchange.WaitAsync(Eventually.Timeout);

        Assert.NotEqual(first.Server, second.Server);
        return _sync.FindingOf(_servers.Peering);
    }

    private Task StartNextRound()
    {
        _time.Advance(TrustSync.Interval);
        return _sync.ExchangeIfDueAsync(_servers.Peering, _own, CancellationToken.None);
    }
}
