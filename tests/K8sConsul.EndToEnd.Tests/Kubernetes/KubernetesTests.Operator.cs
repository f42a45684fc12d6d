using System.Diagnostics;
using System.Globalization;
using K8sConsul.EndToEnd.Tests.Image;
using K8sConsul.EndToEnd.Tests.Telemetry;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>What the operator does with a running cluster, and how long it takes.</summary>
public sealed partial class KubernetesTests
{
    private const string Ready = "kubectl wait consulcluster/consul --for=condition=Ready --timeout=280s";

    /// <summary>Nobody types faster than a new kind is served, but a test does.</summary>
    /// <remarks>kubectl wait fails at once for a CRD that has no conditions yet.</remarks>
    private const string CrdsAreServed =
        "timeout 60 sh -c 'until kubectl wait crd --all --for=condition=Established; do sleep 1; done'";

    private const string BackupOnce = """
        apiVersion: k8sconsul.io/v1alpha1
        kind: ConsulBackup
        metadata: {name: once}
        spec: {cluster: consul, storage: {size: 1Gi}}
        """;

    /// <summary>How long the API server is away: as docs/operate/kubernetes.md says with 120, shorter in CI.</summary>
    private static readonly TimeSpan s_absence =
        TimeSpan.FromSeconds(int.Parse(Environment.GetEnvironmentVariable("K8SCONSUL_API_ABSENCE") ?? "15", CultureInfo.InvariantCulture));

    private KubernetesCluster _cluster = null!;

    /// <summary>The address of the cluster's Service.</summary>
    private string _consul = string.Empty;

    [Fact]
    [FullTier(Part.Kubernetes)]
    [SharesInstallation]
    public async Task A_cluster_is_scaled_and_updated_under_writes()
    {
        await StartAsync(servers: 1);
        await using (var writes = new PausedWrites(_consul))
        {
            await TimeAsync("1 to 3 servers", () => ScaleAsync(3));
            await TimeAsync("3 to 5 servers", () => ScaleAsync(5));
            await TimeAsync("two of five servers are frozen", AssertFiveServersTolerateTwoFailuresAsync);
            await TimeAsync("5 to 3 servers", () => ScaleAsync(3));
            await TimeAsync("new image", UpdateImageAsync);
            await TimeAsync("the leader's node is drained and comes back", DrainLeaderAsync);
            await EndWithoutOutageAsync(writes);
        }

        await TimeAsync("new gossip key", RotateKeyAsync);
    }

    [Fact]
    [FullTier(Part.Kubernetes)]
    public async Task A_cluster_recovers_when_a_part_fails()
    {
        _cluster = await kubernetes.EmptyAsync();
        await using TraceReceiver receiver = await CollectAsync();
        await InstallAsync(servers: 3, $"metrics: {{enabled: true}}\n  tracing: {{endpoint: {receiver.Endpoint}}}", "--set global.tracing.endpoint=" + receiver.Endpoint);
        await DeployWebAsync();
        await HealthyAsync();
        await _cluster.RunAsync($"kubectl apply -f '{Checkout.File("crds/examples/backup.yaml")}'");
        await using PrometheusProcess prometheus = await ScrapeAsync();

        // Programs tell of their work some seconds later. What is killed before that says nothing.
        await AreTracedAsync(receiver);
        string leader = await _cluster.RunAsync("kubectl get consulcluster/consul -o jsonpath={.status.leader}");
        string follower = leader == "consul-server-0" ? "consul-server-1" : "consul-server-0";
        await TimeAsync("killed: registrator", () => CrashAsync("-l app.kubernetes.io/component=client", "registrator"));
        await TimeAsync("killed: agent", () => CrashAsync("-l app.kubernetes.io/component=client", "consul"));
        await TimeAsync("killed: a server", () => CrashAsync(follower, "consul"));
        await TimeAsync("killed: the leader", () => AssertNoWriteIsLostAsync(() => CrashAsync(leader, "consul")));
        await TimeAsync("killed: the operator", () => CrashAsync("-l app.kubernetes.io/name=k8s-consul", "operator"));
        await TimeAsync("killed: kubelet", KillKubeletAsync);
        await TimeAsync($"API server away for {s_absence.TotalSeconds} s", LoseApiServerAsync);
        await TimeAsync("every query of the dashboard and the alerts has data", () => HasDataAsync(prometheus));
        await TimeAsync("killed: all servers", () => AssertNoWriteIsLostAsync(CrashAllServersAsync));
        await TimeAsync("frozen: the leader", AssertWriteToFrozenLeaderFailsAsync);
        await TimeAsync("slow disk: the leader", AssertLeaderWithSlowDiskGivesWayAsync);
        await TimeAsync("large packets lost: the leader", AssertLeaderWithBrokenLinkGivesWayAsync);
    }

