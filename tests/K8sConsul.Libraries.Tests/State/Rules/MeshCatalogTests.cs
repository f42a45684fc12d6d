using K8sConsul.Mesh;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Tests.Support;
using K8sConsul.State.Watching;

namespace K8sConsul.State.Tests.Rules;

/// <summary>Virtual IPs, and the services of gateways.</summary>
public sealed class MeshCatalogTests
{
    private readonly TestStore _store = new();

    [Fact]
    public void No_virtual_ip_is_assigned_while_older_servers_may_apply_the_log()
    {
        _store.Proxy("n", "p", "web");
        Assert.Null(IpOf("web"));
        Assert.Empty(_store.Now.Service("n", "p")!.TaggedAddresses);

        Write(new ServiceResolverEntry { Name = "alias" });
        Assert.Equal(("240.0.0.1", "240.0.0.2"), (IpOf("web"), IpOf("alias")));
        Assert.Equal("240.0.0.1", _store.Now.Service("n", "p")!.VirtualAddress);
    }

    [Fact]
    public void Imported_addresses_are_kept_and_later_claims_are_replaced()
    {
        Native("a", "consul-virtual", "10.0.0.1");
        Native("b", "consul-virtual", "240.0.1.0");
        Native("c", "consul-virtual", "240.0.1.0");
        Activate();
        Native("d", "consul-virtual", "240.0.1.0");
        Native("e", "virtual", "240.0.1.0");

        Assert.Equal(("240.0.1.1", "240.0.1.0", "240.0.1.2"), (IpOf("a"), IpOf("b"), IpOf("c")));
        Assert.Equal("240.0.1.3", _store.Now.Service("n", "d")!.VirtualAddress);
        Assert.Equal(["240.0.1.4"], _store.Now.VirtualAddresses("e"));
    }

    [Fact]
    public void An_exhausted_range_continues_with_the_lowest_free_address()
    {
        Native("first", "consul-virtual", "240.0.0.1");
        Native("last", "consul-virtual", "255.255.255.254");
        Activate();
        _store.Proxy("n", "p", "web");
        Assert.Equal("240.0.0.2", IpOf("web"));
    }

    [Fact]
    public void An_address_is_released_with_its_last_reference_and_not_reused()
    {
        var defaults = new ServiceDefaultsEntry { Name = "web" };
        Write(defaults);
        Write(defaults with { Name = "WEB" });
        _store.Proxy("n", "p", "web");
        _store.Deregister("n");
        Write(defaults with { Name = "WEB" }, isDeletion: true);
        Assert.Equal("240.0.0.1", IpOf("web"));

        Write(defaults, isDeletion: true);
        _store.Proxy("n", "p", "db");
        _store.Proxy("n", "p", "api");
        Assert.Equal(["api"], _store.Now.MeshServices());
        Assert.Equal("240.0.0.3", IpOf("api"));
    }

    [Fact]
    public void Only_a_new_address_of_a_known_service_moves_the_mesh_index()
    {
        Activate();
        ulong first = Native("web", "virtual", "10.96.0.1");
        Native("web", "virtual", "10.96.0.1");
        Assert.Equal(first, _store.Now.Service("n", "web")!.ModifyIndex);
        Native("web", "virtual", "10.96.0.1", id: "second");
        _store.Deregister("n", "web");
        Assert.Equal(first, _store.Now.MeshIndex());

        Assert.Equal(Native("web", "virtual", "10.96.0.2"), _store.Now.MeshIndex());
        Assert.Equal(["240.0.0.1", "10.96.0.1", "10.96.0.2"], _store.Now.VirtualAddresses("web"));
    }

    [Fact]
    public void An_ingress_wildcard_covers_mesh_services_of_the_listeners_protocol()
    {
        Write(new ServiceDefaultsEntry { Name = "web", Protocol = "http" });
        var listener = new IngressListener { Port = 80, Protocol = "http", Services = [new() { Name = "*" }] };
        Write(new IngressGatewayEntry { Name = "in", Listeners = [listener] });
        _store.Service("n", "in", like: ServiceRecord.Empty with { Kind = "ingress-gateway" });
        _store.Service("n", "in", id: "no-gateway");
        _store.Proxy("n", "p1", "db");
        Assert.Empty(_store.Now.GatewayServices("in").Services);

        AssertChange(watches => _store.Now.IngressHealth("web", watches), () => _store.Proxy("n", "p2", "web"), "in");
        Assert.Equal("web", Assert.Single(_store.Now.GatewayServices("in").Services).Service);
    }

