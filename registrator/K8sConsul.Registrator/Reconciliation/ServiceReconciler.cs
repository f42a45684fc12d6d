using System.Diagnostics;
using K8sConsul.Contracts.Client;
using K8sConsul.Controllers.Hosting;
using K8sConsul.Loops;
using K8sConsul.Outcomes;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Registrator.Reconciliation;

/// <summary>
/// Keeps an agent's services as a source wants them. Each pass reads what the agent has and writes the difference, so that nothing has to be
/// remembered between passes: a lost write, a restarted agent and a restarted registrator are all repaired in the same way.
/// </summary>
/// <remarks>The only writer, and one write at a time: a late registration can never overtake a deregistration.</remarks>
internal sealed partial class ServiceReconciler(IServiceSource source, IAgent agent, TimeProvider time, ILogger logger)
{
    /// <summary>An agent that was restarted without its data is found to be empty within this.</summary>
    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(5);

    private readonly WakeSignal _wake = new();
    private readonly Retries _retries = new();
    private readonly ExponentialBackoff _readBackoff = new(TimeSpan.FromMilliseconds(200), LookEvery);
    private readonly HashSet<AgentWrite> _refusalsTold = [];
    private int _readFailures;
    private HashSet<(string ServiceId, string Reason)> _lastWrites = [];
    private volatile string? _trouble = "the first comparison is not done";

    /// <summary>Why the agent does not have what the source wants; null when it does.</summary>
    public string? Trouble => source.Failure ?? _trouble;

    /// <summary>Counts the passes, and whether the source is followed.</summary>
    public JobBoard Jobs { get; init; } = JobBoard.Unread();

    /// <summary>The node as the catalog has it: see <see cref="AgentPlan.Undecided"/>.</summary>
    public IAgent? Catalog { get; init; }

    /// <summary>Called after each pass that found everything registered that can be. May throw <see cref="ConsulException"/>.</summary>
    public Func<CancellationToken, Task>? OnSynced { get; init; }

    /// <summary>Works for another node, and leaves this node's gauges alone.</summary>
    public bool IsStandIn { get; init; }

    /// <summary>Runs until it is cancelled.</summary>
    public Task RunAsync(LoopOwner loops, CancellationToken stop)
    {
        Jobs.Probe(JobKinds.RegistratorSource, () => LoopHealth.Failing(loops) ?? source.Failure);
        return loops.RunAsync([.. source.Follow(_wake.Wake), new Loop("registration", KeepAsync)], stop);
    }

