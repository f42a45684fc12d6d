using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>This machine joins the servers in the pods, with the commands of the manual.</summary>
public sealed partial class KubernetesTests
{
    private const string MachinesPage = "docs/operate/kubernetes-machines.md";
    private const string PublishedCa = @"kubectl get secret consul-ca-cert -o jsonpath='{.data.tls\.crt}' | base64 -d";

    [Fact]
    [FullTier(Part.Platform)]
    [SharesInstallation]
    public async Task A_machine_joins_and_stays_a_member_while_the_pods_and_the_CA_change_also_if_it_is_off()
    {
        const string Host = KubernetesCluster.HostAddress;
        const string Members = "kubectl exec consul-server-0 -- consul members";
        _cluster = await kubernetes.InstalledAsync();
        using var shell = new Shell(AgentProcess.Program);
        string config = Path.Combine(shell.Directory, "config");
        await using var machine = new AgentProcess("machine", shell.Directory, "-bind=" + Host, "-config-dir=" + config);
        string[] guide = [.. Readme.BlocksOf(MachinesPage, "sh")];
        Assert.Equal(6, guide.Length);
        (string enable, string createToken, string lookUpPods) = (guide[0], guide[1], guide[3].Replace("8600", $"{machine.DnsPort}"));
        (string createServiceToken, string lookUpMachine) = (guide[4].Trim(), guide[5]);

        // The test bed has no load balancers, and routes to the addresses of Services.
        string manifest = Readme.BlocksOf(MachinesPage, "yaml").Single()
            .Replace("expose: LoadBalancer", "expose: ClusterIP")
            .Replace("  machines:\n", "  rollout: {canarySeconds: 5}\n  machines:\n");
        await File.WriteAllTextAsync(Path.Combine(shell.Directory, "cluster.yaml"), manifest);
        await _cluster.RunAsync(CrdsAreServed);
        await _cluster.RunAsync($"cd '{shell.Directory}'\n{enable}");
        await DeployWebAsync();

        string join = (await _cluster.RunAsync(createToken)).Replace(
            "cluster join ", $"cluster join -node=machine -bind={Host} -config-dir='{config}' -data-dir='{machine.DataDirectory}' ");
        output.WriteLine(await _cluster.RunAsync(join));
        string secret = (string)JsonNode.Parse(await _cluster.RunAsync(createServiceToken + " -format=json"))!["SecretID"]!;
        string service = Readme.BlocksOf(MachinesPage, "hcl").Single().Replace("SECRET_ID", secret);
        await File.WriteAllTextAsync(Path.Combine(config, "db.hcl"), service);
        machine.Start();
        await BothSidesResolveAsync();

        // The restart comes last, so that the machine must make new connections with the CA that it has joined with.
        string first = await ReplaceCaAsync();
        await _cluster.RunAsync("kubectl annotate consulcluster consul --overwrite k8sconsul.io/restart=now");
        await _cluster.PrintsAsync(
            @"kubectl get pods -l app.kubernetes.io/component=server -o jsonpath='{.items[*].metadata.annotations.k8sconsul\.io/restart}'",
            "^now now now$");
        await _cluster.RunAsync(Ready);
        await BothSidesResolveAsync();
        Assert.Contains("nothing has changed", await _cluster.RunAsync(join), StringComparison.Ordinal);

        await machine.KillAsync();
        string second = await ReplaceCaAsync();
        await _cluster.RunAsync("kubectl delete pods -l 'app.kubernetes.io/component in (server,client)'");
        await _cluster.PrintsAsync(Members, "(consul-server-[012] .* alive +server .*\n){3}");
        await _cluster.RunAsync(Ready);
        machine.Start();
        await BothSidesResolveAsync();
        string followed = await File.ReadAllTextAsync(Path.Combine(machine.DataDirectory, "server-cas.pem"));
        Assert.Contains(second, followed, StringComparison.Ordinal);
        Assert.DoesNotContain(first, followed, StringComparison.Ordinal);

        async Task BothSidesResolveAsync()
        {
            await _cluster.PrintsAsync(Members, "machine .* alive +client ");

            // A consistent read needs a server, so the machine's cache cannot answer it.
            string url = $"http://127.0.0.1:{machine.HttpPort}/v1/catalog/service/db?consistent";
            await _cluster.PrintsAsync($"curl -sf --noproxy '*' -H 'X-Consul-Token: {secret}' '{url}'", Host);
            await _cluster.PrintsAsync(lookUpPods, "^(10[.]245[.].*\n){2}$");
            await _cluster.PrintsAsync(lookUpMachine, "Address: " + Host);
        }
    }

    /// <returns>The new CA, once it is the only one.</returns>
    private async Task<string> ReplaceCaAsync()
    {
        string former = await _cluster.RunAsync(PublishedCa);
        await _cluster.RunAsync("kubectl annotate consulcluster consul k8sconsul.io/rotate-authority=now");
        await _cluster.LacksAsync(PublishedCa, Regex.Escape(former));
        return await _cluster.RunAsync(PublishedCa);
    }
}
