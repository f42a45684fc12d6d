using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.State;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;
using K8sConsul.Storage;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Server.Tests.Support;

/// <summary>One Raft host with its state.</summary>
internal sealed class TestPeer : IAsyncDisposable
{
    public TestPeer(
        string id,
        TestNetwork network,
        RaftStorage? storage = null,
        Func<RaftHostOptions, RaftHostOptions>? configure = null,
        ILogger<RaftHost>? logger = null)
    {
        Id = new ServerId(id);
        Network = network;
        Storage = storage ?? RaftStorage.InMemory();
        var options = new RaftHostOptions
        {
            Self = Id,
            Tick = TestNetwork.Tick,
            Raft = new RaftOptions
            {
                HeartbeatTimeoutTicks = 30,
                ElectionTimeoutTicks = 30,
                LeaderLeaseTicks = 30,
                HeartbeatIntervalTicks = 2,
                ReadMode = ReadMode.Lease,
                Seed = id.Aggregate(1UL, static (seed, letter) => (seed * 31) + letter),
            },
        };
        Host = new RaftHost(
            configure?.Invoke(options) ?? options, Storage, Store, network.Transport, network.Time,
            logger ?? NullLogger<RaftHost>.Instance, TestMetrics.New());
        network.Attach(Id, Host);
    }

    public ServerId Id { get; }

    public TestNetwork Network { get; }

    public StateStore Store { get; } = new();

    public RaftStorage Storage { get; }

    public RaftHost Host { get; }

    public RaftServer Server => new(Id, $"{Id}:8300");

    /// <summary>A peer that leads a cluster of itself.</summary>
    public static async Task<TestPeer> AloneAsync(RaftStorage? storage = null, Func<RaftHostOptions, RaftHostOptions>? configure = null)
    {
        var peer = new TestPeer("s1", new TestNetwork(), storage, configure);
        peer.Host.Start();
        await peer.Host.BootstrapAsync(new RaftConfiguration([peer.Server]));
        await Eventually.TrueAsync(() => peer.Host.HoldsLease(out _), "the only server leads");
        return peer;
    }

    public static KvCommand Put(string key, string value = "v") =>
        new(KvVerb.Set, new KvRecord { Key = key, Value = System.Text.Encoding.UTF8.GetBytes(value) });

    /// <summary>Locks the key <c>held</c>.</summary>
    /// <returns>The command that ends the session. It makes each applier call <c>OnLockDelay</c>, where a test can stop it.</returns>
    public static async Task<SessionCommand> LockAsync(RaftHost leader)
    {
        var session = new SessionRecord { Id = "11111111-0000-4000-8000-000000000000", Node = "n", LockDelay = TimeSpan.FromSeconds(1) };
        await leader.ApplyAsync(new RegisterCommand { Node = new NodeRecord { Node = "n", Address = "10.0.0.9" } });
        await leader.ApplyAsync(new SessionCommand(Destroy: false, session));
        await leader.ApplyAsync(new KvCommand(KvVerb.Lock, new KvRecord { Key = "held", Session = session.Id }));
        return new SessionCommand(Destroy: true, session);
    }

    public string? Value(string key) =>
        Store.Current.KvGet(key).Entry is { } entry ? System.Text.Encoding.UTF8.GetString(entry.Value) : null;

    public ValueTask DisposeAsync() => Host.DisposeAsync();
}
