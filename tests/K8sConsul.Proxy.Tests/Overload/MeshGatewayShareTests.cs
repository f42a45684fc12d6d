using System.Net.Sockets;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Gateways.Mesh;
using K8sConsul.Proxy.Tests.Support;

namespace K8sConsul.Proxy.Tests.Overload;

/// <summary>Who gives way at a mesh gateway. Its target is a plain listener, which ends no handshake.</summary>
public sealed class MeshGatewayShareTests : MeshGatewayTest, IDisposable
{
    private const int Bound = 2;

    private readonly TcpListener _target = RawPeer.Listen();
    private readonly List<RawPeer> _accepted = [];
    private readonly Clients _clients = new();
    private readonly Sidecar _gateway;

    public MeshGatewayShareTests()
        : base(Bound)
    {
        _gateway = AddGateway("dc2");
        _gateway.Config[ConfigKeys.MaxInboundConnections] = (long)Bound;
        WanAddresses[AddGateway("dc3")] = _target.LocalEndpoint;
        ApplyEverywhere();
    }

    public void Dispose()
    {
        _clients.Dispose();
        _accepted.ForEach(peer => peer.Dispose());
        _target.Dispose();
    }

    [Fact]
    public async Task Silent_connections_of_one_source_displace_only_each_other()
    {
        NetworkStream caller = await _clients.ConnectAsync(_gateway.Port, source: 2);
        NetworkStream oldest = await _clients.ConnectAsync(_gateway.Port, source: 1);
        await _clients.ConnectAsync(_gateway.Port, source: 1);

        Assert.Equal(Closed, await AnswerAsync(oldest));
        await RelayAsync(caller);
    }

    [Fact]
    public async Task The_source_with_the_most_connections_loses_its_newest()
    {
        NetworkStream older = await RelayAsync(await _clients.ConnectAsync(_gateway.Port, source: 1));
        NetworkStream newer = await RelayAsync(await _clients.ConnectAsync(_gateway.Port, source: 1));

        await RelayAsync(await _clients.ConnectAsync(_gateway.Port, source: 2));

        Assert.Equal(Closed, await AnswerAsync(newer));
        await _accepted[0].SendAsync("!");
        Assert.Equal(Relayed, await AnswerAsync(older));
    }

    [Fact]
    public async Task No_stranger_displaces_an_established_connection()
    {
        await RelayAsync(await _clients.ConnectAsync(_gateway.Port, source: 1));
        await RelayAsync(await _clients.ConnectAsync(_gateway.Port, source: 1));
        Time.Advance(MeshGatewayHandler.EstablishedAfter);

        NetworkStream stranger = await _clients.ConnectAsync(_gateway.Port, source: 2);
        await stranger.WriteAsync(await Hellos.ForAsync(NameOf("db", "dc3")));

        Assert.Equal(Closed, await AnswerAsync(stranger));
    }

    private async Task<NetworkStream> RelayAsync(NetworkStream caller)
    {
        await caller.WriteAsync(await Hellos.ForAsync(NameOf("db", "dc3")));
        _accepted.Add(await RawPeer.AcceptAsync(_target));
        await _accepted[^1].SendAsync("!");
        Assert.Equal(Relayed, await AnswerAsync(caller));
        return caller;
    }
}
