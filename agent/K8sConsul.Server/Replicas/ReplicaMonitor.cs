using K8sConsul.Clustering.Replicas;
using K8sConsul.Metrics;
using K8sConsul.Raft;
using K8sConsul.Server.Consensus;
using K8sConsul.Server.Reports;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Replicas;

/// <summary>The leader duty that compares the states of the servers. It reports a difference, and tells each server its result.</summary>
internal sealed partial class ReplicaMonitor
{
    /// <summary>After an election, servers are often still starting or catching up.</summary>
    public static readonly TimeSpan FirstDelay = TimeSpan.FromMinutes(1);

    public static readonly TimeSpan Interval = TimeSpan.FromMinutes(5);

    private readonly RaftHost _raft;
    private readonly HashCollector _collector;
    private readonly IQuarantineCalls _calls;
    private readonly Func<ServerId, string> _nameOf;
    private readonly TimeProvider _time;
    private readonly ILogger<ReplicaMonitor> _logger;

    /// <summary>Null unless this server leads, and has tried a comparison or found a quarantined server in this term.</summary>
    private volatile DatedVerdict? _latest;

    public ReplicaMonitor(
        RaftHost raft,
        HashCollector collector,
        IQuarantineCalls calls,
        Func<ServerId, string> nameOf,
        TimeProvider time,
        ILogger<ReplicaMonitor> logger,
        MetricsRegistry metrics)
    {
        _raft = raft;
        _collector = collector;
        _calls = calls;
        _nameOf = nameOf;
        _time = time;
        _logger = logger;
        metrics.Gauge("state.replicas.compared", () => Verdict?.Compared);
        metrics.Gauge("state.replicas.differing", () => Verdict is { } verdict ? OfMembers(verdict).Count() : null);
    }

    /// <summary>A restore gives all servers the same state, so nothing that was found before it counts.</summary>
    private ReplicaVerdict? Verdict => _latest is { } latest && latest.Restores == _raft.State.Restores ? latest.Verdict : null;

    /// <summary>The number of servers in the last comparison, and the servers that differ.</summary>
    public FeatureReport Report()
    {
        // Without a quorum that has caught up, this leader's duties have not begun.
        ReplicaVerdict verdict = WithOwnQuarantine(Verdict ?? ReplicaVerdict.None);
        IEnumerable<Finding> findings = OfMembers(verdict).Select(found => new Finding(
            found.Value.IsFromMajority ? Finding.ReplicaDiffers : Finding.ReplicasDisagree, _nameOf(found.Key), found.Value.Tables));
        return FeatureReport.Of(verdict.Compared, findings.OrderBy(static finding => finding.Subject, StringComparer.Ordinal));
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            await LearnQuarantinesAsync(cancellationToken).ConfigureAwait(false);
            await Task.Delay(FirstDelay, _time, cancellationToken).ConfigureAwait(false);
            while (true)
            {
                bool areAllTold = await CompareAsync(cancellationToken).ConfigureAwait(false);
                await Task.Delay(areAllTold ? Interval : FirstDelay, _time, cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            // After a failure the duty starts again in the same term, and what it has found must stay.
            if (cancellationToken.IsCancellationRequested)
            {
                _latest = null;
            }
        }
    }

    /// <returns>False if a server did not get its result.</returns>
    /// <exception cref="ConsensusException">This server no longer leads, or is overloaded.</exception>
    public async Task<bool> CompareAsync(CancellationToken cancellationToken)
    {
        await LearnQuarantinesAsync(cancellationToken).ConfigureAwait(false);
        int restores = _raft.State.Restores;
        RaftServer[] servers = [.. _raft.View.Configuration.Servers];
        ServerId[] ids = [.. servers.Select(static server => server.Id)];
        IReadOnlyList<ReplicaHash> hashes = await _collector.CollectAsync(ids, cancellationToken).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        ReplicaVerdict verdict = (Verdict ?? ReplicaVerdict.None).After(hashes, servers);
        _latest = new DatedVerdict(verdict, restores);
        Log(verdict);
        bool[] areTold = await Task.WhenAll(verdict.Judgements.Select(_calls.TellAsync)).ConfigureAwait(false);
        return Array.TrueForAll(areTold, static isTold => isTold);
    }

    /// <summary>An election forgets the verdict, but each server remembers its own quarantine.</summary>
    private async Task LearnQuarantinesAsync(CancellationToken cancellationToken)
    {
        int restores = _raft.State.Restores;
        IReadOnlyList<PeerStanding> peers = await _calls.AskAsync(cancellationToken).ConfigureAwait(false);
        ReplicaVerdict verdict = WithOwnQuarantine(Verdict ?? ReplicaVerdict.None);
        foreach (PeerStanding peer in peers)
        {
            if (peer.Quarantine is { } mark)
            {
                verdict = verdict.WithQuarantined(peer.Server.Id, mark);
            }
        }

        if (verdict.Differences.Count > 0)
        {
            _latest = new DatedVerdict(verdict, restores);
        }
    }

    private ReplicaVerdict WithOwnQuarantine(ReplicaVerdict verdict) =>
        _raft.Quarantine.Mark is { } mark ? verdict.WithQuarantined(_raft.History.Self, mark) : verdict;

    private void Log(ReplicaVerdict verdict)
    {
        LogCompared(verdict.Compared, verdict.Differences.Count);
        foreach ((ServerId server, ReplicaDifference difference) in verdict.Differences)
        {
            if (difference.IsFromMajority)
            {
                LogDiffers(_nameOf(server), difference.Tables, difference.Index);
            }
            else
            {
                LogDisagrees(_nameOf(server), difference.Tables, difference.Index);
            }
        }
    }

    /// <summary>A server that was replaced is no longer reported, even before the next comparison.</summary>
    private IEnumerable<KeyValuePair<ServerId, ReplicaDifference>> OfMembers(ReplicaVerdict verdict) =>
        verdict.Differences.Where(found => _raft.View.Configuration.Find(found.Key) is not null);

    [LoggerMessage(1372, LogLevel.Debug, "compared the states of the servers: compared={Compared} differing={Differing}")]
    private partial void LogCompared(int compared, int differing);

    [LoggerMessage(
        1373,
        LogLevel.Error,
        "the state of a server differs from that of the majority; replace that server: server={Server} tables=\"{Tables}\" index={Index}")]
    private partial void LogDiffers(string server, string tables, ulong index);

    [LoggerMessage(
        1374,
        LogLevel.Error,
        "the state of a server differs from another, and no majority agrees; run \"consul status\": "
        + "server={Server} tables=\"{Tables}\" index={Index}")]
    private partial void LogDisagrees(string server, string tables, ulong index);

    /// <param name="Restores">How often this server's state had been replaced when the verdict was reached.</param>
    private sealed record DatedVerdict(ReplicaVerdict Verdict, int Restores);
}
