namespace K8sConsul.Testing;

/// <summary>
/// The Kubernetes of tests/testbed/cluster: real nodes, CoreDNS and volumes. A machine has room for one. With K8SCONSUL_KEEP_CLUSTER=1
/// the tests use the one that is up, and leave it up.
/// </summary>
public sealed class KubernetesCluster : IAsyncDisposable
{
    /// <summary>This machine, as nodes and pods reach it.</summary>
    public const string HostAddress = "10.77.0.254";

    /// <summary>The others are <c>dual</c> and <c>ipv6</c>.</summary>
    public const string DefaultFamily = "ipv4";

    private const string Diagnosis = """
        kubectl get pods -A -o wide; kubectl get events --sort-by=.lastTimestamp | tail -n 40
        kubectl get consulclusters,consulbackups,consulrestores -A -o json | jq -c '.items[].status'
        kubectl logs --tail=30 --prefix --all-containers -l 'app.kubernetes.io/name in (consul, k8s-consul)'
        """;

    /// <summary>The first step of each cleanup. It needs the operator, which removes the finalizers.</summary>
    private const string DeleteClusters = """
        kubectl get nodes -o name | xargs kubectl uncordon
        kubectl get namespaces -o name | sed -E '/\/(default|kube-.*)$/d' | xargs -r kubectl delete --ignore-not-found --timeout=120s
        if kubectl get crd consulclusters.k8sconsul.io; then
          kubectl delete consulrestore,consulbackup,consulcluster --all --timeout=120s
        fi
        """;

    private const string Workloads = "deployment,statefulset,daemonset,job,pod,persistentvolumeclaim,secret";

    /// <summary>
    /// The operator remembers a deleted mesh in this ConfigMap, and writes it again if it is deleted. A new cluster of the same name takes
    /// the entry over, so it has no effect on the next test.
    /// </summary>
    private const string MeshClaims = "consul-operator-meshes";

    private const string NotBuiltIn = "metadata.name!=kubernetes,metadata.name!=kube-root-ca.crt";

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(5);

    /// <summary>Each poll starts kubectl, which takes CPU time from the cluster.</summary>
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromSeconds(1);

    private static readonly bool s_keep = Environment.GetEnvironmentVariable("K8SCONSUL_KEEP_CLUSTER") == "1";

    private readonly Shell _shell = new(TestedProgram.Find(), new() { ["KUBECONFIG"] = Kubeconfig });

    private KubernetesCluster()
    {
    }

    /// <summary>The cluster's state: logs, and a folder for each node.</summary>
    public static string Folder => Path.Combine(Testbed.Folder, "cluster");

    public static string Kubeconfig => Path.Combine(Folder, "admin.kubeconfig");

    /// <summary>The IP family of the cluster that is up.</summary>
    public static string RunningFamily =>
        File.Exists(Path.Combine(Folder, "family")) ? File.ReadAllText(Path.Combine(Folder, "family")).Trim() : DefaultFamily;

    public static async Task<KubernetesCluster> StartAsync(int nodes, string family = DefaultFamily)
    {
        Testbed.Program("kubelet");
        if (!Environment.IsPrivilegedProcess)
        {
            Testbed.Absent("a Kubernetes cluster needs root");
        }

        Assert.SkipWhen(s_keep && RunningFamily != family, $"the cluster that is kept has not been started with the family {family}");
        var cluster = new KubernetesCluster();
        if (!s_keep)
        {
            await cluster.ControlAsync($"up {nodes} {family}");
        }

        return cluster;
    }

    /// <summary>Runs tests/testbed/cluster, for example with <c>stop-node node2</c>.</summary>
    public Task<string> ControlAsync(string arguments) => RunAsync($"'{Checkout.File("tests/testbed/cluster")}' {arguments}");

    /// <summary>Runs commands that must all succeed, with <c>kubectl</c> and <c>helm</c> set up for this cluster.</summary>
    /// <returns>Its standard output.</returns>
    public async Task<string> RunAsync(string command)
    {
        ShellResult result = await TryRunAsync(command);
        if (result.ExitCode != 0)
        {
            await FailAsync($"{command}\n{result.Output}{result.Error}");
        }

        return result.Output;
    }