    [Fact]
    [FullTier(Part.Kubernetes)]
    [SharesInstallation]
    public async Task Data_comes_back_from_a_snapshot_and_a_lost_quorum_on_request()
    {
        await StartAsync(servers: 3);
        await _cluster.RunAsync($"curl -sf -X PUT -d before {_consul}/v1/kv/kept");
        await _cluster.ApplyAsync(BackupOnce);
        await TimeAsync("snapshots, also by a schedule", () => Task.WhenAll(AssertBackupSucceedsAsync(), AssertScheduleFiresAsync()));
        await TimeAsync("all volumes destroyed, new cluster, restored", DestroyAndRestoreAsync);
        await TimeAsync("lost quorum, recovered on request", LoseQuorumAsync);
    }

    [Fact]
    [FullTier(Part.Kubernetes)]
    [SharesInstallation]
    public async Task A_cluster_made_with_access_control_asks_for_tokens_and_keeps_it()
    {
        await StartAsync(servers: 1, spec: "acl: {enabled: true}");
        await DeployWebAsync();
        const string Token = "$(kubectl get secret consul-acl -o jsonpath={.data.bootstrap} | base64 -d)";
        await _cluster.PrintsAsync($"curl -s -H \"X-Consul-Token: {Token}\" '{_consul}/v1/health/service/web?passing' | jq length", "^2$");
        await _cluster.PrintsAsync($"curl -s '{_consul}/v1/health/service/web?passing'", "^\\[\\]$");
        const string Status = "curl -s -o /dev/null -w '%{http_code}' ";
        await _cluster.PrintsAsync($"{Status} -X PUT -d b {_consul}/v1/kv/a", "^403$");
        await _cluster.PrintsAsync("kubectl exec consul-server-0 -- consul kv put a b", "Success!");

        // DNS has a token of its own.
        string dns = await _cluster.RunAsync("kubectl get service consul-dns -o jsonpath={.spec.clusterIP}");
        await _cluster.PrintsAsync(
            $"kubectl exec consul-server-0 -- nslookup -type=a web.service.consul {dns} | grep -c '^Address: 10[.]245[.]'", "^2\n$");

        await _cluster.RunAsync("""kubectl patch consulcluster/consul --type=merge -p '{"spec": {"acl": {"enabled": false}}}'""");
        await _cluster.PrintsAsync("kubectl get events -o jsonpath='{.items[?(@.reason==\"AccessControlUnchanged\")].message}'", "goes on with access control");
        await _cluster.PrintsAsync($"{Status} -X PUT -d b {_consul}/v1/kv/a", "^403$");
    }

    [Fact]
    [FullTier(Part.Kubernetes)]
    [SharesInstallation]
    public async Task A_running_cluster_turns_access_control_on_under_reads_and_writes()
    {
        await StartAsync(servers: 3);
        await DeployWebAsync();
        await HealthyAsync();
        const string Token = "0d6ff7a5-2f0e-4b0f-8f57-6a5f1f6a3c11";
        await _cluster.RunAsync($"kubectl create secret generic mine --from-literal=token={Token}");
        await using (var writes = new PausedWrites(_consul, Token))
        {
            await TimeAsync("access control turned on in 3 servers", async () =>
            {
                await _cluster.RunAsync("""kubectl patch consulcluster/consul --type=merge -p '{"spec": {"acl": {"enabled": true, "secretName": "mine"}}}'""");
                await _cluster.PrintsAsync("kubectl get events -o jsonpath='{.items[?(@.reason==\"ChangeAcl\")].message}'", "from Agents to On");
                await _cluster.RunAsync(Ready);
            });
            await EndWithoutOutageAsync(writes);
        }

        await _cluster.PrintsAsync($"curl -s -o /dev/null -w '%{{http_code}}' -X PUT -d b {_consul}/v1/kv/a", "^403$");
        await _cluster.PrintsAsync($"curl -s -H 'X-Consul-Token: {Token}' '{_consul}/v1/health/service/web?passing' | jq length", "^2$");
        await TimeAsync("single sign-on", AssertSingleSignOnGivesReadAccessAsync);
    }

