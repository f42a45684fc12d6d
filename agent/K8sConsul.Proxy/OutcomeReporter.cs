using System.Text.Json;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Outcomes;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Control;
using K8sConsul.Timing;

namespace K8sConsul.Proxy;

/// <summary>Tells the agent the outcomes of one service's work, and whether its proxy is ready. A failed report affects nothing.</summary>
/// <remarks>
/// Each report has a connection of its own. It so passes the threads that serve traffic, and a proxy in which those hang is silent. It
/// also keeps none of the connections that the agent allows one address.
/// </remarks>
internal sealed class OutcomeReporter(IProxyWatcher watcher, DataPlane plane, AgentSession session)
{
    private static readonly TimeSpan _oldAgentInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan _readinessInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan _lastReportTimeout = TimeSpan.FromSeconds(2);

    private readonly ProxyRuntime _runtime = session.Runtime;
    private readonly string _instance = Guid.NewGuid().ToString();

    /// <summary>Until it has taken over, a successor is silent: an agent would take its state for that of a predecessor of 2.1.</summary>
    public Func<bool> HasPredecessor { get; init; } = static () => false;

    public Func<bool> IsDraining { get; init; } = static () => false;

    /// <summary>Runs until the proxy begins to drain, and then says that it leaves.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        PartReport? reported = null;
        while (!stop.IsCancellationRequested && !IsDraining())
        {
            string? notReady = NotReady();
            TimeSpan interval = ReportLimits.ProxyInterval;
            if (watcher.Identity is { } identity && !HasPredecessor())
            {
                reported = identity with { Instance = _instance };
                bool isOldAgent = !await SendAsync(() => Describe(reported, notReady), ReportLimits.ProxyInterval, stop);
                interval = isOldAgent ? _oldAgentInterval : interval;
            }

            await PauseAsync(interval, untilReady: notReady is not null, stop);
        }

        if (reported is not null)
        {
            await SendAsync(() => reported with { Leaving = true }, _lastReportTimeout, CancellationToken.None);
        }
    }

    /// <summary>Names can be long enough to exceed the limit. The failures matter more than the traffic.</summary>
    private static byte[] Encode(PartReport report)
    {
        byte[] json = JsonSerializer.SerializeToUtf8Bytes(report, OutcomeJson.Default.PartReport);
        return json.Length > ReportLimits.PartBytesMax && report.Traffic.Count > 0
            ? Encode(report with { Traffic = [.. report.Traffic.Take(report.Traffic.Count / 2)] })
            : json;
    }

    private string? NotReady() => plane.NotReady() ?? watcher.NotReady;

    private PartReport Describe(PartReport identity, string? notReady)
    {
        (IReadOnlyList<JobReport> jobs, IReadOnlyList<TrafficRow> traffic) = plane.Jobs.Read();
        JobReport[] all = [.. _runtime.Jobs.Read().Jobs, .. jobs];
        return identity with
        {
            NotReady = ReportLimits.CutError(notReady ?? string.Empty),
            Jobs = JobReport.Shortened(all, [.. all.Take(ReportLimits.JobsMax)]),
            Traffic = traffic,
            Facts = plane.Facts(),
        };
    }

    /// <returns>False if the agent is of a release that takes no reports.</returns>
    private async Task<bool> SendAsync(Func<PartReport> describe, TimeSpan timeout, CancellationToken cancellationToken)
    {
        string? token = null;
        try
        {
            byte[] json = Encode(describe());
            using var deadline = new Deadline(timeout, _runtime.Time, cancellationToken);
            token = await session.TokenAsync(deadline.Token);
            using ConsulClient client = session.Connect(token);
            await client.SendAsync(ProxyApi.Report(json), deadline.Token);
        }
        catch (Exception failure) when (failure is ConsulException or OperationCanceledException)
        {
            // A gateway may have no watch that would notice a lost token.
            session.ReportFailure(token, failure);

            // The watches log why the agent cannot be reached.
            _runtime.Logger.ReportFailed(failure.Message);
            return failure is not ConsulException { StatusCode: 404 };
        }
        catch (Exception failure)
        {
            _runtime.ReportBug(failure);
        }

        return true;
    }

    /// <param name="untilReady">Ends the pause when the proxy becomes ready, so that the agent runs its checks at once.</param>
    private async Task PauseAsync(TimeSpan interval, bool untilReady, CancellationToken stop)
    {
        long since = _runtime.Time.GetTimestamp();
        do
        {
            await Task.Delay(untilReady ? _readinessInterval : interval, _runtime.Time, stop)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        while (untilReady && NotReady() is not null && _runtime.Time.GetElapsedTime(since) < interval && !stop.IsCancellationRequested);
    }
}
