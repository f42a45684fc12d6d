using System.Diagnostics;
using System.Text.Json.Nodes;
using K8sConsul.EndToEnd.Tests.Image;

namespace K8sConsul.EndToEnd.Tests.Integrations.Nomad;

/// <summary>A server, a client agent and Nomad with Docker, configured as the guide says, in a namespace without a route.</summary>
internal sealed class NomadHost : IAsyncDisposable
{
    public const string Guide = "docs/guides/nomad.md";

    private const string ManagementToken = "11111111-2222-3333-4444-555555555555";

    /// <summary>Nomad starts a sidecar only after its application's checks, and replaces one allocation after the other.</summary>
    private static readonly TimeSpan _timeout = TimeSpan.FromMinutes(4);

    private readonly string _script = Checkout.File("tests/testbed/nomad-host");
    private readonly string _folder = Directory.CreateTempSubdirectory("host-").FullName;
    private readonly Dictionary<string, string> _variables = new(StringComparer.Ordinal) { ["CONSUL_HTTP_TOKEN"] = ManagementToken };
    private readonly List<BackgroundProcess> _processes = [];
    private readonly bool _usesTls;

    private NomadHost(bool usesTls)
    {
        _usesTls = usesTls;
        Shell = new Shell(Program("consul"), _variables);
        Shell.Provide("nomad", Program("nomad"));
    }

    /// <summary>Its <c>consul</c> and <c>nomad</c> are those of the host. It has the guide's files.</summary>
    public Shell Shell { get; }

