using System.Diagnostics.Metrics;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Operator.Execution;
using K8sConsul.Registrator.Sync;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Operator.Tests;

/// <summary>.NET keeps every instrument that it has published, so a client that is replaced again and again must publish none.</summary>
public sealed class ReplacedClientTests
{
    [Fact]
    public async Task A_reload_of_service_sync_leaves_no_instruments_behind()
    {
        using var client = new ReloadableClient(new ConsulClientOptions { Address = $"127.0.0.1:{Ports.Take()}" }, new ManualTime());

        Assert.Empty(await InstrumentsOfSecondRunAsync(() =>
        {
            client.Reload();
            return client.SendAsync(StatusApi.Leader(), CancellationToken.None);
        }));
    }

    /// <summary>The operator expects port 8500 at a pod's address, so the test has a loopback address of its own.</summary>
    [Fact]
    [CiTier]
    public async Task A_new_token_of_the_operator_leaves_no_instruments_behind()
    {
        using var gateway = new ConsulGateway(NullLogger<ConsulGateway>.Instance, new ManualTime());
        string address = Loopback.TakeAddress();
        int tokens = 0;

        Assert.Empty(await InstrumentsOfSecondRunAsync(() =>
        {
            gateway.Use(address, AgentAccess.Plain with { Token = $"token-{++tokens}" });
            return gateway.SendAsync(address, StatusApi.Leader(), CancellationToken.None);
        }));
    }

    /// <summary>The first run may publish the instruments that a process has once.</summary>
    /// <param name="send">Sends a request to a closed port.</param>
    private static async Task<List<string>> InstrumentsOfSecondRunAsync(Func<Task<string>> send)
    {
        var published = new AsyncLocal<List<string>>();
        using var listener = new MeterListener { InstrumentPublished = (instrument, _) => published.Value?.Add(instrument.Name) };
        listener.Start();
        await AssertRefusedAsync();

        published.Value = [];
        await AssertRefusedAsync();
        return published.Value;

        async Task AssertRefusedAsync()
        {
            ConsulException failure = await Assert.ThrowsAsync<ConsulException>(() => send().InTimeAsync());
            Assert.Contains("connection refused", failure.Message);
        }
    }
}
