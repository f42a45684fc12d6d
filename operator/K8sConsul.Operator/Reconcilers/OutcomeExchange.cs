using System.Text.Json;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Outcomes;

namespace K8sConsul.Operator.Reconcilers;

/// <summary>Sends the operator's outcomes to a cluster's leader, and reads those of the registrators and of service sync.</summary>
/// <remarks>No step depends on either, so a failure is only logged. Servers of earlier releases respond with 404.</remarks>
internal sealed partial class OutcomeExchange(IConsulGateway consul, TimeProvider time, ILogger logger)
{
    /// <summary>The leader keeps eight jobs of a controller, and failures come first.</summary>
    private const int WarningsMax = 6;

    /// <summary>The findings take every report of the datacenter, and a busy cluster is reconciled many times in this period.</summary>
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(5);

    /// <summary>How long the last findings hold while they cannot be read.</summary>
    private static readonly TimeSpan _ageMax = TimeSpan.FromMinutes(1);

    private readonly ILogger _logger = logger;
    private readonly ExpiringCache _asked = new(_interval, time);
    private readonly Lock _gate = new();

    // Guarded by _gate. By the cluster's UID.
    private readonly Dictionary<string, (Problem? Failing, long ReadAt)> _known = new(StringComparer.Ordinal);

    /// <summary>The routes and policies of the Gateway API that do not take effect in a cluster's mesh.</summary>
    public Func<ConsulCluster, IEnumerable<(string Subject, string Text)>> GatewayWarnings { get; init; } = static _ => [];

    /// <returns>The value for <see cref="StatusReports.FailingController"/>.</returns>
    public async Task<Problem?> RunAsync(ReconcileContext context, CancellationToken cancellationToken)
    {
        string uid = context.Cluster.Metadata.Uid;
        if (context.State.Consul is { Address: var address } && !_asked.Has(uid, address))
        {
            _asked.Set(uid, address);
            Task reporting = context.Cluster.Spec.Paused ? Task.CompletedTask : ReportAsync(address, context, cancellationToken);
            await Task.WhenAll(reporting, ReadAsync(address, uid, cancellationToken));
        }

        lock (_gate)
        {
            foreach (string old in _known.Keys.Where(key => time.GetElapsedTime(_known[key].ReadAt) > _ageMax).ToArray())
            {
                _known.Remove(old);
            }

            return _known.GetValueOrDefault(uid).Failing;
        }
    }

    private async Task ReportAsync(string address, ReconcileContext context, CancellationToken cancellationToken)
    {
        // The leader knows for how long these have been failing, so a restart of the operator changes nothing.
        IEnumerable<JobReport> jobs = context.Outcomes
            .Where(static outcome => outcome.Value is not null)
            .Select(static outcome => new JobReport(
                outcome.Key.Name, Lasting: true, Streak: 1, Error: ReportLimits.CutError(outcome.Value!)));
        var report = new PartReport(ControllerKinds.Operator) { Jobs = [.. jobs, .. NoticesOf(context.Cluster)] };
        byte[] json = JsonSerializer.SerializeToUtf8Bytes(report, OutcomeJson.Default.PartReport);
        try
        {
            await consul.SendAsync(address, ControllerApi.ReportToLeader(json), cancellationToken);
        }
        catch (ConsulException failure)
        {
            LogFailed(address, failure.Message);
        }
    }

    private IEnumerable<JobReport> NoticesOf(ConsulCluster cluster)
    {
        (string Subject, string Text)[] warnings = [.. GatewayWarnings(cluster).Take(WarningsMax + 1)];
        return warnings.Take(WarningsMax).Select(warning => new JobReport(
            JobKinds.GatewayApiRule.Name,
            ReportLimits.Cut(warning.Subject, ReportLimits.NameLengthMax),
            Lasting: true,
            Minor: true,
            Streak: 1,
            Error: ReportLimits.CutError(warning.Text),
            HasMore: warnings.Length > WarningsMax));
    }

    private async Task ReadAsync(string address, string uid, CancellationToken cancellationToken)
    {
        try
        {
            byte[] json = await consul.SendAsync(address, ControllerApi.Findings(), cancellationToken);
            Assessment assessment = JsonSerializer.Deserialize(json, OutcomeJson.Default.Assessment) ?? new Assessment();
            lock (_gate)
            {
                _known[uid] = (ControllerHealth.Failing(assessment), time.GetTimestamp());
            }
        }
        catch (Exception failure) when (failure is ConsulException or JsonException)
        {
            LogFailed(address, failure.Message);
        }
    }

    [LoggerMessage(113, LogLevel.Debug, "the server at {Address} does not exchange outcomes: {Reason}")]
    private partial void LogFailed(string address, string reason);
}
