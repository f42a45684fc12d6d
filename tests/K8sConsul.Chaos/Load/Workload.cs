using K8sConsul.Chaos.Cluster;

namespace K8sConsul.Chaos.Load;

/// <summary>Everything that uses the cluster during a run. Read the histories only after <see cref="StopAsync"/>.</summary>
internal sealed class Workload : IAsyncDisposable
{
    private const int WritersPerSubject = 2;
    private const int SessionOwners = 6;
    private const int KeyOwnerCount = 6;

    private readonly AgentCluster _cluster;
    private readonly CancellationTokenSource _stopWriting = new();
    private readonly CancellationTokenSource _stopWatching = new();
    private readonly Task _writing;
    private readonly Task _watching;
    private readonly Task _owning;

    /// <summary>Starts the load.</summary>
    public Workload(ChaosOptions options, AgentCluster cluster, Recorder recorder, bool usesExpiry)
    {
        _cluster = cluster;
        var seeds = new Random(options.Seed);
        Client[] clients =
            [.. Enumerable.Range(0, options.Clients).Select(n => new Client(n, seeds.Next(), cluster, recorder, options.Rate))];
        Writers =
        [
            .. Subject.All.SelectMany(subject => Enumerable.Repeat(subject, WritersPerSubject))
                .Select(subject => new SubjectWriter(subject, seeds.Next(), cluster, recorder)),
        ];
        Watchers = [.. Subject.All.SelectMany(subject => cluster.Agents.SelectMany(agent => Watcher.At(agent, subject, recorder)))];
        Owners = [.. Enumerable.Range(0, SessionOwners).Select(_ => new SessionOwner(seeds.Next(), cluster, recorder))];
        Copies = new CopyLoad(cluster, options.Plant, seeds);
        KeyOwners =
        [
            .. Enumerable.Range(0, usesExpiry ? KeyOwnerCount : 0)
                .Select(_ => new KeyOwner(seeds.Next(), cluster, recorder) { LosesRenewals = options.LosesRenewals }),
        ];

        _writing = Task.WhenAll(RunAll(clients, RunClientAsync), RunAll(Writers, writer => writer.RunAsync(_stopWriting.Token)));
        _watching = Task.WhenAll(RunAll(Watchers, watcher => watcher.RunAsync(_stopWatching.Token)), Copies.RunAsync(_stopWatching.Token));
        _owning = Task.WhenAll(
            RunAll(Owners, owner => owner.RunAsync(_stopWriting.Token, _stopWatching.Token)),
            RunAll(KeyOwners, owner => owner.RunAsync(_stopWriting.Token, _stopWatching.Token)));
    }

    public IReadOnlyList<SubjectWriter> Writers { get; }

    public IReadOnlyList<Watcher> Watchers { get; }

    public IReadOnlyList<SessionOwner> Owners { get; }

    public IReadOnlyList<KeyOwner> KeyOwners { get; }

    public CopyLoad Copies { get; }

    /// <summary>Set by <see cref="FinishAsync"/>.</summary>
    public Dictionary<Subject, int> FinalVersions { get; } = [];

    /// <summary>After the faults: writes the final versions, and waits until all watchers have them and all sessions are gone.</summary>
    public async Task FinishAsync()
    {
        await _stopWriting.CancelAsync();
        await _writing;
        await Membership.SettleAsync(_cluster);
        foreach (SubjectWriter writer in Writers.DistinctBy(writer => writer.Subject))
        {
            FinalVersions[writer.Subject] = await writer.WriteFinalVersionAsync();
        }

        await _cluster.UntilAsync(
            "all watchers have the final version, and all sessions and keys with a TTL have expired",
            () => Task.FromResult(_owning.IsCompleted && Watchers.All(watcher => watcher.Version >= FinalVersions[watcher.Subject])));
        await Copies.FinishAsync();
    }

    public async Task StopAsync()
    {
        await _stopWriting.CancelAsync();
        await _stopWatching.CancelAsync();
        await Task.WhenAll(_writing, _watching, _owning);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Copies.Dispose();
        _stopWriting.Dispose();
        _stopWatching.Dispose();
    }

    private static Task RunAll<T>(IEnumerable<T> callers, Func<T, Task> run) =>
        Task.WhenAll(callers.Select(caller => Task.Run(() => run(caller), CancellationToken.None)));

    private async Task RunClientAsync(Client client)
    {
        using (client)
        {
            await client.RunAsync(_stopWriting.Token);
        }
    }
}
