using K8sConsul.EndToEnd.Tests.Migration;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>A cluster that joins a datacenter of Consul 1.8.7 on this machine, with the commands of the manual.</summary>
public sealed partial class KubernetesTests
{
    private const string AdoptionPage = "docs/operate/adoption-kubernetes.md";
    private const string SourceToken = "5ad0c7a1-3c0e-4f6b-9d51-0a6f6f1d2b77";
    private const string SourceGossipKey = "AQEBAQEBAQEBAQEBAQEBAQ==";

    [Fact]
    [FullTier(Part.Platform)]
    [SharesInstallation]
    public async Task An_annotated_pod_resolves_at_a_client_of_HashiCorp_and_the_cluster_takes_the_datacenter_over()
    {
        const string Host = KubernetesCluster.HostAddress;
        const string Members = "kubectl exec consul-server-0 -- consul members";
        _cluster = await kubernetes.InstalledAsync();
        await using var site = new MigrationSite();
        (AgentProcess server, AgentProcess client, int httpsPort) = await StartHashiCorpAsync(site);
        var guide = new Queue<string>(Readme.BlocksOf(AdoptionPage, "sh"));
        string source = $"https://{Host}:{httpsPort}";
        string manifest = Readme.BlocksOf(AdoptionPage, "yaml").Single()
            .Replace("https://10.0.0.1:8501", source)
            .Replace("  migration:\n", $"  rollout: {{canarySeconds: 5}}\n  migration:\n    join: ['{Host}:{server.LanPort}']\n");
        await File.WriteAllTextAsync(site.PathOf("cluster.yaml"), manifest);

        await _cluster.RunAsync(CrdsAreServed);
        await FollowGuideAsync();
        Assert.EndsWith(Readme.BlocksOf(AdoptionPage, "text").Single().Trim(), await FollowGuideAsync());
        await DeployWebAsync();
        string lookup = guide.Dequeue().Replace("8600", $"{client.DnsPort}");
        await ResolvesPodsAsync(2);
        await _cluster.PrintsAsync("dig +short @$(kubectl get service consul-dns -o jsonpath={.spec.clusterIP}) db.service.consul", Host);

        // An outage of their only server is reported as that, and the operator leaves the failed member alone.
        await server.KillAsync();
        await _cluster.PrintsAsync("kubectl get consulcluster/consul -o jsonpath={.status.message}", "cannot relay");
        await _cluster.PrintsAsync(Members, "old .* failed");
        server.Start();
        await _cluster.RunAsync(Ready);
        Assert.Single((await MigrationSite.GetAsync(server, "status/peers")).AsArray());

        await client.KillAsync();
        client.Executable = AgentProcess.Program;
        client.Start();
        await _cluster.PrintsAsync("kubectl get consulcluster/consul -o json", "yet to move: 0");
        await client.PutKeyAsync("kept", "safe");
        output.WriteLine(await FollowGuideAsync());
        await _cluster.PrintsAsync("kubectl get consulcluster/consul -o jsonpath={.status.conditions[*].reason}", "Switched");
        await server.KillAsync();
        await FollowGuideAsync();
        await _cluster.LacksAsync("kubectl get pods -o jsonpath={.items[*].metadata.annotations}", "k8sconsul.io/migration");
        await _cluster.RunAsync(Ready);
        await _cluster.RunAsync("kubectl scale deployment/web --replicas=3");
        await ResolvesPodsAsync(3);
        Assert.Equal("safe", await client.Http.GetStringAsync("/v1/kv/kept?raw"));

        await FollowGuideAsync();
        await _cluster.LacksAsync("kubectl get consulclusters,persistentvolumeclaims -o name");
        Assert.Empty(guide);

        Task<string> FollowGuideAsync() => _cluster.RunAsync($"""
            cd '{site.Shell.Directory}'
            export no_proxy='*' NO_PROXY='*' GOSSIP_KEY='{SourceGossipKey}' CONSUL_HTTP_TOKEN='{SourceToken}' OLD='{source}'
            {guide.Dequeue()}
            """);

        Task ResolvesPodsAsync(int count) => _cluster.PrintsAsync(lookup, $"^(10[.]245[.].*\n){{{count}}}$");
    }

    private static async Task<(AgentProcess Server, AgentProcess Client, int HttpsPort)> StartHashiCorpAsync(MigrationSite site)
    {
        const string Host = KubernetesCluster.HostAddress;
        int httpsPort = Ports.Take();
        string common = $$"""
            -hcl={{site.CreateCertificates()}}
            primary_datacenter = "dc1"
            encrypt = "{{SourceGossipKey}}"
            acl { enabled = true, default_policy = "deny", tokens { default = "{{SourceToken}}" } }
            """;
        string ofServer = $$"""
            -hcl=ports { https = {{httpsPort}} }
            addresses { https = "{{Host}}" }
            acl { tokens { master = "{{SourceToken}}" } }
            """;
        AgentProcess server =
            site.Start(MigrationSite.HashiCorp, "old", "-bind=" + Host, common, ofServer, "-server", "-bootstrap-expect=1");
        AgentProcess client = site.Start(
            MigrationSite.HashiCorp,
            "machine",
            "-bind=" + Host,
            common,
            $"-retry-join={Host}:{server.LanPort}",
            """-hcl=service { name = "db" port = 5432 }""");
        await client.WaitUntilRegisteredAsync();
        return (server, client, httpsPort);
    }
}