    public Task<ShellResult> TryRunAsync(string command) => _shell.RunStrictAsync(command);

    /// <summary>Polls a command line until it succeeds and its output matches a regular expression.</summary>
    public Task PrintsAsync(string command, string expected) => PollAsync(command, result => result.Prints(expected), "print " + expected);

    /// <summary>Polls a command line until it succeeds and its output does not match a regular expression.</summary>
    /// <param name="unwanted">By default, any text.</param>
    public Task LacksAsync(string command, string unwanted = ".") =>
        PollAsync(command, result => result.Lacks(unwanted), "succeed without printing " + unwanted);

    public async Task ApplyAsync(string manifests)
    {
        await File.WriteAllTextAsync(Path.Combine(_shell.Directory, "manifests.yaml"), manifests);
        await RunAsync("kubectl apply -f manifests.yaml");
    }

    /// <summary>Removes what a test left, as its user would: namespaces, clusters, the operator, then what outlives it.</summary>
    public Task EmptyAsync() => RunAsync($"""
        {DeleteClusters}
        helm list --short | xargs -r -n 1 helm uninstall
        kubectl get crd -o name | xargs -r kubectl delete --timeout=120s
        kubectl delete {Workloads},lease --all --grace-period=1 --timeout=120s
        kubectl delete service,configmap --field-selector '{NotBuiltIn}'
        kubectl delete --raw /api/v1/namespaces/default/events
        """);

    /// <summary>Removes what <see cref="EmptyAsync"/> removes, except for the chart's release and the CRDs.</summary>
    public Task<ShellResult> TryEmptyExceptChartAsync() => TryRunAsync($$"""
        {{DeleteClusters}}
        kinds=$(kubectl get crd -o jsonpath='{.items[*].metadata.name}' | tr ' ' ,)
        kubectl delete "$kinds" --all --timeout=120s
        others='app.kubernetes.io/name!=k8s-consul,owner!=helm'
        kubectl delete {{Workloads}} -l "$others" --grace-period=1 --timeout=120s
        kubectl delete service,configmap -l "$others" --field-selector '{{NotBuiltIn}},metadata.name!={{MeshClaims}}'
        kubectl delete --raw /api/v1/namespaces/default/events
        """);

    /// <summary>One line for each object. It changes if the object is replaced, edited or restarted, but not with its status.</summary>
    public async Task<string[]> InventoryAsync()
    {
        string lines = await RunAsync($$"""
            {
              kubectl get node,namespace,crd,mutatingwebhookconfiguration,{{Workloads}},service,configmap -o json
              kubectl get serviceaccount,role,rolebinding,clusterrole,clusterrolebinding -l app.kubernetes.io/name=k8s-consul -o json
            } | jq -c '.items[] | select(.metadata.name != "{{MeshClaims}}") | [
              .kind, (.metadata | .name, .uid, .labels, .deletionTimestamp), .metadata.generation // .spec // .metadata.resourceVersion,
              .status.containerStatuses[]?.restartCount]'
            """);
        return lines.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }

    public async ValueTask DisposeAsync()
    {
        using (_shell)
        {
            if (!s_keep)
            {
                await ControlAsync("down");
            }
        }
    }

    private async Task PollAsync(string command, Func<ShellResult, bool> isExpected, string expectation)
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        using var polls = new PeriodicTimer(s_pollInterval);
        ShellResult last;
        do
        {
            last = await TryRunAsync(command);
            if (isExpected(last))
            {
                return;
            }
        }
        while (!timeout.IsCancellationRequested && await polls.WaitForNextTickAsync(TestContext.Current.CancellationToken));

        await FailAsync($"{command} did not {expectation} within {s_timeout}: {last}");
    }

    private async Task FailAsync(string message) => Assert.Fail($"{message}\n{(await _shell.RunAsync(Diagnosis)).Output}");
}
