using System.Text.RegularExpressions;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>
/// A real Kubernetes with one node, on this machine and for one test. The program that K8SCONSUL_KUBE names brings it: <c>up</c> prints
/// the path of a kubeconfig, beside which <c>containerd/sock</c> is the node's containerd, <c>node</c> adds a node, <c>down</c> takes everything away.
/// APISERVER_EXTRA has further arguments of the API server.
/// </summary>
internal sealed class KubernetesCluster : IAsyncDisposable
{
    /// <summary>Three servers one after the other, on a machine that does much else.</summary>
    private static readonly TimeSpan s_longestRollout = TimeSpan.FromMinutes(5);

    /// <summary>Kubernetes has load balancers for TCP and UDP by itself since 1.26.</summary>
    private const string MixedLoadBalancers = "--feature-gates=MixedProtocolLBService=true";

    private readonly Shell _shell = new(TestedProgram.Published);
    private readonly CancellationTokenSource _ending = new();
    private readonly string _program;
    private string _kubeConfig = string.Empty;
    private Task _sweeping = Task.CompletedTask;
    private int _volumes;

    private KubernetesCluster(string program)
    {
        _program = program;
    }

    public static async Task<KubernetesCluster> StartAsync()
    {
        string? program = Environment.GetEnvironmentVariable("K8SCONSUL_KUBE");
        if (!File.Exists(program))
        {
            Testbed.Absent("a Kubernetes is absent: K8SCONSUL_KUBE does not name a program that brings one");
        }

        Testbed.Program("kubectl");
        Testbed.Program("helm");
        var cluster = new KubernetesCluster(program!);
        try
        {
            cluster._kubeConfig = (await cluster.RunAsync($"APISERVER_EXTRA={MixedLoadBalancers} '{program}' up")).TrimEnd().Split('\n')[^1];
            await cluster.RunAsync($"'{program}' node");
            cluster._sweeping = cluster.SweepAsync();
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>The folder in which the program keeps the cluster: <c>NAME.pid</c> for each of its processes, among other things.</summary>
    public string Folder => Path.GetDirectoryName(_kubeConfig)!;

    /// <summary>Runs a command line with <c>kubectl</c> set up for this cluster.</summary>
    /// <returns>What it printed. One that fails ends the test with its texts.</returns>
    public async Task<string> RunAsync(string command)
    {
        ShellResult result = await KubectlAsync(command);
        Assert.True(result.ExitCode == 0, $"{command}\n{result.Output}{result.Error}");
        return result.Output;
    }

    /// <summary>Runs a command line again and again until it succeeds and prints what is expected.</summary>
    public async Task PrintsAsync(string command, string expected)
    {
        ShellResult last = new(0, string.Empty, string.Empty);
        try
        {
            await Eventually.TrueAsync(
                $"{command} prints {expected}",
                async () =>
                {
                    last = await KubectlAsync(command);
                    return last.ExitCode == 0 && Regex.IsMatch(last.Output, expected, RegexOptions.None, TimeSpan.FromSeconds(1));
                },
                () => last.ToString(),
                s_longestRollout);
        }
        catch (TimeoutException late)
        {
            ShellResult state = await KubectlAsync("kubectl get pods -o wide; kubectl get events; kubectl get consulclusters -o yaml; kubectl logs --tail=50 --prefix -l 'app.kubernetes.io/name in (consul, k8s-consul)'");
            throw new TimeoutException($"{late.Message}\n{state.Output}{state.Error}", late);
        }
    }

    /// <summary>Gives the node an image that the Docker engine has.</summary>
    public Task LoadImageAsync(string name) =>
        RunAsync($"docker save '{name}' | ctr -a '{Folder}/containerd/sock' -n k8s.io images import -");

    /// <summary>Folders of this machine as volumes for claims that name no storage class: the cluster itself makes none.</summary>
    public async Task OfferVolumesAsync(int count)
    {
        for (int i = 0; i < count; i++, _volumes++)
        {
            // Volumes of this kind take no owner from the pod, so that everybody may write.
            string folder = Directory.CreateDirectory(Path.Combine(_shell.Directory, $"volume{_volumes}")).FullName;
            File.SetUnixFileMode(folder, (UnixFileMode)0b111_111_111);
            await ApplyAsync($$$"""
                apiVersion: v1
                kind: PersistentVolume
                metadata: {name: volume{{{_volumes}}}}
                spec: {capacity: {storage: 10Gi}, accessModes: [ReadWriteOnce], hostPath: {path: {{{folder}}}}}
                """);
        }
    }

    public async Task ApplyAsync(string manifests)
    {
        await File.WriteAllTextAsync(Path.Combine(_shell.Directory, "manifests.yaml"), manifests);
        await RunAsync("kubectl apply --validate=false -f manifests.yaml");
    }

    /// <summary>Takes away what a test left, as its user would: clusters, the operator, then what outlives it.</summary>
    public async Task EmptyAsync()
    {
        await RunAsync("if kubectl get crd consulclusters.k8sconsul.io >/dev/null 2>&1; then kubectl delete consulcluster --all --timeout=60s; fi");
        await RunAsync("helm list --short | xargs -r -n 1 helm uninstall --wait");
        await RunAsync("kubectl get crd -o name | xargs -r kubectl delete --timeout=60s");

        // By force: an old kubelet that was started again cannot end a pod whose configuration is already gone.
        await RunAsync("kubectl delete pod --all --force --grace-period=0");
        await RunAsync("kubectl delete deployment,statefulset,daemonset,job,pod,persistentvolumeclaim,persistentvolume --all --timeout=60s");
        await RunAsync("kubectl delete secret --field-selector type=Opaque; kubectl delete lease --all");
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            if (_kubeConfig.Length > 0)
            {
                // In order, as long as somebody is there to take the pods' networks away.
                await KubectlAsync("kubectl delete consulcluster --all --timeout=60s; kubectl delete statefulset,daemonset,deployment,pod --all --timeout=60s");
            }

            await _ending.CancelAsync();
            await _sweeping;
            await KubectlAsync($"'{_program}' down");
        }
        finally
        {
            _ending.Dispose();
            _shell.Dispose();
        }
    }

    /// <summary>Removes pods that have stopped. An old kubelet does so up to a minute after their containers ended, today's at once.</summary>
    private async Task SweepAsync()
    {
        const string Stopped =
            """.items[] | select(.metadata.deletionTimestamp and ([.status.containerStatuses[]?.state | has("running")] | any | not)) | .metadata.name""";
        while (!_ending.IsCancellationRequested)
        {
            // One that is gone in between is no matter.
            await KubectlAsync($"kubectl get pods -o json | jq -r '{Stopped}' | xargs -r kubectl delete pod --force --grace-period=0 --wait=false");
            await Task.WhenAny(Task.Delay(TimeSpan.FromSeconds(1), _ending.Token));
        }
    }

    private Task<ShellResult> KubectlAsync(string command) => _shell.RunAsync(command, ("KUBECONFIG", _kubeConfig));
}
