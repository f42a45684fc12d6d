using System.Net;
using K8sConsul.Mesh;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Snapshots;
using K8sConsul.State.Tests.Support;
using K8sConsul.State.Transactions;

namespace K8sConsul.State.Tests.Model;

/// <summary>After each random command, and after a restore, the derived tables equal what a scan of the records gives.</summary>
public sealed class DerivedDataTests
{
    private static readonly string[] _names = ["web", "Web", "db", "web-admin", "consul"];
    private static readonly string[] _addresses = ["", "10.0.0.1", "::ffff:10.0.0.1", "10.0.0.10", "fd00::a", "FD00:0::A", "host"];

    [Theory]
    [SearchedData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Derived_data_equals_a_recomputation(ulong seed)
    {
        var random = new SeededRandom(seed);
        var commands = new RandomCommands(random);
        var store = new TestStore();
        for (int step = 1; step <= 300; step++)
        {
            store.Run(random.Next(10) switch
            {
                < 5 => commands.Next(store.Now),
                < 8 => Register(random),
                _ => new ConfigEntryCommand([new(Entry(random), IsDeletion: random.Chance(30))]),
            });
            AssertDerived(store.Now);
            if (step % 50 == 0)
            {
                AssertDerived(Restore(store.Now));
            }
        }
    }

    /// <summary>Servers of release 2.0 scan the instances for this, and all replicas must store the same index.</summary>
    [Fact]
    public void The_index_of_mesh_services_moves_when_a_name_gains_or_loses_an_address()
    {
        var random = new SeededRandom(4);
        var store = new TestStore();
        store.Run(new ConfigEntryCommand([new(new MeshEntry { Name = MeshEntry.EntryName })]));
        for (int step = 0; step < 1000; step++)
        {
            RegisterCommand command = Register(random);
            ServiceRecord? before = store.Now.Service(command.Node.Node, command.Service!.Id);
            store.Run(random.Chance(25) ? new DeregisterCommand(command.Node.Node, command.Service.Id, string.Empty) : command);
            ServiceRecord? after = store.Now.Service(command.Node.Node, command.Service.Id);
            bool hasChanged = (before?.MeshName, before?.ClusterAddress) != (after?.MeshName, after?.ClusterAddress);
            ulong? index = store.Now.Tables.Get(Schema.Indexes, new(StateTransaction.MeshServicesIndex))?.Value;
            Assert.Equal(hasChanged && (IsUnique(before) || IsUnique(after)), index == store.Index);
        }

        bool IsUnique(ServiceRecord? instance) => instance?.MeshName is { } name
            && !store.Now.MeshInstances(name)
                .Any(other => !ReferenceEquals(other, instance) && other.ClusterAddress == instance.ClusterAddress);
    }

    /// <summary>Allocations stand for work here: a scan allocates a list of what it visits.</summary>
    [Fact]
    public void Writes_cost_the_same_in_a_large_mesh()
    {
        long small = AllocatedByWrites(size: 100);
        Assert.InRange(AllocatedByWrites(size: 2000), 1, small * 3 / 2);

        static long AllocatedByWrites(int size)
        {
            var store = new TestStore();
            for (int i = 0; i < size; i++)
            {
                var redirect = new ServiceResolverEntry { Name = $"s{i}", Redirect = new() { Service = $"t{i}" } };
                store.Run(new ConfigEntryCommand([new(redirect)]));
                store.Proxy($"n{i / 10}", $"p{i}", "web");
            }

            long before = GC.GetAllocatedBytesForCurrentThread();
            store.Proxy("n1", "another", "web");
            store.Proxy("n1", "only", "db");
            store.Deregister("n1", "only");
            Assert.Null(ConfigEntryGraph.CheckWrite(store.Now.ConfigEntryView(), new ServiceDefaultsEntry { Name = "t1" }));
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    private static void AssertDerived(StateSnapshot state)
    {
        DerivedTables derived = Schema.Derived;
        IReadOnlyList<HealthRecord> health = state.AllHealth().Instances;
        ServiceRecord[] services = [.. state.ServiceList().Services];
        ServiceRecord[] sidecars = [.. services.Where(service => service.Kind == "connect-proxy")];
        ConfigEntry[] entries = [.. state.ConfigEntries(string.Empty).Entries];
        AssertTally(derived.ServiceNames, services.Select(s => s.Service));
        AssertTally(derived.ServiceTags, services.SelectMany(s => s.Tags, (s, tag) => (s.Service, tag)));
        AssertTally(derived.InstanceKinds, services.Select(s => new InstanceKind(s.Kind, s.ConnectNative, s.Service == "consul")));
        AssertTally(
            derived.OrdinaryServices, services.Where(s => s is { Kind: "", ConnectNative: false, Service: not "consul" }).Select(s => s.Service));
        AssertTally(derived.CheckNames, state.ChecksInState("any").Checks.Select(check => (check.Name, check.Status)));
        AssertTally(derived.MeshAddresses, services.Where(s => s.MeshName is not null).Select(s => (s.MeshName!, s.ClusterAddress)));
        AssertTally(
            derived.MeshMembers, services.Where(s => s.MeshName is not null).Select(s => new MeshMember(s.MeshName!, s.Proxy?.Mode)));
        IEnumerable<DeclaredUpstream> upstreams = sidecars.SelectMany(
            s => s.Proxy!.Upstreams, (s, upstream) => new DeclaredUpstream(s.MeshName!, upstream.DestinationName, string.Empty));
        AssertTally(derived.UpstreamsByCaller, upstreams);
        AssertTally(derived.UpstreamsByName, upstreams);
        AssertTally(derived.ServiceChecks,
        [
            .. health.SelectMany(h => h.Checks, (h, check) => (h.Service.Service, check.Status)),
            .. health.Where(h => h.Service.Kind == "connect-proxy")
                .SelectMany(h => h.Checks.Where(check => check.ServiceId.Length > 0), (h, check) => (h.Service.MeshName!, check.Status)),
        ]);
        Assert.Equal(
            services.GroupBy(s => s.Service).OrderBy(named => named.Key, StringComparer.Ordinal)
                .Select(named => (named.Key, string.Join(',', named.SelectMany(s => s.Tags).Distinct().Order(StringComparer.Ordinal)))),
            state.ServicesWithTags().Select(service => (service.Name, string.Join(',', service.Tags))));
        Assert.Equal(
            entries.OfType<ServiceIntentionsEntry>()
                .Where(e => e.Sources.Any(s => s is { Name: "*", Action: "allow" })).Select(e => e.Name),
            state.DestinationsOpenToAll());
        foreach (string name in _names)
        {
            Assert.Equal(entries.Where(entry => entry.RelatedServices().Contains(name)), state.ConfigEntryView().RelatedTo(name));
            Assert.Equal(
                entries.Where(entry => entry.Name.Equals(name, StringComparison.OrdinalIgnoreCase)),
                state.Tables.Prefix(derived.EntriesByName, DerivedTables.EntriesNamed(name)));
        }

        foreach (IPAddress address in ((string[])["10.0.0.1", "10.0.0.10", "fd00::a", "1.1.1.1", "9.9.9.9"]).Select(IPAddress.Parse))
        {
            string? owner = state.NodeList().Nodes.FirstOrDefault(node => Is(node.Address, address))?.Node
                ?? services.FirstOrDefault(service => Is(service.Address, address))?.Service;
            Assert.Equal(owner, state.OwnerOfAddress(address)?.Name);
        }

        void AssertTally<T>(Tally<T> tally, IEnumerable<T> values)
            where T : notnull => Assert.Equal(
                values.CountBy(value => value).Select(row => $"{row.Key} {row.Value}").Order(StringComparer.Ordinal),
                state.Tables.All(tally).Select(row => $"{row.Value} {row.Count}").Order(StringComparer.Ordinal));

        static bool Is(string text, IPAddress address) =>
            IPAddress.TryParse(text, out IPAddress? parsed) && parsed.MapToIPv6().Equals(address.MapToIPv6());
    }

    private static StateSnapshot Restore(StateSnapshot state)
    {
        var reader = new SnapshotReader();
        foreach (ReadOnlyMemory<byte> piece in SnapshotWriter.Write(state))
        {
            reader.Feed(piece.Span);
        }

        return reader.Finish();
    }

    private static RegisterCommand Register(SeededRandom random)
    {
        string node = random.PickFrom(RandomCommands.Nodes);
        bool isProxy = random.Chance(40);
        var proxy = new ProxyRecord
        {
            DestinationServiceName = random.PickFrom(_names),
            Mode = random.Pick("", "transparent"),
            Upstreams =
                [.. Enumerable.Range(0, random.Next(3)).Select(_ => new UpstreamRecord { DestinationName = random.PickFrom(_names) })],
        };
        return new RegisterCommand
        {
            Node = new NodeRecord { Node = node, Address = random.PickFrom(_addresses) },
            SkipNodeUpdate = random.Chance(70),
            Service = new ServiceRecord
            {
                Node = node,
                Id = random.Pick("s1", "s2", "s3", "s1\0x"),
                Service = random.PickFrom(_names),
                Kind = isProxy ? "connect-proxy" : string.Empty,
                Proxy = isProxy ? proxy : null,
                ConnectNative = !isProxy && random.Chance(30),
                Address = random.PickFrom(_addresses),
                Tags = [.. Enumerable.Range(0, random.Next(3)).Select(_ => random.Pick("", "a", "A", "a\0b"))],
                TaggedAddresses = random.Chance(50) ? [] : [new("virtual", random.Pick("", "10.96.0.1", "10.96.0.10"), 80)],
            },
        };
    }

    private static ConfigEntry Entry(SeededRandom random) => random.Next(3) switch
    {
        0 => new ServiceResolverEntry { Name = random.PickFrom(_names), Redirect = new() { Service = random.PickFrom(_names) } },
        1 =>
            new ServiceSplitterEntry { Name = random.PickFrom(_names), Splits = [new() { Weight = 100, Service = random.PickFrom(_names) }] },
        _ => new ServiceIntentionsEntry
        {
            Name = random.PickFrom(_names),
            Sources = [new() { Name = random.Pick("*", "web"), Action = random.Pick("allow", "deny") }],
        },
    };
}
