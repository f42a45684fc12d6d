using System.Collections.Concurrent;
using System.Diagnostics;
using System.Reflection;
using System.Text.Json.Nodes;
using K8sConsul.Agent.Lifecycle;
using K8sConsul.Proxy;
using K8sConsul.Server;

namespace K8sConsul.Cli.Tests.Ageing;

/// <summary><see cref="AgeingTests"/> wakes only the loops that wait for its clock. This test finds the loops that it would miss.</summary>
public sealed class AgeingCoverageTests(ITestOutputHelper output)
{
    /// <summary>Only events wake these loops.</summary>
    private static readonly string[] _withoutTimer =
    [
        "CaWatch", "ClusterSearch", "ClusterTag", "DatacenterWatch", "FormerLeaderWatch", "Http2ClientConnection", "Http2ServerConnection",
        "InitialManagementWatch", "LeaderLoop", "LeaderWatch", "MemoryPressure", "ProxyHost", "QuarantineKeeper", "ServiceWatcher",
        "SilentServerWatch",
    ];

    /// <summary>These loops end after the start, or wait only with something that <see cref="AgeingDatacenter"/> lacks.</summary>
    private static readonly string[] _notRunning =
    [
        "AclReplicator", "CertificateRenewal", "ClusterJoin", "ConfigEntryBootstrap", "ConfigEntryReplicator", "FormatExchange",
        "GatewayHostWatcher", "GatewayWatcher", "HostMetrics", "HostResolver", "IdAssignment", "LeafPoller", "LinkedAddressActivator",
        "LinkWatcher", "ModelReader", "PeerMonitor", "QuarantineHandOver", "ServerMetadataFile", "TlsFileWatcher", "TrustSync",
        "VaultMonitor",
    ];

    /// <summary>A new loop must run in <see cref="AgeingDatacenter"/> and on the given clock, or be listed above.</summary>
    [Fact]
    public async Task Each_loop_waits_for_the_clock_or_is_listed_with_its_reason()
    {
        string[] loops = [.. LoopsIn(typeof(ConsulAgent)), .. LoopsIn(typeof(ConsulServer)), .. LoopsIn(typeof(ProxyHost))];
        var clock = new RecordingClock();
        await using var datacenter = new AgeingDatacenter(clock);
        await datacenter.StartAsync();
        await datacenter.UntilServingAsync();

        await Eventually.TrueAsync(
            "each loop has waited for the clock",
            () => Task.FromResult(!Missing().Any()),
            () => $"missing: {string.Join(", ", Missing())}; waiting: {Waiting()}");

        output.WriteLine("waiting: " + Waiting());
        Assert.Empty(_withoutTimer.Concat(_notRunning).Except(loops));

        string Waiting() => string.Join(", ", loops.Intersect(clock.Waiters).Order());

        IEnumerable<string> Missing() => loops.Except([.. clock.Waiters, .. _withoutTimer, .. _notRunning]);
    }

    /// <summary>With .NET's meters, each HTTP handler leaks. The program must not have a leak that this process lacks.</summary>
    [Fact]
    public void Neither_the_program_nor_the_process_that_ages_has_meters()
    {
        const string Switch = "System.Diagnostics.Metrics.Meter.IsSupported";
        JsonNode program = JsonNode.Parse(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "consul.runtimeconfig.json")))!;

        Assert.False((bool?)program["runtimeOptions"]!["configProperties"]![Switch]);
        Assert.True(AppContext.TryGetSwitch(Switch, out bool hasMeters));
        Assert.False(hasMeters);
    }

    /// <summary>By convention, a loop is a method <c>RunAsync</c> that takes only a token.</summary>
    private static IEnumerable<string> LoopsIn(Type member) =>
        from type in member.Assembly.GetTypes()
        where !type.IsNested && !type.IsAbstract
        where type.GetMethod("RunAsync", BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic, [typeof(CancellationToken)])
            ?.ReturnType == typeof(Task)
        select type.Name;

    /// <summary>The system's clock, which also records the types whose code arms a timer.</summary>
    private sealed class RecordingClock : TimeProvider
    {
        private readonly ConcurrentDictionary<Type, bool> _waiters = new();

        public IEnumerable<string> Waiters => _waiters.Keys.Select(static type => type.Name);

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            RecordCallers(dueTime);
            return new RecordingTimer(this, base.CreateTimer(callback, state, dueTime, period));
        }

        private static Type Outermost(Type type) => type.DeclaringType is { } outer ? Outermost(outer) : type;

        private void RecordCallers(TimeSpan dueTime)
        {
            if (dueTime < TimeSpan.Zero)
            {
                return;
            }

            foreach (Type caller in new StackTrace().GetFrames().Select(static frame => frame.GetMethod()?.DeclaringType).OfType<Type>())
            {
                _waiters[Outermost(caller)] = true;
            }
        }

        private sealed class RecordingTimer(RecordingClock clock, ITimer timer) : ITimer
        {
            public bool Change(TimeSpan dueTime, TimeSpan period)
            {
                clock.RecordCallers(dueTime);
                return timer.Change(dueTime, period);
            }

            public void Dispose() => timer.Dispose();

            public ValueTask DisposeAsync() => timer.DisposeAsync();
        }
    }
}
