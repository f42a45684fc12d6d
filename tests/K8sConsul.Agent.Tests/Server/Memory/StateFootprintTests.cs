using K8sConsul.Server.Consensus;
using K8sConsul.State;
using K8sConsul.State.Acl;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.State.Snapshots;

namespace K8sConsul.Server.Tests.Memory;

public sealed class StateFootprintTests
{
    /// <summary>Too low an estimate lets a restore stop all servers, and too high a one refuses restores that would fit.</summary>
    [Theory]
    [FullTier(Part.Integrations)]
    [InlineData("small keys", 50_000)]
    [InlineData("long keys", 10_000)]
    [InlineData("large values", 300)]
    [InlineData("versions of keys", 10_000)]
    [InlineData("keys with their first version", 20_000)]
    [InlineData("keys that expire", 10_000)]
    [InlineData("nodes", 20_000)]
    [InlineData("instances", 20_000)]
    [InlineData("instances of different services", 10_000)]
    [InlineData("instances with metadata and output", 5_000)]
    [InlineData("pods in the mesh", 6_000)]
    [InlineData("checks of a large service on a large node", 3_000)]
    public void The_estimate_is_a_little_above_what_the_state_takes(string kind, int count)
    {
        using MemoryStream snapshot = SnapshotOf(kind, count);
        long estimate = StateFootprint.Estimate(snapshot, sharesParts: true, TestContext.Current.CancellationToken);

        long taken = ObjectGraph.Empty.With(ObjectGraph.StaticsOf(typeof(StateStore).Assembly)).With([Read(snapshot)]).AddedBytes;

        TestContext.Current.TestOutputHelper!.WriteLine(
            $"{kind}: {taken / count} bytes each, estimated {estimate / count}, in the snapshot {snapshot.Length / count}");
        Assert.InRange((double)estimate / taken, 0.95, 2.0);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_damaged_snapshot_is_left_to_the_restore_to_report(int seed)
    {
        using MemoryStream snapshot = SnapshotOf("instances", 20);
        var random = new Random(seed);
        for (int i = 0; i < 50; i++)
        {
            snapshot.GetBuffer()[random.Next((int)snapshot.Length)] = (byte)random.Next(256);
            long estimate = StateFootprint.Estimate(snapshot, sharesParts: true, TestContext.Current.CancellationToken);
            Assert.InRange(estimate, 0, snapshot.Length * 1000);
        }
    }

    private static StateSnapshot Read(MemoryStream snapshot)
    {
        var reader = new SnapshotReader();
        foreach (byte[] piece in snapshot.ToArray().Chunk(64 * 1024))
        {
            reader.Feed(piece);
        }

        return reader.Finish();
    }

    private static MemoryStream SnapshotOf(string kind, int count)
    {
        var store = new StateStore();
        ulong index = 0;
        foreach (StateCommand command in Enumerable.Range(1, count).SelectMany(i => CommandsOf(kind, i)))
        {
            Assert.Null(store.Apply(++index, command).Refused);
        }

        store.Publish();
        var snapshot = new MemoryStream();
        foreach (ReadOnlyMemory<byte> piece in SnapshotWriter.Write(store.Current))
        {
            snapshot.Write(piece.Span);
        }

        return snapshot;
    }

    private static StateCommand[] CommandsOf(string kind, int i) => kind switch
    {
        "pods in the mesh" => Pod(i),
        "versions of keys" => Version(i, key: i / 10),
        "keys with their first version" => Version(i, key: i),
        _ => [CommandOf(kind, i)],
    };

    private static StateCommand[] Version(int i, int key)
    {
        var rule = new KvRetentionRecord { Prefix = "app/", Versions = 10, MaxBytes = 100_000_000 };
        var author = new KvAuthor { AccessorId = $"{Guid.Empty}", Description = "deployments", Node = "node-1", Address = "10.0.0.1" };
        var entry = new KvRecord { Key = $"app/config/{key}", Value = new byte[20], Flags = (ulong)i };
        return [new KvRetentionCommand(rule, IsDeletion: false), new KvCommand(KvVerb.Set, entry) { Stamp = new(default, author) }];
    }

    /// <summary>Its instance, that of its sidecar, and its token. Api/Memory/README.md quotes what they take.</summary>
    private static StateCommand[] Pod(int i)
    {
        string node = $"ip-10-0-{i / 30 / 250}-{i / 30 % 250}.eu-west-1.compute.internal";
        string workload = $"service-{i % 200}";
        string service = workload + "--team-shop";
        string pod = $"{workload}-7d9f8c6b5-{i:00000}";
        string address = $"10.1.{i / 250}.{i % 250}";
        string clusterIp = $"10.96.0.{i % 200}";
        var meta = StringMap.Of(
            ("k8s-namespace", "team-shop"),
            ("k8s-node", node),
            ("k8s-workload", workload),
            ("pod-name", pod),
            ("pod-uid", $"{Guid.NewGuid()}"),
            ("container", "app"),
            ("external-source", "kubernetes"),
            ("k8sconsul-owner", $"{Guid.Empty}"));
        string id = $"{node}:team-shop.{pod}:8080";
        var own = new ServiceRecord { Node = node, Id = id, Service = service, Address = address, Port = 8080, Meta = meta };
        ServiceRecord sidecar = own with
        {
            Kind = "connect-proxy",
            Id = $"{node}:team-shop.{pod}:{service}-sidecar-proxy",
            Service = service + "-sidecar-proxy",
            TaggedAddresses = [new("virtual", clusterIp, 80), new($"virtual:{clusterIp}:80", address, 8080)],
            Proxy = new() { DestinationServiceName = service, DestinationServiceId = id, LocalServicePort = 8080, Mode = "transparent" },
        };
        var token = new TokenRecord
        {
            AccessorId = $"{Guid.NewGuid()}",
            SecretId = $"{Guid.NewGuid()}",
            Description = $$"""token created via login: {"pod":"team-shop/{{pod}}"}""",
            ServiceIdentities = [new(service, [])],
            Local = true,
        };
        return [Register(own), Register(sidecar), new AclSetCommand(token)];

        RegisterCommand Register(ServiceRecord instance) => new()
        {
            Node = new NodeRecord { Node = node, Address = "10.0.0.1" },
            Service = instance,
            Checks =
            [
                new CheckRecord
                {
                    Node = node,
                    CheckId = $"service:{instance.Id}:ready",
                    Name = "Kubernetes Readiness Check",
                    ServiceId = instance.Id,
                    Status = "passing",
                    Output = "Kubernetes health checks passing",
                },
            ],
        };
    }

    private static StateCommand CommandOf(string kind, int i) => kind switch
    {
        "small keys" => new KvCommand(KvVerb.Set, new KvRecord { Key = $"app/config/{i}", Value = new byte[20] }),
        "long keys" => new KvCommand(KvVerb.Set, new KvRecord { Key = $"{i}/{new string('k', 500)}" }),
        "large values" => new KvCommand(KvVerb.Set, new KvRecord { Key = $"app/{i}", Value = new byte[65_536] }),
        "keys that expire" => new KvCommand(KvVerb.Set, new KvRecord { Key = $"app/config/{i}" })
        {
            Expiry = new KvExpiry(TimeSpan.FromHours(1), DateTimeOffset.UnixEpoch.AddSeconds(i)),
        },
        "nodes" => new RegisterCommand { Node = new NodeRecord { Node = $"node-{i}", Address = "10.0.0.1" } },
        "checks of a large service on a large node" => CheckOfLargeService(i),
        "instances" => Instance(i, $"app-{i % 200}", tags: 2, outputBytes: 20),
        "instances of different services" => Instance(i, $"app-{i}", tags: 2, outputBytes: 20),
        _ => Instance(i, $"app-{i % 200}", tags: 20, outputBytes: 2000),
    };

    private static RegisterCommand CheckOfLargeService(int i) => new()
    {
        Node = new NodeRecord { Node = "node", Address = "10.0.0.1", Meta = StringMap.Of(("large", new string('m', 8000))) },
        Service = new ServiceRecord { Node = "node", Id = "web", Service = "web", Tags = [new string('t', 16_000)] },
        Checks = [new CheckRecord { Node = "node", CheckId = $"c{i}", ServiceId = "web", Status = "passing" }],
    };

    private static RegisterCommand Instance(int i, string service, int tags, int outputBytes)
    {
        string node = $"node-{i / 10}";
        string[] names = [.. Enumerable.Range(0, tags).Select(tag => $"tag-{tag}")];
        return new RegisterCommand
        {
            Node = new NodeRecord { Node = node, Address = "10.0.0.1" },
            Service = new ServiceRecord { Node = node, Id = $"i{i}", Service = service, Tags = [.. names] },
            Checks = [new() { Node = node, CheckId = $"c{i}", ServiceId = $"i{i}", Status = "passing", Output = new('o', outputBytes) }],
        };
    }
}