    [Fact]
    [FullTier(Part.Kubernetes)]
    [SharesInstallation]
    public async Task A_running_cluster_turns_TLS_on_under_reads_and_writes()
    {
        await StartAsync(servers: 3);
        const string Server = "$(kubectl get pod consul-server-0 -o jsonpath={.status.podIP})";
        const string PlainRpc =
            $"ip={Server}; curl -s --http2-prior-knowledge -o /dev/null -w '%{{http_code}}' http://$ip:8300/ || echo ' exit' $?";
        await _cluster.PrintsAsync(PlainRpc, "^[1-9][0-9][0-9]");
        await using (var writes = new PausedWrites(_consul))
        {
            await _cluster.RunAsync("""kubectl patch consulcluster/consul --type=merge -p '{"spec": {"tls": {"mode": "auto"}}}'""");
            foreach (string stage in (string[])["Certificates", "VerifyOutgoing", "VerifyIncoming"])
            {
                await TimeAsync($"TLS: {stage} follows", () => _cluster.PrintsAsync("kubectl get consulcluster/consul -o jsonpath={.status.tls.stage}", $"^{stage}$"));
            }

            await TimeAsync("all servers have it", () => _cluster.RunAsync(Ready));
            await EndWithoutOutageAsync(writes);
        }

        // The server must have taken the connection, so a bad URL (3), an unknown host (6) or a closed port (7) proves nothing.
        await _cluster.PrintsAsync(PlainRpc, "^000 exit (?![367]\n)");
        await AnswersHttpsAsync();
    }

    /// <summary>The chart's values for TLS, with which the API is there by HTTPS alone. Registrator, probes, snapshots and <c>helm test</c> go on.</summary>
    [Fact]
    [FullTier(Part.Kubernetes)]
    public async Task A_release_with_TLS_is_reached_by_HTTPS_alone()
    {
        _cluster = await kubernetes.EmptyAsync();
        await _cluster.RunAsync(
            $"helm install consul '{Checkout.File("charts/k8s-consul")}' --set cluster.create=true,global.name=consul,global.tls.enabled=true,client.enabled=true,client.hostPort=false");
        await _cluster.PrintsAsync("kubectl get consulcluster/consul --no-headers", " 1/1 .* Ready ");
        await DeployWebAsync();
        await _cluster.PrintsAsync("kubectl exec consul-server-0 -- consul catalog services", "\nweb\n");
        await _cluster.RunAsync("helm test consul");
        await AnswersHttpsAsync();
        await _cluster.PrintsAsync("kubectl get service consul -o jsonpath={.spec.ports[*].port}", "^8501$");
        await _cluster.PrintsAsync($"curl -s http://{await PodIpAsync("consul-server-0")}:8500/v1/status/leader || echo $?", "^7\n$");
        await _cluster.ApplyAsync(BackupOnce);
        await AssertBackupSucceedsAsync();
    }

    /// <summary>Those who trust the authority get an answer at the Service, and others do not trust it.</summary>
    private async Task AnswersHttpsAsync()
    {
        const string Ask = "curl -s --resolve consul.default.svc:8501:$(kubectl get service consul -o jsonpath={.spec.clusterIP}) https://consul.default.svc:8501/v1/status/leader";
        await _cluster.RunAsync("kubectl get secret consul-ca-cert -o jsonpath='{.data.tls\\.crt}' | base64 -d >ca.pem");
        await _cluster.PrintsAsync($"{Ask} --cacert ca.pem", ":8300\"$");
        await _cluster.PrintsAsync($"{Ask} || echo $?", "^60\n$");
    }

