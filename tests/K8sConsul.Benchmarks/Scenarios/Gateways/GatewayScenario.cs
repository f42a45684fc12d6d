using System.Text;
using K8sConsul.Benchmarks.Contestants;
using K8sConsul.Benchmarks.Load;

namespace K8sConsul.Benchmarks.Scenarios.Gateways;

/// <summary>
/// HTTPS requests through one gateway to nginx in plain text. Consul's API gateway is Envoy, so Traefik or haproxy takes its place.
/// </summary>
/// <param name="peer"><c>traefik</c> or <c>haproxy</c>.</param>
/// <param name="routes">Each has a path prefix of its own. The requests match the one in the middle.</param>
internal sealed class GatewayScenario(BenchmarkOptions options, string peer, int routes) : Scenario
{
    private const int Connections = 32;

    private readonly Row _cpu = new($"gateway-{peer}-{routes}-routes-cpu", "CPU µs", MoreIsBetter: false);
    private readonly Row _memory = Row.Memory($"gateway-{peer}-{routes}-routes-memory");

    public override string Name => $"API gateway beside {peer}, {routes} routes";

    public override IReadOnlyList<Row> Rows => [_cpu, _memory];

    public override bool IsOnDemand => true;

    public override void Measure(Contestant contestant, string directory, Sink sink)
    {
        (string certificate, string key) = Fixtures.MakeCertificate(directory);
        string[] prefixes = [.. Enumerable.Range(0, routes).Select(static number => $"/route-{number:D4}")];
        var setup = new GatewaySetup(directory, Ports.Take(), Ports.Take(), prefixes, certificate, key);
        using ChildProcess application = Fixtures.StartApplication(directory, setup.ApplicationPort);
        using var kubernetes = new ConfigMapServer(setup);
        using ChildProcess gateway = (contestant.IsPeer, peer) switch
        {
            (false, _) => setup.StartOurs(contestant.Program, kubernetes.KubeConfig),
            (_, "traefik") => setup.StartTraefik(),
            _ => setup.StartHaproxy(),
        };

        string path = prefixes[routes / 2] + "/items/1";
        AwaitRoute(setup.Port, path);
        byte[] request = Encoding.ASCII.GetBytes($"GET {path} HTTP/1.1\r\nHost: localhost\r\n\r\n");
        using var load = new StreamLoop(setup.Port, isTls: true, Connections, request);
        Thread.Sleep(options.WarmUpTime);
        (double cpuMs, long answers) = (gateway.Usage.CpuMs, load.Answers);
        Thread.Sleep(options.LoadTime * 2);
        sink.Add(_cpu, (gateway.Usage.CpuMs - cpuMs) * 1000 / (load.Answers - answers));
        sink.Add(_memory, gateway.Usage.ResidentMegabytes);
    }

    public static void AwaitRoute(int port, string path)
    {
        // The certificate was made a moment ago, for this gateway alone.
        using var handler = new SocketsHttpHandler { UseProxy = false };
        handler.SslOptions.RemoteCertificateValidationCallback = static (_, _, _, _) => true;
        using var client = new HttpClient(handler);
        if (!SpinWait.SpinUntil(IsServed, TimeSpan.FromMinutes(3)))
        {
            throw new BenchmarkException($"the gateway does not serve {path}");
        }

        bool IsServed()
        {
            try
            {
                using var request = new HttpRequestMessage(HttpMethod.Get, $"https://localhost:{port}{path}");
                using HttpResponseMessage response = client.Send(request, CancellationToken.None);
                return response.Content.Headers.ContentLength == Fixtures.ResponseBytes;
            }
            catch (HttpRequestException)
            {
                return false;
            }
        }
    }
}
