using System.Globalization;
using System.Net;

namespace K8sConsul.Testing;

/// <summary>
/// A real Consul in dev mode on free ports of the loopback, for tests that compare answers. Without the
/// program the calling test is skipped, except under CI=true where that fails.
/// </summary>
public sealed class RealConsulAgent : IAsyncDisposable
{
    private readonly BackgroundProcess _process;
    private readonly DirectoryInfo _folder;

    private RealConsulAgent(BackgroundProcess process, DirectoryInfo folder, int httpPort, int dnsPort, int serverPort)
    {
        _process = process;
        _folder = folder;
        ServerPort = serverPort;
        DnsEndPoint = new IPEndPoint(IPAddress.Loopback, dnsPort);
        Http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{httpPort.ToString(CultureInfo.InvariantCulture)}") };
    }

    public HttpClient Http { get; }

    public int ServerPort { get; }

    public IPEndPoint DnsEndPoint { get; }

    /// <summary>Starts the agent and waits until it leads its one-server cluster.</summary>
    /// <param name="settings">More configuration, as the members of a JSON object ("" for none).</param>
    public static async Task<RealConsulAgent> StartAsync(string settings = "")
    {
        string program = RealConsulProgram.Locate();
        DirectoryInfo folder = Directory.CreateTempSubdirectory("k8sconsul-real-");
        int[] ports = Ports.Take(4);
        string config = Path.Combine(folder.FullName, "agent.json");
        await File.WriteAllTextAsync(
            config,
            string.Create(
                CultureInfo.InvariantCulture,
                $$"""
                {"node_name":"n1","node_id":"eeeeeeee-eeee-4eee-8eee-eeeeeeeeeeee","ports":{"http":{{ports[0]}},"dns":{{ports[1]}},"server":{{ports[2]}},"serf_lan":{{ports[3]}},"serf_wan":-1,"grpc":-1}{{(settings.Length > 0 ? "," : "")}}{{settings}}}
                """));
        var process = new BackgroundProcess(program, ["agent", "-dev", "-hcl=disable_update_check = true", "-config-file", config]);
        var agent = new RealConsulAgent(process, folder, ports[0], ports[1], ports[2]);

        // The leader registers its own node, and the agent adds the node's meta a little later.
        await process.WaitUntilAsync(
            "the real Consul is in its catalog",
            async () => (await agent.Http.GetStringAsync("/v1/catalog/service/consul")).Contains("consul-network-segment"));
        return agent;
    }

    public async Task PutAsync(string path, string json)
    {
        using var content = new StringContent(json);
        using HttpResponseMessage answer = await Http.PutAsync(new Uri(path, UriKind.Relative), content);
        if (!answer.IsSuccessStatusCode)
        {
            throw new InvalidOperationException($"PUT {path}: {await answer.Content.ReadAsStringAsync()}");
        }
    }

    public async Task PostAsync(string path, string json)
    {
        using var content = new StringContent(json);
        using HttpResponseMessage answer = await Http.PostAsync(new Uri(path, UriKind.Relative), content);
        if (!answer.IsSuccessStatusCode)
        {
            throw new InvalidOperationException($"POST {path}: {await answer.Content.ReadAsStringAsync()}");
        }
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await _process.DisposeAsync();
        _folder.Delete(recursive: true);
    }
}
