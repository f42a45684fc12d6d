using System.Text;
using System.Text.Json;
using K8sConsul.Api;
using K8sConsul.Outcomes;
using K8sConsul.Server.Assessments;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Reporting;

/// <summary>Sends an agent's reports to the leader, and knows when the next is due. Only one send runs at a time.</summary>
/// <param name="token">The agent token, as of now.</param>
/// <param name="random">From 0 to 1.</param>
internal sealed class ReportSender(ApiHandler send, ApiSource source, Func<string> token, Job job, TimeProvider time, Func<double> random)
{
    /// <summary>News and retries wait for this part of the interval, which bounds the leader's load when all agents have news.</summary>
    private const int EarlyFraction = 5;

    private readonly Lock _gate = new();

    // Guarded by _gate.
    private TimeSpan _interval = ReportSchedule.IntervalMin;
    private (long Time, TimeSpan Pause, string News)? _last;
    private (long Time, TimeSpan Age)? _leader;

    /// <summary>Since the leader was elected, as its last response says; null before the first.</summary>
    public TimeSpan? LeaderAge
    {
        get
        {
            lock (_gate)
            {
                return _leader is { } leader ? leader.Age + time.GetElapsedTime(leader.Time) : null;
            }
        }
    }

    /// <param name="news">Any text that changes when the leader should hear of it soon.</param>
    public bool IsDue(string news)
    {
        lock (_gate)
        {
            return _last is not { } last || time.GetElapsedTime(last.Time) >= (last.News == news ? last.Pause : _interval / EarlyFraction);
        }
    }

    public async Task SendAsync(NodeReport report, string news, CancellationToken cancellationToken)
    {
        long started = time.GetTimestamp();
        string? error = await TrySendAsync(report, cancellationToken).ConfigureAwait(false);
        job.Record(error);
        lock (_gate)
        {
            // The jitter spreads agents that have reported together, as they do after an election.
            _last = (started, error is null ? _interval * (1 - (random() / 4)) : _interval / EarlyFraction, news);
        }
    }

    /// <summary>Leaves out the traffic if the report is too large, and then proxies, beginning with those that have no failures.</summary>
    internal static byte[] Encode(NodeReport report)
    {
        while (true)
        {
            byte[] body = JsonSerializer.SerializeToUtf8Bytes(report, OutcomeJson.Default.NodeReport);
            if (body.Length <= ReportSchedule.BodyBytesMax || report.Proxies.Count == 0)
            {
                return body;
            }

            IEnumerable<PartReport> proxies = report.Proxies.Any(static proxy => proxy.Traffic.Count > 0)
                ? report.Proxies.Select(static proxy => proxy with { Traffic = [] })
                : report.Proxies.OrderBy(static proxy => proxy is { SilentSeconds: 0, Jobs.Count: 0 }).Take(report.Proxies.Count / 2);
            report = report with { Proxies = [.. proxies] };
        }
    }

    /// <returns>The error, or null.</returns>
    private async Task<string?> TrySendAsync(NodeReport report, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(ReportSchedule.Timeout, time, cancellationToken);
        var request = new ApiRequest
        {
            Method = "PUT",
            Path = ReportSchedule.Path + source.Node,
            Body = Encode(report),
            Source = source,
            Token = token(),
        };
        try
        {
            using ApiResponse response = await send(request, deadline.Token).ConfigureAwait(false);
            return Accept(response);
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            // The top of a loop: whatever went wrong becomes the job's error, and the next report is tried all the same.
            return deadline.Token.IsCancellationRequested ? "the leader did not respond in time" : failure.Message;
        }
    }

    private string? Accept(ApiResponse response)
    {
        if (response.Status is not (200 or 404))
        {
            return response.Body.IsEmpty ? $"status {response.Status}" : Encoding.UTF8.GetString(response.Body.Span);
        }

        // A server of an earlier release does not know the route.
        ReportReceipt? receipt =
            response.Status == 200 ? JsonSerializer.Deserialize(response.Body.Span, OutcomeJson.Default.ReportReceipt) : null;
        lock (_gate)
        {
            _interval = receipt is null ? ReportSchedule.IntervalMax : ReportSchedule.Clamp(TimeSpan.FromSeconds(receipt.IntervalSeconds));
            _leader = receipt is null ? null : (time.GetTimestamp(), TimeSpan.FromSeconds(receipt.LeaderSeconds));
        }

        return null;
    }
}