    /// <summary>Creates a new Consul cluster under the shared installation.</summary>
    private async Task StartAsync(int servers, string spec = "")
    {
        _cluster = await kubernetes.InstalledAsync();
        await TimeAsync($"new cluster of {servers}", () => CreateAsync(servers, spec));
    }

    /// <param name="options">Of <c>helm install</c>.</param>
    private async Task InstallAsync(int servers, string spec, string options = "")
    {
        await _cluster.RunAsync($"helm install k8s-consul '{Checkout.File("charts/k8s-consul")}' {options}");
        await TimeAsync($"new cluster of {servers}", () => CreateAsync(servers, spec));
    }

    private async Task CreateAsync(int servers, string spec = "")
    {
        await _cluster.RunAsync(CrdsAreServed);
        await _cluster.ApplyAsync($$"""
            apiVersion: k8sconsul.io/v1alpha1
            kind: ConsulCluster
            metadata: {name: consul}
            spec:
              servers: {replicas: {{servers}}, storage: {size: 1Gi} }
              {{spec}}
            """);

        // Each stage would take a minute longer. The CRD of an earlier release drops the field, so an upgrade has the default.
        await ChangeSpecAsync("rollout: {canarySeconds: 5}");
        await _cluster.RunAsync(Ready);
        string address = await _cluster.RunAsync("kubectl get service consul -o jsonpath={.spec.clusterIP}");
        string host = address.Contains(':') ? $"[{address}]" : address;
        _consul = $"http://{host}:8500";

        // kube-proxy routes the Service up to a second after its pods are ready. Until then curl is refused (7) or times out (28).
        await _cluster.PrintsAsync(
            $"curl -gs -m 2 -o /dev/null \"{host}:$(kubectl get service consul -o jsonpath={{.spec.ports[0].port}})\" || echo $?",
            "^(?!7|28)");
    }

    private async Task ScaleAsync(int servers)
    {
        await _cluster.RunAsync($"kubectl scale consulcluster/consul --replicas={servers}");
        await _cluster.PrintsAsync("kubectl get consulcluster/consul --no-headers", $" {servers}/{servers} .* Ready ");
    }

    private async Task UpdateImageAsync()
    {
        string next = Containers.ImageUnderTest() + ":next";
        await _cluster.RunAsync($"docker tag '{Containers.ImageUnderTest()}' '{next}'");
        await _cluster.ControlAsync("load " + next);
        await ReplaceServersAsync($$"""kubectl patch consulcluster/consul --type=json -p '[{"op": "add", "path": "/spec/image", "value": "{{next}}"}]'""");
        await _cluster.PrintsAsync("kubectl get pods -l app.kubernetes.io/component=server -o jsonpath='{.items[*].spec.containers[0].image}'", $"^({next} ?){{3}}$");
    }

    private Task ReplaceServersAsync(string command) => ReplaceServersAsync(() => _cluster.RunAsync(command));

    /// <summary>Makes a change that leads to new pods, and waits until all servers have one.</summary>
    private async Task ReplaceServersAsync(Func<Task> change)
    {
        string before = await _cluster.RunAsync("kubectl get pods -l app.kubernetes.io/component=server -o jsonpath={.items[*].metadata.uid}");
        await change();
        await _cluster.PrintsAsync("kubectl get pods -o jsonpath={.items[*].metadata.uid}", $"^(?!.*({before.Replace(' ', '|')}))");
        await _cluster.RunAsync(Ready);
    }

    private async Task DrainLeaderAsync()
    {
        string leader = await _cluster.RunAsync("kubectl get consulcluster/consul -o jsonpath={.status.leader}");
        string node = await _cluster.RunAsync($"kubectl get pod {leader} -o jsonpath={{.spec.nodeName}}");
        await _cluster.RunAsync($"kubectl drain {node} --pod-selector=statefulset.kubernetes.io/pod-name={leader} --ignore-daemonsets --delete-emptydir-data --timeout=60s");
        await _cluster.PrintsAsync("kubectl get consulcluster/consul -o jsonpath={.status.leader}", $"^(?!{leader})consul-server-");
        await _cluster.RunAsync("kubectl uncordon " + node);
        await _cluster.PrintsAsync("kubectl get consulcluster/consul --no-headers", " 3/3 .* Ready ");
    }

