using System.Collections.Concurrent;
using K8sConsul.Extensions;
using K8sConsul.Extensions.Agent;
using K8sConsul.Extensions.Discovery;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;
using Microsoft.Extensions.ServiceDiscovery;

namespace K8sConsul.Clients.Tests;

/// <summary>Service discovery against an agent that records which blocking queries it holds.</summary>
public sealed class WatchLimitTests
{
    private readonly ConcurrentDictionary<string, bool> _held = new();

    [Fact]
    public async Task A_service_beyond_the_limit_is_refused_until_another_is_no_longer_used()
    {
        await using WebApplication agent = TestApplication.Builder().Build();
        agent.MapGet("/v1/health/service/{service}", AnswerAsync);
        await agent.StartAsync();
        using var connection = new AgentConnection(new ConsulOptions { Address = agent.Urls.Single() }, TimeProvider.System);
        await using var factory = new ConsulEndpointProviderFactory(
            connection,
            Options.Create(new ConsulDiscoveryOptions { MaxWatchedServices = 2 }),
            agent.Services,
            NullLogger<ConsulEndpointProvider>.Instance);

        await LookUpAsync(Provider(factory, "http://a"));
        IServiceEndpointProvider b = Provider(factory, "http://b");
        await LookUpAsync(b);
        await LookUpAsync(Provider(factory, "https://_grpc.a"));
        IServiceEndpointProvider c = Provider(factory, "http://c");
        Assert.Contains("MaxWatchedServices", (await Assert.ThrowsAsync<HttpRequestException>(() => LookUpAsync(c))).Message);
        await UntilHeldAsync("ab");

        await b.DisposeAsync();
        await LookUpAsync(c);
        await UntilHeldAsync("ac");
    }

    private static IServiceEndpointProvider Provider(ConsulEndpointProviderFactory factory, string url)
    {
        Assert.True(ServiceEndpointQuery.TryParse(url, out ServiceEndpointQuery? query));
        Assert.True(factory.TryCreateProvider(query, out IServiceEndpointProvider? provider));
        return provider;
    }

    private static Task LookUpAsync(IServiceEndpointProvider provider) => provider.PopulateAsync(new EndpointBuilder(), default).AsTask();

    private Task UntilHeldAsync(string services) =>
        Eventually.TrueAsync(() => string.Concat(_held.Keys.Order()) == services, $"the agent holds the queries for {services}");

    private async Task<string> AnswerAsync(string service, HttpContext context)
    {
        if (context.Request.Query.ContainsKey("index"))
        {
            _held[service] = true;
            await Task.Delay(Timeout.Infinite, context.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _held.TryRemove(service, out _);
        }

        return "[]";
    }

    private sealed class EndpointBuilder : IServiceEndpointBuilder
    {
        public IList<ServiceEndpoint> Endpoints { get; } = [];

        public IFeatureCollection Features { get; } = new FeatureCollection();

        public void AddChangeToken(IChangeToken changeToken) => Assert.False(changeToken.HasChanged);
    }
}
