using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Extensions.Agent;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;

namespace K8sConsul.Extensions.Discovery;

/// <summary>Follows the instances of one service, and keeps the last list while the agent is away or hides it.</summary>
internal sealed partial class ServiceWatch
{
    private readonly ILogger _logger;

    // These sources are never disposed: other threads hold their tokens, and they have no timer.
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource _attempted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _following;
    private volatile Result? _result;
    private volatile ConsulException? _failure;

    public ServiceWatch(ServiceTarget service, ConsulDiscoveryOptions options, AgentConnection agent, ILogger logger)
    {
        Service = service;
        _logger = logger;
        var query = new InstanceQuery(agent, service, options);
        _following = Task.Run(() => agent.FollowAsync(query.NextAsync, Update, Fail, _stop.Token));
    }

    public ServiceTarget Service { get; }

    /// <summary>The providers that read this watch. Guarded by the lock of the factory.</summary>
    public int Users { get; set; }

    /// <exception cref="HttpRequestException">No read of this service has succeeded yet.</exception>
    public async Task<(IReadOnlyList<ServiceEntry> Instances, IChangeToken Changed)> ReadAsync(CancellationToken cancellationToken)
    {
        await _attempted.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
        if (_result is not { } result)
        {
            throw new HttpRequestException(
                HttpRequestError.NameResolutionError, $"Cannot look up the service {Service} in Consul: {_failure?.Message}", _failure);
        }

        return (result.Instances, new CancellationChangeToken(result.Replaced.Token));
    }

    public Task StopAsync()
    {
        _stop.Cancel();
        _attempted.TrySetResult();
        return _following;
    }

    /// <summary>All that endpoints are made of. A changed output of a check must not make YARP reload its configuration.</summary>
    private static IEnumerable<string> Essence(IEnumerable<ServiceEntry> instances) => instances.Select(static instance => string.Join(
        '\n',
        [
            instance.Node.Address,
            instance.Service.Address,
            instance.Service.Port,
            instance.Service.Meta?.GetValueOrDefault(InstanceSelection.SchemeKey),
            .. instance.Service.Tags ?? [],
            .. instance.Service.Ports?.Select(static port => (port.Name, port.Port)) ?? [],
            .. instance.Checks.Select(static check => check.Status),
        ]));

    private void Update(List<ServiceEntry> instances)
    {
        if (_failure is not null)
        {
            _failure = null;
            LogRecovered(Service);
        }

        Result? previous = _result;
        if (previous is null || !Essence(previous.Instances).SequenceEqual(Essence(instances), StringComparer.Ordinal))
        {
            _result = new Result(instances, new CancellationTokenSource());
            _attempted.TrySetResult();
            Notify(previous);
        }
    }

    /// <summary>A subscriber that throws must not end the watch of all others.</summary>
    private void Notify(Result? previous)
    {
        try
        {
            previous?.Replaced.Cancel();
        }
        catch (AggregateException failure)
        {
            LogSubscriberFailed(failure, Service);
        }
    }

    private void Fail(ConsulException failure, int failuresBefore)
    {
        _failure = failure;
        _attempted.TrySetResult();
        LogFailed(failuresBefore == 0 ? LogLevel.Warning : LogLevel.Debug, Service, failure.Message);
    }

    [LoggerMessage(EventId = 100, Message = "Cannot read the instances of {Service}; the last known ones stay in use: {Reason}")]
    private partial void LogFailed(LogLevel level, ServiceTarget service, string reason);

    [LoggerMessage(101, LogLevel.Information, "The instances of {Service} can be read again")]
    private partial void LogRecovered(ServiceTarget service);

    [LoggerMessage(102, LogLevel.Error, "A subscriber to the instances of {Service} has failed")]
    private partial void LogSubscriberFailed(Exception exception, ServiceTarget service);

    private sealed record Result(List<ServiceEntry> Instances, CancellationTokenSource Replaced);
}
