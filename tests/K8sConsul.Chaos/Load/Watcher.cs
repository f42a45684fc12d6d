using K8sConsul.Chaos.Checks;
using K8sConsul.Chaos.Cluster;

namespace K8sConsul.Chaos.Load;

/// <summary>Follows a subject at one agent with blocking queries, as an application does.</summary>
/// <param name="mode">The parameter that selects the read mode; empty for the default mode.</param>
internal sealed class Watcher(AgentProcess agent, Subject subject, Source source, string mode, Recorder recorder)
{
    /// <summary>Longer than <see cref="AgentCluster.WaitTimeout"/>, so that the end of a wait cannot hide a missed wake-up.</summary>
    private const string Wait = "10m";

    private static readonly TimeSpan _retryPause = TimeSpan.FromMilliseconds(200);

    private readonly List<Observation> _observations = [];
    private volatile int _version;

    public Subject Subject => subject;

    /// <summary>Of the latest response.</summary>
    public int Version => _version;

    /// <summary>Complete when <see cref="RunAsync"/> has ended.</summary>
    public WatchHistory History => new($"{agent.Name} {subject.PathOf(source)}{mode}", source, IsCurrent, _observations);

    public bool HasUsedView { get; private set; }

    private bool IsCurrent => mode is "" or "consistent";

    /// <summary>The watchers of one subject at one agent. At a client they use a view, the response cache, and forwarding.</summary>
    public static IEnumerable<Watcher> At(AgentProcess agent, Subject subject, Recorder recorder)
    {
        (Source Source, string Mode)[] reads = agent.Setup.IsServer
            ? [(Source.Keys, "stale"), (Source.Health, string.Empty), (Source.Catalog, "consistent")]
            : [(Source.Health, "stale"), (Source.Health, "cached"), (Source.Catalog, "cached"), (Source.Keys, string.Empty)];
        return reads.Select(read => new Watcher(agent, subject, read.Source, read.Mode, recorder));
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var port = new HttpPort(agent.Address);
        ulong index = 0;
        while (!cancellationToken.IsCancellationRequested)
        {
            string path = FormattableString.Invariant($"{subject.PathOf(source)}{mode}&wait={Wait}&index={index}");
            int starts = agent.Starts;
            TimeSpan invoked = recorder.Now;
            HttpAnswer answer = await port.SendAsync("GET", path, string.Empty, Timeout.InfiniteTimeSpan, cancellationToken);
            string kind = answer.IsFromView ? "blocking query, from a view" : "blocking query";
            recorder.Count(kind, answer.IsOkOrEmpty ? Outcome.Ok : Outcome.Failed, isWrite: false);
            if (!answer.IsOkOrEmpty)
            {
                await Task.Delay(_retryPause, CancellationToken.None);
                continue;
            }

            var seen = new Observation(subject.ContentOf(source, answer), answer.Index, invoked, recorder.Now)
            {
                OrderedWithin = ScopeOf(answer, starts),
            };
            _observations.Add(seen);
            _version = seen.Version;
            HasUsedView |= answer.IsFromView;
            index = answer.Index < index ? 0 : answer.Index;
        }
    }

    /// <summary>Other stale responses have no order, because they may come from different servers.</summary>
    private string? ScopeOf(HttpAnswer answer, int startsBefore)
    {
        if (IsCurrent)
        {
            return "the cluster";
        }

        return answer.IsFromView && agent.Starts == startsBefore ? FormattableString.Invariant($"start {startsBefore}") : null;
    }
}
