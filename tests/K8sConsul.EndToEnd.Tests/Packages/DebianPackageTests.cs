namespace K8sConsul.EndToEnd.Tests.Packages;

/// <summary>Installs the release's deb on clean machines, where the agent runs under the package's systemd unit.</summary>
[FullTier(Part.Packages)]
public sealed class DebianPackageTests
{
    private const string Page = "docs/operate/production.md";
    private const string PageByHand = "docs/operate/manual-setup.md";
    private const string Token = "-token-file ~/secrets/bootstrap.token";
    private const string MainProcess = "systemctl show k8s-consul -P MainPID";

    private static readonly string[] Servers = ["server-1", "server-2", "server-3"];
    private static readonly string[] All = [.. Servers, "app-1"];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_page_on_production_gives_a_secured_cluster(bool byHand)
    {
        Testbed.Program("systemd-nspawn");
        await using var machines = new Machines();
        await machines.StartAsync(All);
        await FollowAsync(machines, await ReadStepsAsync(byHand));

        Assert.Contains("Permission denied", (await machines.TryAsync("app-1", "consul kv put greeting hello")).Error);
        await machines.RunAsync("server-1", $"consul kv put {Token} greeting hello");
        await machines.PrintsAsync("server-1", $"consul operator raft list-peers {Token} | grep -cw true", "3");
        foreach (string name in All)
        {
            string log = await machines.RunAsync(name, "journalctl -u k8s-consul");
            Assert.Contains("Gossip: true, TLS-Outgoing: true", log);
            Assert.DoesNotContain("skipping file", log);
            Assert.Equal(Servers.Contains(name), log.Contains("TLS-Incoming: true", StringComparison.Ordinal));

            // An agent writes its node's metadata with its own token.
            await machines.PrintsAsync("server-1", $"consul catalog nodes {Token} -detailed | grep -c '^{name} .*consul-version'", "1");
        }

        await AssertUiAndMetricsAsync(machines);
        await AssertMeshCallAsync(machines);
        if (!byHand)
        {
            await AssertBackupsAsync(machines);
        }

        foreach (string server in Servers)
        {
            await machines.RunAsync(server, "systemctl restart k8s-consul");
        }

        await machines.PrintsAsync("server-1", $"consul kv get {Token} greeting", "hello");
    }

    [Fact]
    public async Task The_data_survives_a_crash_an_upgrade_and_a_purge()
    {
        Testbed.Program("systemd-nspawn");
        await using var machines = new Machines();
        await machines.StartAsync("one");
        Task<string> RunAsync(string script) => machines.RunAsync("one", script);
        await RunAsync("dpkg -i k8s-consul_*.deb && systemd-analyze verify k8s-consul.service");
        await machines.PrintsAsync("one", "systemctl is-active k8s-consul", "inactive");
        await RunAsync("""
            systemd-analyze security --threshold=20 k8s-consul.service
            echo 'server = true bootstrap = true' >>/etc/k8s-consul/consul.hcl
            systemctl enable --now k8s-consul
            """);
        await machines.PrintsAsync("one", "curl -s localhost:8500/v1/status/leader", "\"10.0.0.1:8300\"");
        await RunAsync("consul kv put greeting hello && systemctl kill -s KILL k8s-consul");
        await machines.PrintsAsync("one", "consul kv get greeting", "hello");

        // Neither a mistake in the configuration nor an upgrade stops the agent.
        string process = await RunAsync(MainProcess);
        await RunAsync("echo 'no_such_key = 1' >/etc/k8s-consul/wrong.hcl");
        Assert.NotEqual(0, (await machines.TryAsync("one", "systemctl reload k8s-consul")).ExitCode);
        Assert.Contains("Restart it", await RunAsync("rm /etc/k8s-consul/wrong.hcl && dpkg -i k8s-consul_*.deb"));
        Assert.Equal(process, await RunAsync(MainProcess));
        string configuration = await RunAsync("cat /etc/k8s-consul/consul.hcl");
        Assert.Contains("bootstrap = true", configuration);

        await RunAsync("dpkg --remove k8s-consul");
        await machines.PrintsAsync("one", "systemctl is-active k8s-consul", "inactive");
        Assert.Contains("is kept", await RunAsync("dpkg --purge k8s-consul && test ! -e /etc/k8s-consul"));
        await RunAsync("""
            dpkg -i k8s-consul_*.deb
            echo 'server = true' >/etc/k8s-consul/server.hcl
            systemctl start k8s-consul
            """);
        await machines.PrintsAsync("one", "consul kv get greeting", "hello");
    }

    [Fact]
    public async Task A_cluster_is_created_on_a_new_disk_but_not_among_files_of_root()
    {
        Testbed.Program("systemd-nspawn");
        await using var machines = new Machines();
        await machines.StartAsync("one");
        await machines.RunAsync("one", "dpkg -i k8s-consul_*.deb && mkdir -p /var/lib/k8s-consul/{lost+found,copied}");

        Assert.Contains("must belong to it", (await machines.TryAsync("one", "consul cluster init -servers=1")).Error);
        await machines.RunAsync("one", "rmdir /var/lib/k8s-consul/copied && consul cluster init -servers=1");

        await machines.PrintsAsync("one", "curl -s localhost:8500/v1/status/leader", "\"10.0.0.1:8300\"");
    }