    private async Task RotateKeyAsync()
    {
        const string Keys = "kubectl get secret consul-gossip -o jsonpath={.data}";
        string before = await _cluster.RunAsync(Keys + " | jq -r .key");
        await _cluster.RunAsync("kubectl annotate consulcluster/consul k8sconsul.io/rotate-gossip-key=now");
        await _cluster.PrintsAsync(
            $"{Keys} | jq -r --arg old '{before.Trim()}' '(keys | join(\",\")), .key == $old'", "^key\nfalse\n$");
        await _cluster.PrintsAsync("kubectl exec consul-server-0 -- consul members", "(.* alive .*\n){6}");
    }

    /// <summary>Every pod is ready, and Consul knows both pods of the service and no trouble.</summary>
    private async Task HealthyAsync()
    {
        const string Unready = """.items[] | select([.status.containerStatuses[]?.ready] | length == 0 or (all | not)) | .metadata.name""";
        await _cluster.PrintsAsync(
            $"kubectl get pods -o json | jq -r '{Unready}'; curl -sf '{_consul}/v1/health/service/web?passing' | jq length; curl -sf {_consul}/v1/health/state/critical | jq length; kubectl get consulcluster/consul --no-headers",
            "^2\n0\nconsul .* 3/3 .* Ready ");
    }

    /// <summary>Kills the containers of a name in the pods that are selected; Kubernetes starts them again.</summary>
    private async Task CrashAsync(string pods, string container)
    {
        const string Restarts = "kubectl get pods -o json | jq '[.items[].status.containerStatuses[]?.restartCount] | add'";
        int before = int.Parse(await _cluster.RunAsync(Restarts), CultureInfo.InvariantCulture);
        string[] killed = await KillContainersAsync(pods, container);
        await _cluster.PrintsAsync(Restarts, string.Create(CultureInfo.InvariantCulture, $"^{before + killed.Length}\n$"));
        await HealthyAsync();
    }

    /// <returns>The IDs of the containers.</returns>
    private async Task<string[]> KillContainersAsync(string pods, string container)
    {
        string containers = $"""
            (.items // [.])[] | .spec.nodeName as $node | .status.containerStatuses[] | select(.name == "{container}")
            | "\($node) \(.containerID | ltrimstr("containerd://"))"
            """;
        string[] killed = (await _cluster.RunAsync($"kubectl get pods {pods} -o json | jq -r '{containers}'")).TrimEnd().Split('\n');
        foreach (string[] place in killed.Select(line => line.Split(' ')))
        {
            await _cluster.RunAsync($"ctr -a '{KubernetesCluster.Folder}/{place[0]}/containerd.sock' -n k8s.io tasks kill -s KILL {place[1]}");
        }

        return [.. killed.Select(static line => line.Split(' ')[1])];
    }

    /// <summary>Kills a kubelet, which its node starts again.</summary>
    private async Task KillKubeletAsync()
    {
        await _cluster.ControlAsync("signal node1 KILL kubelet");
        await _cluster.PrintsAsync("kubectl get --raw /api/v1/nodes/node1/proxy/healthz", "^ok");
        await HealthyAsync();
    }

    /// <summary>The API server answers nothing for a while. What Consul knows stays.</summary>
    private async Task LoseApiServerAsync()
    {
        await _cluster.ControlAsync("signal control STOP kube-apiserver");
        try
        {
            long start = Stopwatch.GetTimestamp();
            while (Stopwatch.GetElapsedTime(start) < s_absence)
            {
                Assert.Equal("2\n", await _cluster.RunAsync($"curl -sf '{_consul}/v1/health/service/web?passing' | jq length"));
                await Task.Delay(TimeSpan.FromSeconds(1), TestContext.Current.CancellationToken);
            }
        }
        finally
        {
            await _cluster.ControlAsync("signal control CONT kube-apiserver");
        }

        await HealthyAsync();
    }

