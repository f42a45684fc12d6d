using System.Diagnostics.CodeAnalysis;
using K8sConsul.Extensions.Agent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;

namespace K8sConsul.Extensions.Discovery;

internal sealed class ConsulEndpointProviderFactory(
    AgentConnection agent, IOptions<ConsulDiscoveryOptions> options, IServiceProvider services, ILogger<ConsulEndpointProvider> logger)
    : IServiceEndpointProviderFactory, IAsyncDisposable, IDisposable
{
    /// <summary>Each watch holds one of the 200 connections that an agent allows a client by default.</summary>
    private const int IdleWatchesMax = 64;

    private readonly Lock _lock = new();

    /// <summary>
    /// The least recently used first. Service discovery disposes a provider after some seconds without a request. Its watch stays,
    /// or an application that calls a service seldom would have no result while the agent is away.
    /// </summary>
    private readonly List<ServiceWatch> _watches = [];

    public bool TryCreateProvider(ServiceEndpointQuery query, [NotNullWhen(true)] out IServiceEndpointProvider? provider)
    {
        // The constructor cannot take this list, because this factory is in it.
        bool hasOtherProviders = services.GetServices<IServiceEndpointProviderFactory>().Any(factory => factory != this);
        if (ServiceTarget.Of(query, options.Value, hasOtherProviders) is not { } service)
        {
            provider = null;
            return false;
        }

        options.Value.Check();
        provider = new ConsulEndpointProvider(query, options.Value, () => Acquire(service), ReleaseAsync);
        return true;
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(StopAll()).ConfigureAwait(false);

    public void Dispose() => StopAll();

    /// <exception cref="HttpRequestException">The service has no watch, and as many as are allowed are in use.</exception>
    private ServiceWatch Acquire(ServiceTarget service)
    {
        ServiceWatch? watch;
        ServiceWatch? evicted = null;
        lock (_lock)
        {
            watch = _watches.Find(known => known.Service == service);
            if (watch is null && _watches.Count >= options.Value.MaxWatchedServices)
            {
                evicted = _watches.Find(static known => known.Users == 0) ?? throw TooManyServices(service);
                _watches.Remove(evicted);
            }

            watch ??= new ServiceWatch(service, options.Value, agent, logger);
            _watches.Remove(watch);
            _watches.Add(watch);
            watch.Users++;
        }

        // This cancels its request. The lookup need not wait for the end of its loop.
        _ = evicted?.StopAsync();
        return watch;
    }

    private static HttpRequestException TooManyServices(ServiceTarget service) => new(
        HttpRequestError.NameResolutionError,
        $"Cannot look up the service {service} in Consul: the application already uses as many services as "
        + $"{nameof(ConsulDiscoveryOptions)}.{nameof(ConsulDiscoveryOptions.MaxWatchedServices)} allows.");

    private async Task ReleaseAsync(ServiceWatch watch)
    {
        ServiceWatch? evicted = null;
        lock (_lock)
        {
            watch.Users--;
            if (_watches.Count(static known => known.Users == 0) > IdleWatchesMax)
            {
                evicted = _watches.First(static known => known.Users == 0);
                _watches.Remove(evicted);
            }
        }

        if (evicted is not null)
        {
            await evicted.StopAsync().ConfigureAwait(false);
        }
    }

    private Task[] StopAll()
    {
        ServiceWatch[] watches;
        lock (_lock)
        {
            watches = [.. _watches];
            _watches.Clear();
        }

        return [.. watches.Select(static watch => watch.StopAsync())];
    }
}
