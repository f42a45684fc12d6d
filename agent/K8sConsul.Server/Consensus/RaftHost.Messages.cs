using K8sConsul.Raft;
using K8sConsul.Server.Telemetry;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Consensus;

/// <summary>Messages from peers: the loop gives them to the core, and reports those that the core rejects.</summary>
public sealed partial class RaftHost
{
    /// <summary>A sender repeats its message with every heartbeat, and one line in ten seconds shows that it goes on.</summary>
    private const double RejectionLinesPerSecond = 0.1;
    private const int RejectionLinesBurst = 3;

    /// <summary>One limit for each kind, so that a frequent kind hides no other. Owned by the loop.</summary>
    private readonly Dictionary<RejectionKind, RateLimiter> _rejectionLines = [];

    private void Receive(RaftMessage message)
    {
        long arrived = _time.GetTimestamp();
        if (_core.Receive(message) is { } rejection)
        {
            ReportRejection(message, rejection);
            return;
        }

        _metrics.Receive(message)?.Since(arrived);
        NoteAnnouncement(message, arrived);
    }

    private void ReportRejection(RaftMessage message, Rejection rejection)
    {
        _metrics.Rejected[rejection.Kind].Increment();
        if (!_rejectionLines.TryGetValue(rejection.Kind, out RateLimiter? lines))
        {
            lines = new RateLimiter(_time);
            _rejectionLines.Add(rejection.Kind, lines);
        }

        if (lines.TryTake(RejectionLinesPerSecond, RejectionLinesBurst))
        {
            LogRejected(message.From.ToString(), message.GetType().Name, RaftMetrics.ReasonOf(rejection.Kind), rejection.Detail);
        }
    }

    [LoggerMessage(1031, LogLevel.Warning, "rejected a raft message: peer={Peer} type={Type} reason={Reason} detail={Detail}")]
    private partial void LogRejected(string peer, string type, string reason, string detail);
}
