using System.Diagnostics;

namespace K8sConsul.EndToEnd.Tests.MeshProxy;

/// <summary>The sidecar processes of a test. The application behind each one is the HTTP API of its agent.</summary>
internal sealed class Sidecars : IAsyncDisposable
{
    private readonly List<BackgroundProcess> _proxies = [];

    /// <summary>Opens a new connection for each request.</summary>
    public HttpClient Http { get; } = new() { DefaultRequestHeaders = { ConnectionClose = true } };

    /// <summary>If not null, each proxy serves metrics, and adds their address here.</summary>
    public List<string>? MetricsAddresses { get; init; }

    /// <summary>Registers a service with a sidecar, and starts the proxy: this release's, unless a program is given.</summary>
    public async Task<BackgroundProcess> StartAsync(
        AgentProcess agent, string service, string upstreams = "", string collector = "", string? program = null, string token = "")
    {
        await agent.PutAsync("agent/service/register", $$"""
            {"Name": "{{service}}", "Port": {{agent.HttpPort}}, "Connect": {"SidecarService": {
              "Address": "127.0.0.1", "Port": {{Ports.Take()}},
              "Check": {"TTL": "1h", "Status": "passing"}, "Proxy": {"Upstreams": [{{upstreams}}]} } } }
            """);

        // A restarted agent restores the last update of a check, and not the status in its registration.
        await agent.PutAsync($"agent/check/pass/service:{service}-sidecar-proxy", "");
        string[] arguments = ["connect", "proxy", "-sidecar-for=" + service, "-http-addr=" + agent.Http.BaseAddress!.Authority];
        if (MetricsAddresses is not null)
        {
            MetricsAddresses.Add($"127.0.0.1:{Ports.Take()}");
            arguments = [.. arguments, "-metrics-addr=" + MetricsAddresses[^1]];
        }

        _proxies.Add(new BackgroundProcess(new ProcessStartInfo(program ?? AgentProcess.Program, arguments)
        {
            Environment =
            {
                ["CONSUL_HTTP_TOKEN"] = token,
                ["OTEL_EXPORTER_OTLP_ENDPOINT"] = collector,
                ["OTEL_BSP_SCHEDULE_DELAY"] = "100",
            },
        }));
        return _proxies[^1];
    }

    /// <summary>Waits until a request to an upstream's port gets this response. A timeout shows the logs of proxies and agents.</summary>
    public Task ExpectAsync(int port, string path, int status, string text, IEnumerable<AgentProcess> agents) => Eventually.TrueAsync(
        $"{path} at port {port} returns {status} {text}",
        async () =>
        {
            using HttpResponseMessage response = await Http.GetAsync($"http://127.0.0.1:{port}{path}");
            return (int)response.StatusCode == status && (await response.Content.ReadAsStringAsync()).Contains(text);
        },
        () => string.Join('\n', _proxies.Select(proxy => proxy.Log).Concat(agents.Select(agent => agent.Log))));

    public async ValueTask DisposeAsync()
    {
        foreach (BackgroundProcess proxy in _proxies)
        {
            await proxy.DisposeAsync();
        }

        Http.Dispose();
    }
}
