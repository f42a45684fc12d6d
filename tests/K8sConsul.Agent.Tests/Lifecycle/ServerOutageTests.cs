using System.Net;
using System.Text.Json;
using K8sConsul.Agent.Tests.Dns;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Dns;

namespace K8sConsul.Agent.Tests.Lifecycle;

/// <summary>Whole agents in this process, whose only server stops.</summary>
[Collection(nameof(IdleClock))]
public sealed class ServerOutageTests(IdleClock clock)
{
    [Fact]
    public async Task An_agent_with_a_reserve_stays_ready_and_resolves_a_new_name_and_one_without_it_does_neither()
    {
        int[] ports = Ports.Take(4);
        await using OurAgent server = await OurAgent.StartAsync(["""service { name = "web" port = 80 }"""], ports: ports, clock: clock);
        await server.UntilAsync("the service is in the catalog", async () => await AskAsync(server, "web") == RCode.NoError);
        await using OurAgent pod = await StartClientAsync("pod", ports[3], reserve: "true");
        await using OurAgent machine = await StartClientAsync("machine", ports[3], reserve: null);

        // The server sends in the order of the subscriptions, so the reserve is complete once a later view is.
        await pod.UntilAsync("the agent has subscribed", async () =>
        {
            using JsonDocument metrics = JsonDocument.Parse(await pod.Http.GetStringAsync("/v1/agent/metrics"));
            return metrics.RootElement.GetProperty("Gauges").EnumerateArray().Any(static gauge =>
                gauge.GetProperty("Name").ValueEquals("consul.client.views") && gauge.GetProperty("Value").GetDouble() > 0);
        });
        await pod.UntilAsync("a view has content", async () =>
        {
            using HttpResponseMessage response = await pod.Http.GetAsync("/v1/health/service/consul?cached");
            return response.Headers.Contains("X-Consul-Query-Backend")
                && response.Headers.GetValues("X-Consul-Query-Backend").Single() == "streaming";
        });
        await server.StopAsync();

        await pod.UntilAsync("the other agent confirms the outage", async () => await ProbeAsync(pod) == HttpStatusCode.OK);
        Assert.Equal(RCode.NoError, await AskAsync(pod, "web"));
        Assert.Equal(RCode.ServerFailure, await AskAsync(pod, "nobody"));
        Assert.Equal(HttpStatusCode.InternalServerError, await ProbeAsync(machine));
        Assert.Equal(RCode.ServerFailure, await AskAsync(machine, "web"));

        await machine.StopAsync();
        await pod.UntilAsync("nobody confirms the outage", async () => await ProbeAsync(pod) == HttpStatusCode.InternalServerError);
    }

    private async Task<OurAgent> StartClientAsync(string name, int joinPort, string? reserve)
    {
        string settings = FormattableString.Invariant($$"""
            server = false node_name = "{{name}}" retry_join = ["127.0.0.1:{{joinPort}}"]
            performance { rpc_hold_timeout = "100ms" } telemetry { disable_hostname = true }
            """);
        OurAgent agent = await OurAgent.StartAsync(
            [settings], environment: key => key == "K8SCONSUL_DNS_RESERVE" ? reserve : null, clock: clock);
        await agent.UntilAsync("the agent is ready", async () => await ProbeAsync(agent) == HttpStatusCode.OK);
        return agent;
    }

    private static async Task<HttpStatusCode> ProbeAsync(OurAgent agent)
    {
        using HttpResponseMessage response = await agent.Http.GetAsync("/v1/status/leader?ready");
        return response.StatusCode;
    }

    private static async Task<RCode> AskAsync(OurAgent agent, string service)
    {
        byte[]? reply = await DnsClient.AskUdpAsync(agent.DnsEndPoint, DnsClient.Query(service + ".service.consul", RRType.A));
        Assert.True(DnsHeader.TryRead(reply, out DnsHeader header));
        return header.RCode;
    }
}
