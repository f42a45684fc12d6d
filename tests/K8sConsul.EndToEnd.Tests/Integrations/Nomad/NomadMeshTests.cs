using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Integrations.Nomad;

/// <summary>The real Nomad runs mesh jobs on our image, with ACLs and workload identity.</summary>
[FullTier(Part.Integrations)]
public sealed class NomadMeshTests
{
    /// <summary>The files into which the job's callers write the status of each request.</summary>
    private static readonly string[] _paths = ["sidecar", "terminating", "ingress", "transparent"];

    private static readonly string[] _intentions = ["web api", "web billing", "edge api", "clear api"];

    private static readonly string _job = Checkout.File("tests/K8sConsul.EndToEnd.Tests/Integrations/Nomad/shop.nomad.hcl");

    [Fact]
    public async Task The_commands_print_what_the_guide_shows()
    {
        await using NomadHost host = await NomadHost.StartAsync(usesTls: false);
        foreach (ConsoleStep step in ConsoleStep.Parse(string.Concat(Readme.BlocksOf(NomadHost.Guide, "console"))))
        {
            await step.ExpectAsync(host.Shell, host.Logs);
        }

        await StopAsync(host, "hello");
    }

    [Theory]
    [InlineData(false, "bridge")]
    [InlineData(true, "host")]
    public async Task No_request_fails_until_an_intention_denies_it(bool usesTls, string gatewayNetwork)
    {
        await using NomadHost host = await NomadHost.StartAsync(usesTls);
        string deploy = $"nomad job run -var edge_network={gatewayNetwork} -var ca_file=$PWD/consul-agent-ca.pem";
        await PrepareAsync(host);
        await host.RunAsync($"{deploy} {_job}");
        await host.WaitUntilAsync("all paths work", () => Task.FromResult(_paths.All(path => Calls(host, path) is [.., "200", "200"])));
        await ExpectLabelsAndNoWarningAsync(host);

        await WithoutFailureAsync(host, "a rolling update", () => host.RunAsync($"{deploy} -var release=2 {_job}"));
        await WithoutFailureAsync(host, "a restart of Nomad", host.RestartNomadAsync);
        await WithoutFailureAsync(host, "a root rotation", () => RotateRootAsync(host));

        foreach (string pair in _intentions)
        {
            await host.RunAsync($"consul intention create -replace -deny {pair}");
        }

        // A transparent proxy has no route to a service that it may not call.
        await host.WaitUntilAsync("all paths are denied", () => Task.FromResult(_paths.All(path =>
            Calls(host, path).TakeLast(3).All(status => status == "403" || (path == "transparent" && status != "200")))));
        await ExpectExitWithoutTokenAsync(host);
        await StopAsync(host, "shop");
    }

    private static string[] Calls(NomadHost host, string path) => host.ReadAllocations("data/" + path);

    private static string[] ProxyLogs(NomadHost host) => host.ReadAllocations("logs/connect-*.std???.0");

    private static async Task PrepareAsync(NomadHost host)
    {
        // The server's HTTPS port stands for a service outside of the mesh that needs TLS.
        await host.RunAsync("""
            set -e
            echo '{"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}}' | consul config write -
            consul services register -name billing -address 10.99.1.1 -port 8501
            """);
        await host.RunAsync(ConsoleStep.Parse(Readme.BlocksOf(NomadHost.Guide, "console").First()).Single().Command);
        foreach (string pair in _intentions)
        {
            await host.RunAsync($"consul intention create {pair}");
        }
    }

    private static async Task ExpectLabelsAndNoWarningAsync(NomadHost host)
    {
        // `nomad alloc exec` can lose a command's output (hashicorp/nomad#27146), so the response goes to a file.
        const string Scrape = "curl -fsS -o /alloc/data/metrics 127.0.0.1:9102/metrics";
        await host.RunAsync($"nomad alloc exec -i=false -job -group web -task web shop {Scrape}");
        Assert.Contains(host.ReadAllocations("data/metrics"), static line => line.Contains("nomad_job=\"shop\"", StringComparison.Ordinal));
        Assert.DoesNotContain(ProxyLogs(host), static line => line.Contains("no effect", StringComparison.Ordinal));
    }

    private static async Task WithoutFailureAsync(NomadHost host, string change, Func<Task> make)
    {
        Dictionary<string, int> before = Count();
        await make();
        Dictionary<string, int> after = Count();
        await host.WaitUntilAsync("the calls go on", () => Task.FromResult(Count().All(path => path.Value >= after[path.Key] + 20)));
        foreach (string path in _paths)
        {
            string[] statuses = Calls(host, path)[before[path]..];
            TestContext.Current.TestOutputHelper?.WriteLine($"{change}, {path}: {statuses.Length} requests");
            Assert.True(statuses.All(static status => status == "200"), $"{change}, {path}: {string.Join(' ', statuses)}\n{host.Logs()}");
        }

        Dictionary<string, int> Count() =>
            _paths.ToDictionary(static path => path, path => Calls(host, path).Length, StringComparer.Ordinal);
    }

    /// <summary>Ends when every running proxy has the new root, and a leaf that it did not have before.</summary>
    private static async Task RotateRootAsync(NomadHost host)
    {
        const int LeafCount = 7;
        HashSet<string> former = [.. Serials()];
        await host.RunAsync("""
            echo '{"Provider": "consul", "Config": {"PrivateKeyType": "ec", "PrivateKeyBits": 384}}' >ca.json
            consul connect ca set-config -config-file ca.json
            """);
        await host.WaitUntilAsync(
            "all leaves are renewed", () => Task.FromResult(Serials().Count(serial => !former.Contains(serial)) >= LeafCount));

        IEnumerable<string> Serials() => ProxyLogs(host).SelectMany(static line => line.Split(' '))
            .Where(static word => word.StartsWith("serial=", StringComparison.Ordinal));
    }

    /// <summary>Nomad checks only the port, so a proxy that can no longer follow the intentions must not keep it open.</summary>
    private static async Task ExpectExitWithoutTokenAsync(NomadHost host)
    {
        JsonNode token = (await LoginsAsync(host)).First(static login => (string?)login["ServiceIdentities"]?[0]?["ServiceName"] == "web");
        await host.RunAsync($"consul acl token delete -id {token["AccessorID"]}");
        await host.WaitUntilAsync("the proxy exits", () => Task.FromResult(
            ProxyLogs(host).Any(static line => line.Contains("The proxy has stopped: no valid token", StringComparison.Ordinal))));
    }

    private static async Task StopAsync(NomadHost host, string job)
    {
        await host.RunAsync($"nomad job stop -detach -no-shutdown-delay {job}");
        await host.WaitUntilAsync("no token and no sidecar is left", async () =>
            !(await LoginsAsync(host)).Any()
            && !(await host.RunAsync("consul catalog services")).Contains("proxy", StringComparison.Ordinal));
    }

    private static async Task<IEnumerable<JsonNode>> LoginsAsync(NomadHost host) =>
        (await host.ListAsync("consul acl token list -format json")).OfType<JsonNode>()
            .Where(static token => token["AuthMethod"] is not null);
}
