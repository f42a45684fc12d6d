using System.Text;
using K8sConsul.Cli.Tests.AgentCommands;

namespace K8sConsul.Cli.Tests;

/// <summary>A development agent and a folder for all tests of a class. By default, the agent runs in this process.</summary>
public abstract class DevAgentFixture : IAsyncLifetime
{
    private readonly int[] _ports = Ports.Take(5);
    private IBackgroundProgram? _agent;

    protected DevAgentFixture() => Http = new HttpClient { BaseAddress = new Uri("http://" + Address), Timeout = Eventually.Timeout };

    public int HttpPort => _ports[0];

    public string Address => $"127.0.0.1:{HttpPort}";

    public HttpClient Http { get; }

    public string Log => _agent!.Log;

    protected string Folder { get; } = Directory.CreateTempSubdirectory("k8sconsul-").FullName;

    public string PathOf(string name) => Path.Combine(Folder, name);

    public abstract ValueTask InitializeAsync();

    public async ValueTask DisposeAsync()
    {
        if (_agent is not null)
        {
            await _agent.DisposeAsync();
        }

        Http.Dispose();
        Directory.Delete(Folder, recursive: true);
        GC.SuppressFinalize(this);
    }

    /// <summary>Starts the agent, and waits until it leads.</summary>
    protected Task StartAsync(params string[] flags)
    {
        _agent = Launch(
        [
            "-dev", "-node=n1", "-bind=127.0.0.1", "-data-dir=" + PathOf("n1"), "-grpc-port=-1", $"-http-port={HttpPort}",
            $"-dns-port={_ports[1]}", $"-server-port={_ports[2]}", $"-serf-lan-port={_ports[3]}", $"-serf-wan-port={_ports[4]}", .. flags,
        ]);
        return _agent.WaitUntilAsync("a leader is known", async () => (await Http.GetStringAsync("/v1/status/leader")).Length > 2);
    }

    protected virtual IBackgroundProgram Launch(string[] flags) => new InProcessAgent(flags);

    /// <param name="path">Below <c>/v1/</c>.</param>
    protected async Task PutAsync(string path, string body)
    {
        using var content = new ByteArrayContent(Encoding.UTF8.GetBytes(body));
        using HttpResponseMessage response = await Http.PutAsync("/v1/" + path, content);
        Assert.True(response.IsSuccessStatusCode, $"PUT {path}: {await response.Content.ReadAsStringAsync()}");
    }
}
