using System.Text.Json;
using K8sConsul.Contracts.Client;
using K8sConsul.Loops;
using K8sConsul.Outcomes;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Registrator.Commands;

/// <summary>Tells Consul the outcomes of this program's jobs. A failed report affects nothing; the receiver finds the silence.</summary>
/// <param name="identity">The kind and the name of the controller.</param>
/// <param name="send">Sends the JSON of a report. It throws <see cref="ConsulException"/> if that fails.</param>
internal sealed partial class OutcomeReporter(
    PartReport identity, Func<byte[], CancellationToken, Task> send, LoopOwner loops, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan _lastReportTimeout = TimeSpan.FromSeconds(2);

    /// <summary>For an agent that takes no reports. It is shorter than the silence after which an upgraded one would miss them.</summary>
    private static readonly TimeSpan _oldAgentInterval = TimeSpan.FromSeconds(20);

    private readonly PartReport _identity = identity with { Instance = Guid.NewGuid().ToString() };
    private readonly ILogger _logger = logger;
    private string? _lastFailure;

    public JobBoard Jobs { get; } = new(time);

    /// <summary>Reports for as long as the work runs.</summary>
    /// <param name="stop">The signal to stop. Only after it is the end of the work reported as an orderly one.</param>
    public async Task RunBesideAsync(Func<Task> work, CancellationToken stop)
    {
        using var end = new CancellationTokenSource();
        Task reporting = loops.RunAsync(new Loop("reports to Consul", RepeatAsync), end.Token);
        try
        {
            await work().ConfigureAwait(false);
        }
        finally
        {
            await end.CancelAsync().ConfigureAwait(false);
            await reporting.ConfigureAwait(false);
            if (stop.IsCancellationRequested)
            {
                await SendAsync(_identity with { Leaving = true }, _lastReportTimeout, CancellationToken.None).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Tells why the process ends. Unless another process takes over, the receiver shows that error.</summary>
    public Task ReportExitAsync(JobKind kind, string error)
    {
        Jobs.Job(kind).Failed(error);
        JobReport[] jobs = [.. Jobs.Read().Jobs.OrderByDescending(job => job.Name == kind.Name && job.Subject.Length == 0)];
        return SendAsync(_identity with { Leaving = true, Jobs = jobs }, _lastReportTimeout, CancellationToken.None);
    }

    private async Task RepeatAsync(CancellationToken cancellationToken)
    {
        while (!cancellationToken.IsCancellationRequested)
        {
            // Before the work has begun, the board is empty, which would count as a success.
            await Task.Delay(_interval, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!cancellationToken.IsCancellationRequested
                && !await SendAsync(_identity with { Jobs = Jobs.Read().Jobs }, _timeout, cancellationToken).ConfigureAwait(false))
            {
                await Task.Delay(_oldAgentInterval, time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    /// <returns>False if the agent is of a release that takes no reports.</returns>
    private async Task<bool> SendAsync(PartReport report, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var deadline = new Deadline(timeout, time, cancellationToken);
        try
        {
            await send(JsonSerializer.SerializeToUtf8Bytes(report, OutcomeJson.Default.PartReport), deadline.Token).ConfigureAwait(false);
            _lastFailure = null;
        }
        catch (ConsulException failure) when (failure.StatusCode == 404)
        {
            return false;
        }
        catch (Exception failure) when (failure is ConsulException or OperationCanceledException)
        {
            string reason = failure is ConsulException ? failure.Message : "no response in time";
            if (reason != _lastFailure && !cancellationToken.IsCancellationRequested)
            {
                LogFailed(reason);
            }

            _lastFailure = reason;
        }

        return true;
    }

    [LoggerMessage(32, LogLevel.Warning, "outcomes cannot be reported to Consul: {Failure}")]
    private partial void LogFailed(string failure);
}
