using System.Net;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Tests.Support;
using K8sConsul.Operator.Tests.GatewayApi;
using K8sConsul.Registrator.Commands;
using K8sConsul.Registrator.Tests.Pods;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Registrator.Tests.Commands;

/// <summary>Makes each loop of a command fail. One server stands for Kubernetes, Docker and Consul.</summary>
public sealed class LoopTests : IDisposable
{
    private readonly string _kubeconfig = Path.GetTempFileName();
    private readonly int _port = Ports.Take();
    private readonly HttpClient _http = new();

    public void Dispose()
    {
        _http.Dispose();
        File.Delete(_kubeconfig);
    }

    [Fact]
    public async Task Each_loop_for_pods_fails_the_probes_until_it_is_restarted()
    {
        await using ObjectServer server = await ObjectServer.StartAsync();
        await File.WriteAllTextAsync(
            _kubeconfig,
            $$"""
            current-context: c
            contexts: [{name: c, context: {cluster: c} }]
            clusters: [{name: c, cluster: {server: "{{server.Address}}"} }]
            """,
            TestContext.Current.CancellationToken);

        await FailEachAsync(
            server,
            ["pods", "-node=n1", "-cluster-id=test", "-kubeconfig=" + _kubeconfig, $"-listen=127.0.0.1:{_port}"],
            [
                "watch of Pod", "watch of Namespace", "watch of Node", "changes of namespaces and Services", "warnings of pods",
                "readiness gates", "registration", "reports to Consul",
            ],
            async (surroundings, time) =>
            {
                await TestLoops.FailEachAsync(
                    surroundings.StandInLoops, time, ["stand-in"], async _ => Assert.Equal(HttpStatusCode.OK, await LivenessAsync()));

                server.Objects["/v1/agent/services"] = "{}";
                server.Objects["/v1/agent/checks"] = "{}";
                server.Objects["/api/v1/pods/web"] = KubeJson.Serialize(TestPod.Create("web", "80").Annotated("SERVICE_NAME=web"));
                await time.SkipPausesAsync(
                    TimeSpan.FromSeconds(15), () => server.Requests.Contains("PUT /v1/agent/service/register"), "the restarted loops work");
            });
    }

    [Fact]
    public async Task Each_loop_for_containers_fails_the_probes_until_it_is_restarted()
    {
        await using ObjectServer server = await ObjectServer.StartAsync();
        server.Objects["/v1/status/leader"] = "\"127.0.0.1:8300\"";

        await FailEachAsync(
            server, [$"-listen=127.0.0.1:{_port}", "consul://"], ["watch of containers", "registration", "reports to Consul"]);
    }

    /// <param name="afterwards">Runs when all loops have been restarted.</param>
    private async Task FailEachAsync(
        ObjectServer server, string[] arguments, string[] expected, Func<Surroundings, ManualTime, Task>? afterwards = null)
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["CONSUL_HTTP_ADDR"] = server.Address,
            ["DOCKER_HOST"] = server.Address,
            ["K8SCONSUL_REGISTRATOR_WAIT"] = "1s",
        };
        var time = new ManualTime();
        var surroundings =
            new Surroundings(variables.GetValueOrDefault, TextWriter.Null, TextWriter.Null, NullLoggerFactory.Instance, time);
        using var stop = new CancellationTokenSource();
        Task<int> running = RegistratorProgram.RunAsync(arguments, surroundings, stop.Token);

        await TestLoops.FailEachAsync(surroundings.Loops, time, expected, async name =>
        {
            (HttpStatusCode, string) down =
                (HttpStatusCode.ServiceUnavailable, $"the background task \"{name}\" has failed: InvalidOperationException\n");
            Assert.Equal(down, await ProbeAsync("livez"));
            Assert.Equal(down, await ProbeAsync("readyz"));
        });

        Assert.Equal(HttpStatusCode.OK, await LivenessAsync());
        await (afterwards?.Invoke(surroundings, time) ?? Task.CompletedTask);
        await stop.CancelAsync();

        // Even a shutdown delay of zero is a timer.
        await time.AdvanceThroughTimersAsync(TimeSpan.Zero, running);
        Assert.Equal(0, await running);
    }

    private async Task<HttpStatusCode> LivenessAsync() => (await ProbeAsync("livez")).Status;

    private async Task<(HttpStatusCode Status, string Text)> ProbeAsync(string path)
    {
        CancellationToken cancellationToken = TestContext.Current.CancellationToken;
        using HttpResponseMessage response = await _http.GetAsync($"http://127.0.0.1:{_port}/{path}", cancellationToken);
        return (response.StatusCode, await response.Content.ReadAsStringAsync(cancellationToken));
    }
}
