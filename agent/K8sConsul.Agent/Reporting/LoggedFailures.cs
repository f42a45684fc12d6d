using System.Collections.Frozen;
using System.Globalization;
using K8sConsul.Go;
using K8sConsul.Logging;
using K8sConsul.Outcomes;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Reporting;

/// <summary>
/// Counts what an agent logs as failures of jobs. So work that has no counter of its own, or fails in a way that nobody foresaw, still
/// gives a finding if it keeps failing. Every error counts unless it is listed here as exempt; a warning counts only if it is listed.
/// </summary>
internal sealed class LoggedFailures(JobBoard jobs)
{
    /// <summary>The gRPC library logs under the name of our RPC code. Its event IDs are below this one, and ours are above.</summary>
    private const int GrpcEventsEnd = 100;

    /// <summary>By event ID.</summary>
    internal static readonly FrozenDictionary<int, JobKind?> Kinds = new (JobKind? Kind, int[] Events)[]
    {
        (JobKinds.Accept, [LogEvents.AcceptFailed]),
        (JobKinds.Snapshot, [LogEvents.SnapshotFailed, LogEvents.SnapshotSendFailed, LogEvents.SnapshotReceiveFailed]),
        (JobKinds.LeaderDuty,
            [LogEvents.SessionExpiryFailed, LogEvents.MemberReconcileFailed, LogEvents.LeaderDutyFailed, LogEvents.AclSetupFailed]),
        (JobKinds.RefusedAgent,
            [LogEvents.SigningBrokenOff, LogEvents.SigningRefused, LogEvents.RpcWithoutCertificate, LogEvents.PeerCertificateRefused]),
        (JobKinds.Login, [LogEvents.IdentityProviderFailed]),
        (JobKinds.Http, [LogEvents.HttpRequestFailed]),
        (JobKinds.Telemetry, [LogEvents.MetricsPushFailed]),
        (JobKinds.Disk,
        [
            LogEvents.ServerMetadataFailed, LogEvents.GossipSnapshotFailed, LogEvents.DataDirectoryFailed, LogEvents.ClusterIdNotStored,
            LogEvents.KnownFormatsNotStored,
        ]),
        (JobKinds.Check, [LogEvents.ExternalCheckFailed, LogEvents.CheckBroken]),
        (JobKinds.WatchHandler, [LogEvents.WatchScriptFailed, LogEvents.WatchCallFailed, LogEvents.WatchCallRefused]),
        (JobKinds.RateLimit, [LogEvents.ConnectionLimitExceeded, LogEvents.DnsQueryLimitExceeded, LogEvents.DnsConnectionLimitExceeded]),
        (JobKinds.Dns, [LogEvents.DnsUdpLookupFailed, LogEvents.DnsReceiveFailed, LogEvents.DnsQueryDropped, LogEvents.DnsTcpLookupFailed]),

        // These have counters of their own: other datacenters, coordinates (as reports), syncs, watches, recursors and loops.
        (null,
        [
            LogEvents.DatacenterCallFailed, LogEvents.CoordinateUpdateFailed, LogEvents.FullSyncFailed, LogEvents.PartialSyncFailed,
            LogEvents.SyncBroken, LogEvents.WatchNotRun, LogEvents.WatchReadFailed, LogEvents.AllRecursorsFailed,
            LogEvents.RecursorFailed, LogEvents.RecursorTimedOut, LogEvents.LoopFailed,
        ]),

        // These are caused by other agents or by users' jobs, and must not count against this agent.
        (null,
        [
            LogEvents.HashiCorpRpcRejected, LogEvents.RaftMessagesRefused, LogEvents.ServerOfAnotherCluster,
            LogEvents.DatacenterOfTwoClusters, LogEvents.HashiCorpServerFound, LogEvents.RemoteExecFailed,
        ]),
    }.SelectMany(static row => row.Events.Select(id => KeyValuePair.Create(id, row.Kind))).ToFrozenDictionary();

    /// <summary>It is called while the log's lock is held.</summary>
    public void Observe(LogLine line)
    {
        if (KindOf(line) is { } kind)
        {
            // The URL, the arguments and the output of a handler may be secrets.
            string error = kind == JobKinds.WatchHandler ? "the agent's log has the details" : TextOf(line);

            // The logger's name keeps these apart from the kind's own counter, whose successes would outweigh them.
            jobs.Job(kind, line.Name).Observed(error);
        }
    }

    private static JobKind? KindOf(LogLine line)
    {
        if (Kinds.TryGetValue(line.EventId, out JobKind? kind))
        {
            return kind;
        }

        // Any stranger's packet can make gossip log an error.
        bool isGossip = line.Name.Contains(".memberlist.", StringComparison.Ordinal)
            || line.Name.Contains(".serf.", StringComparison.Ordinal);

        // The gRPC library logs an error for a call that its caller cancels at the wrong moment. We log the failures of handlers ourselves.
        bool isOfGrpc = line.EventId < GrpcEventsEnd && line.Name.EndsWith(".rpc", StringComparison.Ordinal);
        return line.Level >= LogLevel.Error && !isGossip && !isOfGrpc ? JobKinds.LoggedError : null;
    }

    /// <summary>Findings have more readers than the log. So sessions, items, and paths, which may name keys, are left out.</summary>
    private static string TextOf(LogLine line)
    {
        IEnumerable<string> pairs = line.Pairs
            .Where(static pair => pair.Key is not ("url" or "path" or "session" or "item"))
            .Select(static pair => $"{pair.Key}={TextOf(pair.Value)}");
        return $"{line.Message}: {string.Join(' ', pairs)}".TrimEnd(':', ' ');
    }

    /// <summary>The text of an I/O error helps. That of another exception might quote data.</summary>
    private static string TextOf(object? value) => value switch
    {
        IOException or UnauthorizedAccessException => ((Exception)value).Message,
        Exception other => GoNetError.FindReason(other) ?? other.GetType().Name,
        _ => Convert.ToString(value, CultureInfo.InvariantCulture) ?? string.Empty,
    };
}
