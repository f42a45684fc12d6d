using System.Net;
using System.Net.Sockets;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Control;
using K8sConsul.Proxy.Tests.Support;

namespace K8sConsul.Proxy.Tests;

public sealed class GatewayHostTests : MeshGatewayTest
{
    private volatile string[] _records = ["127.0.0.1", "127.0.0.2"];
    private volatile ProxySnapshot? _published;

    [Fact]
    public async Task All_addresses_of_a_WAN_name_are_followed_and_kept_while_DNS_fails()
    {
        Sidecar gateway = AddGateway("dc2");
        await AddInstanceAsync("dc2", "far");
        WanAddresses[gateway] = new DnsEndPoint("gateway.example", gateway.Port);
        gateway.Address = "127.0.0.3";
        ApplyEverywhere(Mode("remote"), ToDc2);
        await using var runtime = new ProxyRuntime(Log, Time) { LookUpHost = LookUp };
        using var stop = new CancellationTokenSource();
        var watcher = new GatewayHostWatcher(runtime, snapshot => Web.Plane.Apply(_published = snapshot));
        Task running = watcher.RunAsync(stop.Token);

        watcher.Update(SnapshotOf(Web, Mode("remote"), ToDc2));
        await Eventually.TrueAsync(() => Addresses() is ["127.0.0.1", "127.0.0.2"], "the name is resolved");

        _records = ["127.0.0.2", "127.0.0.3"];
        await Time.AdvanceWhenArmedAsync(HostResolver.Interval);
        await Eventually.TrueAsync(() => Addresses() is ["127.0.0.2", "127.0.0.3"], "the name is resolved again");

        _records = [];
        await Time.AdvanceWhenArmedAsync(HostResolver.Interval);
        await Eventually.TrueAsync(() => Log.Lines.Any(line => line.Contains("Cannot resolve a mesh gateway")), "the lookup fails");
        Assert.Equal(["200 far GET /", "200 far GET /"], [await CallAsync(), await CallAsync()]);
        await stop.EndAsync(running);
    }

    private Task<IPAddress[]> LookUp(string host) => _records is [_, ..] records
        ? Task.FromResult(Array.ConvertAll(records, IPAddress.Parse))
        : Task.FromException<IPAddress[]>(new SocketException((int)SocketError.TryAgain));

    private string[] Addresses() =>
    [
        .. from gateway in _published?.Instances.GetValueOrDefault(InstanceQuery.MeshGateways("dc2", wan: true)) ?? []
           select ((IPEndPoint)gateway.Address.EndPoint).Address.ToString(),
    ];
}