    private async Task DestroyAndRestoreAsync()
    {
        await _cluster.RunAsync("kubectl delete consulcluster/consul --timeout=60s");
        await _cluster.RunAsync("kubectl delete persistentvolumeclaim data-consul-server-0 data-consul-server-1 data-consul-server-2 --timeout=60s");
        await CreateAsync(servers: 3);
        await _cluster.PrintsAsync($"curl -s {_consul}/v1/kv/kept?raw", "^$");
        await RestoreBackupAsync();
        await _cluster.PrintsAsync($"curl -sf {_consul}/v1/kv/kept?raw", "^before$");
    }

    private Task AssertBackupSucceedsAsync() =>
        _cluster.PrintsAsync("kubectl get consulbackup/once -o jsonpath={.status.phase}", "^Succeeded$");

    private async Task AssertScheduleFiresAsync()
    {
        await _cluster.ApplyAsync("""
            apiVersion: k8sconsul.io/v1alpha1
            kind: ConsulBackup
            metadata: {name: often}
            spec: {cluster: consul, schedule: "* * * * *", storage: {size: 1Gi}}
            """);
        await _cluster.PrintsAsync(
            "kubectl get consulbackup/often -o jsonpath='{.status.phase} {.status.snapshots[*].file}'",
            @"^Succeeded often-\d{8}T\d{6}Z\.snap");
        await _cluster.RunAsync("kubectl delete consulbackup/often --timeout=60s");
    }

    private async Task RestoreBackupAsync()
    {
        await _cluster.ApplyAsync("""
            apiVersion: k8sconsul.io/v1alpha1
            kind: ConsulRestore
            metadata: {name: back}
            spec: {cluster: consul, backup: once}
            """);
        await _cluster.PrintsAsync("kubectl get consulrestore/back -o jsonpath={.status.phase}", "^Succeeded$");
    }

    /// <summary>Two of three servers lose their data at once.</summary>
    private async Task LoseQuorumAsync()
    {
        foreach (int number in (int[])[1, 2])
        {
            await _cluster.RunAsync($"kubectl exec consul-server-{number} -- sh -c 'rm -rf /consul/data/*'");
        }

        await _cluster.RunAsync("kubectl delete pod consul-server-1 consul-server-2 --grace-period=0 --force");
        await _cluster.PrintsAsync("kubectl get consulcluster/consul --no-headers", " QuorumLost ");
        await AssertOnlyStaleReadsWorkAsync();
        await _cluster.PrintsAsync(
            StatusIn("consul-server-0"), "Problem: There is no leader.* Next: .* k8sconsul.io/recover-quorum .* exit 2\n$");
        await _cluster.RunAsync("kubectl annotate consulcluster/consul k8sconsul.io/recover-quorum=$(kubectl get consulcluster/consul -o jsonpath={.metadata.uid})");
        await _cluster.PrintsAsync("kubectl get consulcluster/consul --no-headers", " 3/3 .* Ready ");
        await _cluster.PrintsAsync($"curl -sf {_consul}/v1/kv/kept?raw", "^before$");

        // The servers that came back without data have new IDs, and take the place of those that the catalog still has under their names.
        const string Pods = "kubectl get pods -l app.kubernetes.io/component=server -o json | jq -r '.items[].status.podIP' | sort | xargs";
        string catalog = $"curl -sf {_consul}/v1/catalog/service/consul | jq -r '.[].Address' | sort | xargs";
        await _cluster.PrintsAsync($"{Pods}; {catalog}", @"^(.+\n)\1$");

        // The operator says on the servers what it does, for the web page.
        await _cluster.PrintsAsync($"curl -sf {_consul}/v1/operator/cluster | jq -r .Kubernetes.Phase", "^Ready$");
    }

    private async Task TimeAsync(string what, Func<Task> work)
    {
        long start = Stopwatch.GetTimestamp();
        await work();
        Tell($"{what}: {Stopwatch.GetElapsedTime(start).TotalSeconds:0.0} s");
    }

    private void Tell(FormattableString text) => output.WriteLine(text.ToString(CultureInfo.InvariantCulture));
}
