using K8sConsul.Benchmarks.Contestants;

namespace K8sConsul.Benchmarks.Scenarios.Counts;

/// <summary>An operation whose cost is counted.</summary>
/// <param name="Name">The end of its rows' names.</param>
/// <param name="BatchSize">Enough operations for five million instructions. A longer batch would rarely fit between the timers.</param>
/// <param name="Prepare">Stores the data that the operation needs, and connects to the server.</param>
internal sealed record Operation(string Name, int BatchSize, Func<AgentProcess, IWorkload> Prepare)
{
    public static IReadOnlyList<Operation> All { get; } =
    [
        new("kv-read", BatchSize: 100, HttpWorkload.ReadKey),
        new("kv-write", BatchSize: 50, HttpWorkload.WriteKey),
        new("health", BatchSize: 100, HttpWorkload.ReadHealth),
        new("authorize-1-source", BatchSize: 50, static server => HttpWorkload.Authorize(server, sources: 1)),
        new("authorize-1000-sources", BatchSize: 50, static server => HttpWorkload.Authorize(server, sources: 1000)),
        new("dns", BatchSize: 400, static server => new DnsWorkload(server)),
        new("wake-changes", BatchSize: 1, static server => new WakeWorkload(server, asksForChanges: true)),
        new("wake-blocking", BatchSize: 1, static server => new WakeWorkload(server, asksForChanges: false)),
    ];
}