    private async Task KeepAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                TimeSpan pause = await TryPassAsync(stop).ConfigureAwait(false);
                await _wake.WaitAsync(pause, time, stop).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }
        }
    }

    /// <returns>After how long to look again if nothing happens.</returns>
    internal async Task<TimeSpan> TryPassAsync(CancellationToken stop)
    {
        // Each request has a limit, so a pass that is slow but ends is no failure.
        Job passes = Jobs.Job(JobKinds.Registration);
        using JobWork work = passes.Begin();
        try
        {
            TimeSpan pause = await PassAsync(stop).ConfigureAwait(false);
            passes.Record(_retries.Error);
            _readFailures = 0;
            return pause;
        }
        catch (ConsulException failure)
        {
            passes.Failed(failure.Message);
            _trouble = failure.Message;
            LogUnreachable(failure.Message);
            ReconcilerMetrics.Failures.WithLabels(ReconcilerMetrics.Read).Inc();
            return _readBackoff.Pause(_readFailures++);
        }
    }

    private async Task<TimeSpan> PassAsync(CancellationToken stop)
    {
        DateTimeOffset now = time.GetUtcNow();
        if (source.Read(now) is not { } desired)
        {
            return LookEvery;
        }

        AgentState present = await agent.ReadAsync(stop).ConfigureAwait(false);
        (desired, AgentState? catalog) = await ConsultCatalogAsync(desired, present, stop).ConfigureAwait(false);
        IReadOnlyList<AgentWrite> writes = AgentPlan.Make(desired, present, catalog);
        foreach (AgentWrite write in writes)
        {
            await CarryOutAsync(write, now, stop).ConfigureAwait(false);
        }

        _retries.KeepOnly(writes);
        _trouble = _retries.NextAt is not null ? "some writes have failed and will be tried again"
            : desired.IsPartial ? "some services are not known yet"
            : null;
        _refusalsTold.IntersectWith(writes);
        if (!IsStandIn)
        {
            ReconcilerMetrics.Services.Set(desired.Services.Count);
            if (source.Failure is null)
            {
                ReconcilerMetrics.LastPass.Set(now.ToUnixTimeSeconds());
            }
        }

        // What a check says can be written only once its service is there. A write that has to be repeated waits, lest two programs fight at full speed.
        HashSet<(string, string)> written = [.. writes.Where(write => write is not Refused).Select(write => (write.ServiceId, write.Reason))];
        bool isNew = !written.IsSubsetOf(_lastWrites);
        _lastWrites = written;
        if (isNew)
        {
            return TimeSpan.Zero;
        }

        if (OnSynced is not null && !desired.IsPartial && _retries.AreAllPersistent)
        {
            await OnSynced(stop).ConfigureAwait(false);
        }

        return Soonest(now, desired.ChangesAt, _retries.NextAt);
    }

    /// <summary>Reads the catalog if an ID is undecided. If that fails, only the services with such an ID wait.</summary>
    private async Task<(DesiredState Desired, AgentState? Catalog)> ConsultCatalogAsync(
        DesiredState desired, AgentState present, CancellationToken stop)
    {
        if (Catalog is null || AgentPlan.Undecided(desired, present) is not { Count: > 0 } undecided)
        {
            return (desired, null);
        }

        try
        {
            return (desired, await Catalog.ReadAsync(stop).ConfigureAwait(false));
        }
        catch (ConsulException failure)
        {
            LogUndecided(failure.Message);
            return (desired with { Services = [.. desired.Services.Except(undecided)], IsPartial = true }, null);
        }
    }

    private async Task CarryOutAsync(AgentWrite write, DateTimeOffset now, CancellationToken stop)
    {
        if (write is Refused refused)
        {
            source.Warn(refused.Owner, "DuplicateServiceId", $"{refused.ServiceId} is not registered: {refused.Reason}");
            if (_refusalsTold.Add(refused))
            {
                LogRefused(refused.ServiceId, refused.Owner, refused.Reason);
            }

            return;
        }

        if (!_retries.IsDue(write, now))
        {
            return;
        }

        string kind = write.GetType().Name;
        using Activity? span = ReconcilerTrace.Source.StartActivity(kind);
        span?.SetTag("consul.service.id", write.ServiceId);
        try
        {
            await SendAsync(write, stop).ConfigureAwait(false);
            _retries.Succeeded(write);
            ReconcilerMetrics.Writes.WithLabels(kind).Inc();
            LogWritten(kind, write.ServiceId, write.Reason);
        }
        catch (Exception failure) when (failure is ConsulException || !stop.IsCancellationRequested)
        {
            _retries.Failed(write, now, IsOwnersMistake(write, failure) ? null : $"{kind} {write.ServiceId}: {failure.Message}");
            span?.SetStatus(ActivityStatusCode.Error, failure.Message);
            ReconcilerMetrics.Failures.WithLabels(kind).Inc();
            LogFailed(kind, write.ServiceId, failure.Message);
            if (write is Register register && failure is ConsulException { StatusCode: not 0 } refusal)
            {
                source.Warn(register.Owner, "RegistrationFailed", $"the agent refused {write.ServiceId}: {refusal.Body}");
            }
        }
    }

    /// <summary>Consul refuses some invalid registrations with 500. One such pod or container says nothing about the registrator.</summary>
    private static bool IsOwnersMistake(AgentWrite write, Exception failure) =>
        write is Register && failure is ConsulException { StatusCode: 400 or 413 or 500 };

    private static TimeSpan Soonest(DateTimeOffset now, params ReadOnlySpan<DateTimeOffset?> times)
    {
        TimeSpan pause = LookEvery;
        foreach (DateTimeOffset? at in times)
        {
            pause = at - now is { } wait && wait < pause ? wait : pause;
        }

        return pause;
    }

    /// <summary>An agent or a server before 2.0 may refuse a locality. A service is still useful without one.</summary>
    private async Task SendAsync(AgentWrite write, CancellationToken cancellationToken)
    {
        try
        {
            await agent.WriteAsync(write, cancellationToken).ConfigureAwait(false);
        }
        catch (ConsulException refusal) when (refusal.Code is RefusalCode.UnknownField or RefusalCode.UpgradeRequired
            && write is Register { Registration: { Locality: not null } registration })
        {
            registration.Locality = null;
            await agent.WriteAsync(write, cancellationToken).ConfigureAwait(false);
        }
    }

    [LoggerMessage(1, LogLevel.Information, "{Kind} {ServiceId}: {Reason}")]
    private partial void LogWritten(string kind, string serviceId, string reason);

    [LoggerMessage(2, LogLevel.Warning, "{Kind} {ServiceId} failed and will be tried again: {Failure}")]
    private partial void LogFailed(string kind, string serviceId, string failure);

    [LoggerMessage(3, LogLevel.Warning, "the Consul agent cannot be asked for its services: {Failure}")]
    private partial void LogUnreachable(string failure);

    [LoggerMessage(5, LogLevel.Warning, "services with a duplicate ID wait until the catalog can be read: {Failure}")]
    private partial void LogUndecided(string failure);

    [LoggerMessage(4, LogLevel.Warning, "{ServiceId} of {Owner} is not registered: {Reason}")]
    private partial void LogRefused(string serviceId, string owner, string reason);
}