    /// <param name="usesTls">Whether Nomad talks HTTPS to the agent, with a client certificate.</param>
    public static async Task<NomadHost> StartAsync(bool usesTls)
    {
        string image = Containers.ImageUnderTest();
        Testbed.Program("nomad");
        if (!Environment.IsPrivilegedProcess)
        {
            Testbed.Absent("Nomad's bridge networks need root");
        }

        var host = new NomadHost(usesTls);
        try
        {
            ShellResult setup = await host.RunOutsideAsync($"{host._script} up {host._folder} {image} {AgentProcess.Program}");
            Assert.True(setup.ExitCode == 0, setup.Output + setup.Error);
            await host.StartConsulAsync();
            await host.ConfigureNomadAsync();
            await host.StartNomadAsync();
            await host.RunAsync("nomad setup consul -y");
            return host;
        }
        catch
        {
            await host.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs a command, which must succeed.</summary>
    public async Task<string> RunAsync(string command)
    {
        ShellResult result = await Shell.RunAsync(command);
        Assert.True(result.ExitCode == 0, $"{command}\n{result.Output}{result.Error}\n{Logs()}");
        return result.Output.Trim();
    }

    public async Task<JsonArray> ListAsync(string command) => JsonNode.Parse(await RunAsync(command))!.AsArray();

    /// <summary>Pauses between its attempts, because most conditions start a program.</summary>
    public Task WaitUntilAsync(string what, Func<Task<bool>> condition) => Eventually.TrueAsync(
        what,
        async () =>
        {
            await Task.Delay(TimeSpan.FromSeconds(0.5));
            return await condition();
        },
        Logs,
        _timeout);

    /// <summary>The lines of all allocations' files that match a pattern, such as <c>data/calls</c> or <c>logs/web.stdout.*</c>.</summary>
    public string[] ReadAllocations(string pattern) =>
    [
        .. from allocation in Directory.GetDirectories(Path.Combine(_folder, "nomad/alloc"))
           let folder = Path.Combine(allocation, "alloc", Path.GetDirectoryName(pattern)!)
           where Directory.Exists(folder)
           from file in Directory.GetFiles(folder, Path.GetFileName(pattern))
           from line in File.ReadAllLines(file)
           select line,
    ];

    public async Task RestartNomadAsync()
    {
        await _processes[^1].SignalAsync("TERM");
        await _processes[^1].WaitForExitAsync();
        await StartNomadAsync();
    }

    public string Logs()
    {
        IEnumerable<string> proxies = Directory.Exists(Path.Combine(_folder, "nomad/alloc")) ? ReadAllocations("logs/*.std???.0") : [];
        return string.Join('\n', _processes.SelectMany(static process => process.Log.Split('\n').TakeLast(30)).Concat(proxies));
    }

    public async ValueTask DisposeAsync()
    {
        foreach (BackgroundProcess process in _processes)
        {
            await process.DisposeAsync();
        }

        // An assertion here would hide the test's own failure.
        ShellResult cleanup = await RunOutsideAsync($"{_script} down {_folder} && rm -rf {_folder}");
        if (cleanup.ExitCode != 0)
        {
            TestContext.Current.AddWarning($"{_folder} was not removed: {cleanup.Error}");
        }

        Shell.Dispose();
    }

    private string Program(string name) => Path.Combine(_folder, "bin", name);

    private string PathOf(string file) => Path.Combine(Shell.Directory, file);

    private async Task<ShellResult> RunOutsideAsync(string command)
    {
        using var outside = new Shell(AgentProcess.Program, new(StringComparer.Ordinal) { ["TMPDIR"] = _folder });
        return await outside.RunAsync(command);
    }

    private void Start(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(Program(program), arguments) { WorkingDirectory = Shell.Directory };
        start.Environment.Clear();
        start.Environment["PATH"] = Path.Combine(_folder, "bin") + Path.PathSeparator + Testbed.SearchPath;
        _processes.Add(new BackgroundProcess(start));
    }

    private async Task StartConsulAsync()
    {
        foreach (string block in Readme.BlocksOf(Guide, "hcl"))
        {
            string text = block.Replace("/etc/nomad.d", Shell.Directory, StringComparison.Ordinal);
            await File.WriteAllTextAsync(PathOf(text.Split('\n')[0][2..]), text);
        }

        await RunAsync("set -e; consul tls ca create; for kind in server client cli; do consul tls cert create -$kind; done");
        await File.WriteAllTextAsync(PathOf("common.hcl"), $$"""
            acl {
              enabled = true
              default_policy = "deny"
              tokens { initial_management = "{{ManagementToken}}", agent = "{{ManagementToken}}", dns = "{{ManagementToken}}" }
            }
            """);
        await File.WriteAllTextAsync(PathOf("https.hcl"), """
            ports { https = 8501 }
            tls {
              https { verify_incoming = true }
              defaults { ca_file = "consul-agent-ca.pem", cert_file = "dc1-client-consul-0.pem", key_file = "dc1-client-consul-0-key.pem" }
            }
            """);
        await File.WriteAllTextAsync(PathOf("server.hcl"), """
            ports { https = 8501 }
            tls { https { cert_file = "dc1-server-consul-0.pem", key_file = "dc1-server-consul-0-key.pem" } }
            """);
        string[] common = ["agent", "-config-file=common.hcl"];
        string[] server = ["-server", "-bootstrap", "-node=server", "-bind=10.99.1.1", "-client=10.99.1.1", "-data-dir=server"];
        Start("consul", [.. common, .. server, "-config-file=server.hcl"]);
        Start(
            "consul",
            [
                .. common, "-node=client", "-bind=10.99.0.1", "-data-dir=client", "-retry-join=10.99.1.1", "-retry-interval=1s",
                "-hcl=addresses { dns = \"10.99.0.1\" }", "-config-file=consul-client.hcl",
                .. _usesTls ? ["-config-file=https.hcl", "-config-file=consul-tls.hcl"] : Array.Empty<string>(),
            ]);
        await WaitUntilAsync("ACLs work", async () => (await Shell.RunAsync("consul acl token read -self")).ExitCode == 0);
    }

    private async Task ConfigureNomadAsync()
    {
        await RunAsync("consul acl policy create -name nomad -rules @nomad-policy.hcl");
        string? token = (string?)JsonNode.Parse(await RunAsync("consul acl token create -policy-name nomad -format json"))!["SecretID"];
        await File.WriteAllTextAsync(PathOf("nomad.hcl"), $$"""
            data_dir = "{{_folder}}/nomad"
            disable_update_check = true
            advertise { http = "10.99.0.1", rpc = "10.99.0.1", serf = "10.99.0.1" }
            server { enabled = true, bootstrap_expect = 1, heartbeat_grace = "5m" }
            plugin "docker" {
              config {
                endpoint = "unix://{{_folder}}/docker.sock"
                infra_image = "pause:1"
                gc { image = false }
                volumes { enabled = true }
              }
            }
            client {
              enabled = true
              network_interface = "node0"
              cpu_total_compute = 20000
              cni_path = "{{_folder}}/cni"
              gc_disk_usage_threshold = 100
              options = { "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean", "driver.allowlist" = "docker" }
            }
            consul { token = "{{token}}" }
            """);
        await File.WriteAllTextAsync(PathOf("nomad-https.hcl"), $$"""
            consul {
              address = "127.0.0.1:8501"
              ssl = true
              ca_file = "{{PathOf("consul-agent-ca.pem")}}"
              cert_file = "{{PathOf("dc1-cli-consul-0.pem")}}"
              key_file = "{{PathOf("dc1-cli-consul-0-key.pem")}}"
            }
            """);
    }

    private async Task StartNomadAsync()
    {
        string[] files = _usesTls ? ["nomad", "nomad-client", "nomad-https", "nomad-tls"] : ["nomad", "nomad-client"];
        Start("nomad", ["agent", .. files.Select(static name => $"-config={name}.hcl")]);
        await WaitUntilAsync("Nomad's node is ready", async () =>
            _processes[^1].Log.Contains("node registration complete", StringComparison.Ordinal)
            && (await Shell.RunAsync("nomad node status")).Output.Contains("ready", StringComparison.Ordinal));
    }
}