    [Fact]
    public async Task A_reload_replaces_a_gateway_and_a_failed_one_leaves_it_running()
    {
        const string Unit = "k8s-consul-proxy@edge";
        const string Status = "curl -s -o /dev/null -w '%{http_code}' localhost:80";
        Testbed.Program("systemd-nspawn");
        await using var machines = new Machines();
        await machines.StartAsync("one");
        Task<string> RunAsync(string script) => machines.RunAsync("one", script);
        await RunAsync($"""
            dpkg -i k8s-consul_*.deb
            systemd-analyze security --threshold=25 {Unit}.service
            echo 'server = true bootstrap = true' >>/etc/k8s-consul/consul.hcl
            systemctl start k8s-consul
            """);
        await machines.PrintsAsync("one", "curl -s localhost:8500/v1/status/leader", "\"10.0.0.1:8300\"");
        await RunAsync($$"""
            echo 'Kind = "api-gateway" Name = "edge" Listeners = [{ Name = "web", Port = 80, Protocol = "http" }]' | consul config write -
            echo 'FLAGS=-gateway=api -register -service=edge' >/etc/k8s-consul-proxy/edge.env
            systemctl start {{Unit}}
            """);
        await machines.PrintsAsync("one", Status, "404");
        string first = await RunAsync($"systemctl show {Unit} -P MainPID");

        string second = await RunAsync($"systemctl reload {Unit} && systemctl show {Unit} -P MainPID");
        await RunAsync("echo 'FLAGS=-no-such-flag' >/etc/k8s-consul-proxy/edge.env");
        Assert.NotEqual(0, (await machines.TryAsync("one", $"systemctl reload {Unit}")).ExitCode);

        Assert.NotEqual(first, second);
        Assert.Equal(second, await RunAsync($"systemctl show {Unit} -P MainPID"));
        Assert.Equal("404", await RunAsync(Status));
        Assert.Contains("edge", await RunAsync("consul catalog services"));
        await RunAsync("dpkg --remove k8s-consul");
        await machines.PrintsAsync("one", $"systemctl is-active {Unit}", "inactive");

        // Both the replaced process and its successor have drained.
        await machines.PrintsAsync("one", $"journalctl -u {Unit} | grep -c 'proxy shutdown'", "2");
    }

    private static async Task AssertUiAndMetricsAsync(Machines machines)
    {
        // Like a browser, this caller has no certificate of its own.
        const string Browser = "curl -sS --cacert ~/secrets/consul-agent-ca.pem";
        const int CouldNotConnect = 7;
        const string Services = "https://10.0.0.2:8501/v1/catalog/services";
        Assert.Contains("<script", await machines.RunAsync("server-1", $"{Browser} https://10.0.0.2:8501/ui/"));
        Assert.Contains("web", await machines.RunAsync("server-1", $"{Browser} --oauth2-bearer $(cat ~/secrets/ui.token) {Services}"));
        Assert.DoesNotContain("web", await machines.RunAsync("server-1", $"{Browser} --fail {Services}"));
        Assert.Equal(CouldNotConnect, (await machines.TryAsync("server-1", "curl -s 10.0.0.2:8500/ui/")).ExitCode);

        await machines.PrintsAsync("app-1", "curl -s localhost:9090/api/v1/targets | grep -o 'health.:.up' | wc -l", "4");
    }

    private static async Task AssertMeshCallAsync(Machines machines)
    {
        await machines.RunAsync("server-1", """
            . ~/secrets/admin.sh
            consul intention create caller web
            systemd-run consul connect proxy -token=$(new_token -service-identity caller) -service caller -upstream web:9191
            """);
        await machines.PrintsAsync("server-1", "curl -s -o /dev/null -w '%{http_code}' localhost:9191", "200");
    }

    private static async Task AssertBackupsAsync(Machines machines)
    {
        const string Inspect = "consul snapshot inspect $(ls /var/lib/k8s-consul-backups/*.snap | tail -n 1) >/dev/null && echo valid";
        foreach (string server in Servers)
        {
            await machines.PrintsAsync(server, Inspect, "valid");
        }
    }

    /// <summary>The setup by hand replaces the first sections of the page on production.</summary>
    private static async Task<string> ReadStepsAsync(bool byHand)
    {
        string page = await File.ReadAllTextAsync(Checkout.File(Page));
        int common = page.IndexOf("## Resolve", StringComparison.Ordinal);
        return byHand ? await File.ReadAllTextAsync(Checkout.File(PageByHand)) + page[common..] : page;
    }

    /// <summary>
    /// Types each block once. Its first line says where it runs. A block of type console has commands and their output.
    /// </summary>
    private static async Task FollowAsync(Machines machines, string steps)
    {
        string[] pieces = HiddenWaits.Expand(steps).Split("```");
        foreach (string[] block in pieces.Where((_, index) => index % 2 == 1).Select(piece => piece.Split('\n', 3)))
        {
            string[] names = block[1]["# On ".Length..] switch
            {
                "every machine" => All,
                "every server" => Servers,
                string name => [name],
            };
            foreach (string name in names)
            {
                if (block[0] == "console")
                {
                    foreach (ConsoleStep step in ConsoleStep.Parse(block[2]))
                    {
                        Assert.Equal(step.Output, (await machines.RunAsync(name, step.Command)).Trim());
                    }
                }
                else
                {
                    await machines.RunAsync(name, block[2]);
                }
            }
        }
    }
}
