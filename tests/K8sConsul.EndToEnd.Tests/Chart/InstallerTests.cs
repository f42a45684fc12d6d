using System.Diagnostics;

namespace K8sConsul.Chart.Tests;

/// <summary>The scripts that create and delete the release's cluster, with the chart's RBAC on a real API server.</summary>
public sealed class InstallerTests : IAsyncLifetime
{
    private const string Installer = "consul-consul-installer";
    private const string Cluster = "consulcluster/consul-consul";

    private const string Ready = """
        {"status": {"conditions": [
          {"type": "Ready", "status": "True", "reason": "Ready", "message": "", "lastTransitionTime": "2026-01-01T00:00:00Z"}]}}
        """;

    private readonly Shell _shell = new(TestedProgram.Find());
    private KubeApiServer _server = null!;
    private string _namespace = "";
    private Uri _address = null!;
    private Charts _installed = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await KubeApiServer.SharedAsync();
        _namespace = await _server.CreateNamespaceAsync();
        _installed = Deploy();

        Manifest config = Manifest.Parse(await File.ReadAllTextAsync(await _server.KubeconfigOfAsync(_namespace, "consul-operator")))[0];
        _address = new Uri(config.Text("clusters[0].cluster.server"));
        File.Copy(config.Text("clusters[0].cluster.certificate-authority"), Path.Combine(_shell.Directory, "ca.crt"));
        await File.WriteAllTextAsync(Path.Combine(_shell.Directory, "token"), config.Text("users[0].user.token"));
        await File.WriteAllTextAsync(Path.Combine(_shell.Directory, "cluster.yaml"), _installed.ClusterYaml());
    }

    public ValueTask DisposeAsync()
    {
        _shell.Dispose();
        return ValueTask.CompletedTask;
    }

    [Fact]
    public async Task At_an_installation_only_the_installer_waits_for_the_cluster()
    {
        await StartPodAsync(_installed.Operator);
        using Process pod = _shell.Start(CommandOf(_installed.Single("Deployment", Installer), "initContainers"));
        try
        {
            string? line = await pod.StandardOutput.ReadLineAsync().WaitAsync(Eventually.Timeout);
            Assert.StartsWith("Waiting until", line, StringComparison.Ordinal);
            Assert.Equal("1", await GetAsync("deployment/" + Installer, ".spec.replicas"));

            await _server.KubectlAsync("-n", _namespace, "patch", Cluster, "--subresource=status", "--type=merge", "-p", Ready);
            await pod.WaitForExitAsync().WaitAsync(Eventually.Timeout);
        }
        finally
        {
            pod.Kill(entireProcessTree: true);
        }

        Deploy();
        Assert.Equal("0", await GetAsync("deployment/" + Installer, ".spec.replicas"));
    }

    /// <summary>This API server collects no garbage, which a real one may not have done yet either.</summary>
    [Fact]
    public async Task A_deleted_cluster_comes_back_with_an_upgrade_and_not_with_a_pod()
    {
        await StartPodAsync(_installed.Operator);
        await StartPodAsync(Deploy().Single("Deployment", Installer));
        string owner = await GetAsync("deployment/" + Installer, ".metadata.ownerReferences[0].uid");
        Assert.Equal(await GetAsync(Cluster, ".metadata.uid"), owner);

        await _server.KubectlAsync("-n", _namespace, "delete", Cluster);
        await StartPodAsync(_installed.Operator);
        Assert.Empty(await GetAsync(Cluster, ".metadata.uid"));

        await StartPodAsync(Deploy().Single("Deployment", Installer + "-3"));
        Assert.NotEmpty(await GetAsync(Cluster, ".metadata.uid"));
    }

    [Fact]
    public async Task A_pod_that_starts_during_an_uninstall_creates_no_cluster()
    {
        await StartPodAsync(_installed.Operator);
        Assert.NotEmpty(await GetAsync(Cluster, ".metadata.uid"));

        await StartPodAsync(Assert.Single(_installed.Hooks, hook => hook.Kind == "Job"), "containers");
        await StartPodAsync(_installed.Operator);
        Assert.Empty(await GetAsync(Cluster, ".metadata.uid"));
    }

    [Fact]
    public async Task The_operator_gives_a_restored_installer_its_owner_again()
    {
        await _server.ApplyAsync(_namespace, _installed.ClusterYaml());
        await StartPodAsync(_installed.Operator);
        string owner = await GetAsync("deployment/" + Installer, ".metadata.ownerReferences[0].uid");
        Assert.Equal(await GetAsync(Cluster, ".metadata.uid"), owner);
    }

    private Charts Deploy() => Charts.Deploy(_server, _namespace, "--set", "crds.install=false,server.replicas=1");

    private Task<string> GetAsync(string name, string field) =>
        _server.KubectlAsync("-n", _namespace, "get", name, "--ignore-not-found", "-o", $"jsonpath={{{field}}}");

    private async Task StartPodAsync(Manifest workload, string containers = "initContainers")
    {
        ShellResult result = await _shell.RunAsync(CommandOf(workload, containers));
        Assert.True(result.ExitCode == 0, result.Error);
    }

    /// <summary>The shell's folder stands for all volumes of the pod.</summary>
    private string CommandOf(Manifest workload, string containers)
    {
        string script = workload.Text($"spec.template.spec.{containers}[0].args[0]")
            .Replace("/var/run/secrets/kubernetes.io/serviceaccount", ".", StringComparison.Ordinal)
            .Replace("/tmp/answer", "answer", StringComparison.Ordinal)
            .Replace("@/cluster/", "@", StringComparison.Ordinal);
        return $"set -eu; export no_proxy='*' KUBERNETES_SERVICE_HOST={_address.Host} KUBERNETES_SERVICE_PORT={_address.Port}\n{script}";
    }
}