    [Fact]
    public void Every_change_of_a_terminating_gateway_wakes_the_watchers_of_its_services()
    {
        var entry = new TerminatingGatewayEntry { Name = "out", Services = [new() { Name = "*" }] };
        _store.Proxy("n", "p", "db");
        _store.Service("n", "db");
        _store.Service("n", "out", like: ServiceRecord.Empty with { Kind = "terminating-gateway" });
        var destination = new ServiceDefaultsEntry { Name = "db", Destination = new() { Addresses = ["db.example"], Port = 1 } };

        AssertChange(Read, () => Write(entry with { Services = [new() { Name = "db" }] }), "p", "out");
        AssertChange(Read, () => Write(entry), "p");
        AssertChange(Read, () => _store.Deregister("n", "p"), "out");
        AssertChange(Read, () => _store.Check("n", "c", service: "out"), "out");
        AssertChange(Read, () => _store.Proxy("n", "p", "db"), "p");
        AssertChange(Read, () => _store.Deregister("n", "p"), "out");
        AssertChange(Read, () => _store.Deregister("n", "db"));
        AssertChange(Read, () => Write(destination), "out");
        AssertChange(Read, () => Write(destination, isDeletion: true));
        AssertChange(Read, () => _store.Service("n", "db"), "out");
        AssertChange(Read, () => Write(entry, isDeletion: true));

        (ulong, IReadOnlyList<HealthRecord>) Read(WatchSet? watches) => _store.Now.ConnectHealth("db", watches);
    }

    [Fact]
    public void Linked_services_have_virtual_ips_once_a_gateway_is_healthy_and_all_servers_know_of_that()
    {
        var entry = new TerminatingGatewayEntry { Name = "out", Services = [new() { Name = "db" }] };
        Write(entry);
        _store.Service("n", "legacy");
        Assert.False(_store.Now.LacksLinkedAddresses());
        _store.Service("n", "out", like: ServiceRecord.Empty with { Kind = "terminating-gateway" });
        Assert.True(_store.Now.LacksLinkedAddresses());
        Assert.Empty(_store.Now.MeshServices());

        var activation = new ConfigEntryCommand([]) { ActivatesLinkedAddresses = true };
        Assert.Equal(FormatVersion.Release21, activation.RequiredVersion());
        _store.Apply(StateCommand.Decode(activation.Encode()));
        Assert.False(_store.Now.LacksLinkedAddresses());
        Write(new ServiceDefaultsEntry { Name = "db" });
        Write(new ServiceDefaultsEntry { Name = "db" }, isDeletion: true);
        Assert.Equal("240.0.0.1", IpOf("db"));

        Write(entry with { Services = [new() { Name = "*" }] });
        _store.Service("n", "new");
        Assert.Equal(["legacy", "new"], _store.Now.MeshServices());
        _store.Deregister("n", "legacy");
        Assert.Equal(["new"], _store.Now.MeshServices());
        Write(entry, isDeletion: true);
        Assert.Empty(_store.Now.MeshServices());
    }

    private static void AssertChange(
        Func<WatchSet?, (ulong Index, IReadOnlyList<HealthRecord> Instances)> read, Func<ulong> change, params string[] ids)
    {
        using var watches = new WatchSet();
        read(watches);
        Assert.Equal(change(), read(null).Index);
        Assert.True(watches.Signalled.IsCompleted);
        Assert.Equal(ids, read(null).Instances.Select(static instance => instance.Service.Id));
    }

    private void Activate() => Write(new MeshEntry { Name = MeshEntry.EntryName });

    private ulong Write(ConfigEntry entry, bool isDeletion = false) => _store.Apply(new ConfigEntryCommand([new(entry, isDeletion)]));

    private string? IpOf(string service) => _store.Now.VirtualIp(service).Address?.Address.ToString();

    private ulong Native(string name, string tag, string address, string? id = null) =>
        _store.Service("n", name, id, like: ServiceRecord.Empty with { ConnectNative = true, TaggedAddresses = [new(tag, address, 0)] });
}
