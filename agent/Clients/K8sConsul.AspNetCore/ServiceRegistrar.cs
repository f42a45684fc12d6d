using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Extensions.Agent;
using K8sConsul.Extensions.Discovery;
using K8sConsul.Timing;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace K8sConsul.AspNetCore;

/// <summary>Keeps one registration at the agent, with a TTL check that follows the application's health checks.</summary>
internal sealed partial class ServiceRegistrar(
    string name,
    ConsulRegistrationOptions options,
    IServer server,
    HealthCheckService health,
    AgentConnection agent,
    ILogger<ServiceRegistrar> logger) : IHostedLifecycleService, IDisposable
{
    // Never disposed: the loop holds its token, and it has no timer.
    private readonly CancellationTokenSource _stop = new();
    private Task? _reporting;
    private Task<HealthReport>? _checking;
    private string _id = string.Empty;
    private bool _isRegistered;
    private bool _hasWarnedOfLoopback;

    /// <summary>Whether any registration was sent and not refused. One without a response may have arrived.</summary>
    private bool _mayBeRegistered;

    private string CheckId => "service:" + _id;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>The host calls this after the server has bound its ports.</summary>
    public Task StartedAsync(CancellationToken cancellationToken)
    {
        if (AdvertisedAddress.ChooseListener(server.Features.Get<IServerAddressesFeature>()?.Addresses ?? [], options) is not { } listener)
        {
            LogNoListener(name);
            return Task.CompletedTask;
        }

        _id = options.Id ?? $"{name}-{Environment.MachineName}-{options.Port ?? listener.Port}";
        _reporting = Task.Run(() => KeepReportingAsync(listener), CancellationToken.None);
        return Task.CompletedTask;
    }

    /// <summary>The host calls this before the server closes its ports.</summary>
    public async Task StoppingAsync(CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _reporting, null) is not { } reporting)
        {
            return;
        }

        await _stop.CancelAsync().ConfigureAwait(false);
        await reporting.ConfigureAwait(false);
        if (!_mayBeRegistered)
        {
            return;
        }

        try
        {
            await agent.SendAsync(AgentApi.DeregisterService(_id), cancellationToken).ConfigureAwait(false);
            LogDeregistered(_id);
        }
        catch (Exception failure) when (failure is ConsulException or OperationCanceledException)
        {
            LogCannotDeregister(_id, failure.Message);
            return;
        }

        await Task.Delay(options.ShutdownDelay, agent.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public void Dispose() => _stop.Cancel();

    /// <summary>Only names and statuses: descriptions often hold the messages of exceptions, and the catalog has many readers.</summary>
    private static CheckUpdate UpdateOf(HealthReport report) => new()
    {
        Status = report.Status switch
        {
            HealthStatus.Healthy => HealthCheck.Passing,
            HealthStatus.Degraded => HealthCheck.Warning,
            _ => HealthCheck.Critical,
        },
        Output = string.Join('\n', report.Entries.Select(static entry => $"{entry.Key}: {entry.Value.Status}")),
    };

    private async Task KeepReportingAsync(BindingAddress listener)
    {
        int failures = 0;
        while (!_stop.IsCancellationRequested)
        {
            Task pause;
            try
            {
                await ReportAsync(listener, await CheckHealthAsync().ConfigureAwait(false)).ConfigureAwait(false);
                failures = 0;
                pause = Task.Delay(options.HealthInterval, agent.Time, _stop.Token);
            }
            catch (ConsulException failure)
            {
                LogCannotReport(failures == 0 ? LogLevel.Warning : LogLevel.Debug, _id, failure.Message);
                pause = agent.PauseAsync(failures++, _stop.Token);
            }
            catch (OperationCanceledException) when (_stop.IsCancellationRequested)
            {
                return;
            }

            await pause.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Checks that ignore their token are awaited again at the next report, so that they do not pile up.</summary>
    private async Task<CheckUpdate> CheckHealthAsync()
    {
        using var deadline = new Deadline(options.HealthInterval, agent.Time, _stop.Token);
        CancellationToken token = deadline.Token;
        if (_checking is not { IsCompleted: false })
        {
            _checking = Task.Run(() => health.CheckHealthAsync(options.HealthCheckPredicate, token), token);
        }

        try
        {
            return UpdateOf(await _checking.WaitAsync(token).ConfigureAwait(false));
        }
        catch (OperationCanceledException) when (!_stop.IsCancellationRequested)
        {
            return new CheckUpdate { Status = HealthCheck.Critical, Output = "The health checks did not finish in time." };
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            // A check's own exception is part of the report. This one comes from creating a check, or from the predicate.
            LogChecksFailed(failure, _id);
            return new CheckUpdate { Status = HealthCheck.Critical, Output = "The health checks could not be run." };
        }
    }

    private async Task ReportAsync(BindingAddress listener, CheckUpdate update)
    {
        if (_isRegistered)
        {
            try
            {
                await agent.SendAsync(AgentApi.UpdateCheck(CheckId, update), _stop.Token).ConfigureAwait(false);
                return;
            }
            catch (ConsulException refusal) when (refusal.StatusCode is 404 or 500)
            {
                // The agent has forgotten the check. Older releases of Consul say so with 500.
                _isRegistered = false;
            }
        }

        ServiceRegistration registration = await DescribeAsync(listener, update.Status).ConfigureAwait(false);
        if (options.Address is null && !_hasWarnedOfLoopback
            && await AdvertisedAddress.IsUnreachableAsync(registration.Address, agent, _stop.Token).ConfigureAwait(false))
        {
            _hasWarnedOfLoopback = true;
            LogLoopback(_id, registration.Address);
        }

        // Not cancellable: a registration that arrived after the deregistration would stay in the catalog.
        _stop.Token.ThrowIfCancellationRequested();
        try
        {
            await agent.SendAsync(AgentApi.RegisterService(registration), CancellationToken.None).ConfigureAwait(false);
        }
        catch (ConsulException failure) when (failure.StatusCode is not (>= 400 and < 500))
        {
            _mayBeRegistered = true;
            throw;
        }

        _mayBeRegistered = true;
        _isRegistered = true;
        LogRegistered(_id, name, registration.Port);

        // An agent keeps the status of a check that it knew before.
        await agent.SendAsync(AgentApi.UpdateCheck(CheckId, update), _stop.Token).ConfigureAwait(false);
    }

    private async Task<ServiceRegistration> DescribeAsync(BindingAddress listener, string status)
    {
        var meta = new Dictionary<string, string>(options.Meta, StringComparer.Ordinal);
        meta.TryAdd(InstanceSelection.SchemeKey, listener.Scheme);
        return new ServiceRegistration
        {
            ID = _id,
            Name = name,
            Address = options.Address ?? AdvertisedAddress.HostOf(listener)
                ?? await AdvertisedAddress.TowardAsync(agent.Address, _stop.Token).ConfigureAwait(false),
            Port = options.Port ?? listener.Port,
            Tags = [.. options.Tags],
            Meta = meta,
            Check = new CheckRegistration
            {
                CheckID = CheckId,
                Name = "ASP.NET Core health checks",
                Status = status,
                TTL = DurationText.Of(options.HealthInterval * 3),
                DeregisterCriticalServiceAfter = DurationText.Of(options.DeregisterCriticalAfter),
            },
        };
    }

    [LoggerMessage(300, LogLevel.Information, "Registered {Id} as an instance of {Service} at port {Port}")]
    private partial void LogRegistered(string id, string service, int port);

    [LoggerMessage(EventId = 301, Message = "Cannot register {Id} or report its health; retrying: {Reason}")]
    private partial void LogCannotReport(LogLevel level, string id, string reason);

    [LoggerMessage(302, LogLevel.Error, "The health checks of {Id} could not be run")]
    private partial void LogChecksFailed(Exception exception, string id);

    [LoggerMessage(303, LogLevel.Information, "Deregistered {Id}")]
    private partial void LogDeregistered(string id);

    [LoggerMessage(304, LogLevel.Warning, "Cannot deregister {Id}; the agent removes it after its check has expired: {Reason}")]
    private partial void LogCannotDeregister(string id, string reason);

    [LoggerMessage(
        305, LogLevel.Warning, "{Service} is not registered: its server has no listener, and ConsulRegistrationOptions.Port is not set")]
    private partial void LogNoListener(string service);

    [LoggerMessage(
        306,
        LogLevel.Warning,
        "{Id} registers the loopback address {Address}, which callers on other machines cannot reach. "
        + "Listen on another address, as with --urls http://*:8080, or set ConsulRegistrationOptions.Address")]
    private partial void LogLoopback(string id, string? address);
}
