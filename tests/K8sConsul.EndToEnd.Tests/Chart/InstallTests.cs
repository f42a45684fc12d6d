namespace K8sConsul.Chart.Tests;

/// <summary>Releases on a real API server, which has the CRDs already and no nodes.</summary>
public sealed class InstallTests
{
    [Fact]
    public async Task The_API_server_accepts_every_object_and_every_field_of_the_cluster()
    {
        KubeApiServer server = await KubeApiServer.SharedAsync();
        string space = await server.CreateNamespaceAsync();

        // The server lacks the Prometheus operator's CRDs.
        var chart = Charts.Deploy(server, space, "--values", Charts.EverythingFile, "--set", "monitoring.podMonitor.enabled=false");
        Assert.Equal(["monitoring.podMonitor.token.secretName"], chart.Warned);
        Assert.Equal(
            ["consul-deletion", "consul-sync-cleanup", "consul-test", "consul-uninstall-check"], chart.Hooks.Select(hook => hook.Name).Order());
        await server.ApplyAsync(space, chart.ClusterYaml());
        await server.ApplyAsync(space, Helm.Run("get", "hooks", "consul", "--kubeconfig", server.Kubeconfig, "-n", space));
    }

    [Fact]
    public async Task A_cluster_and_a_Service_of_the_user_are_not_taken_over()
    {
        KubeApiServer server = await KubeApiServer.SharedAsync();
        string space = await server.CreateNamespaceAsync();
        await server.ApplyAsync(space, """
            apiVersion: v1
            kind: List
            items:
              - {apiVersion: k8sconsul.io/v1alpha1, kind: ConsulCluster, metadata: {name: mine}, spec: {}}
              - {apiVersion: v1, kind: Service, metadata: {name: mine-ui}, spec: {ports: [{port: 80}]}}
            """);

        var chart = Charts.Deploy(server, space, "--set", "global.name=mine");
        Assert.Equal(["cluster.create", "global.name"], chart.Warned);
        Assert.Empty(chart.OfKind("ConfigMap"));
        Assert.Equal(["ui.service"], Charts.Deploy(server, space, "--set", "cluster.existing.name=mine").Warned);
    }

    [Fact]
    public async Task With_watched_namespaces_the_operator_has_rights_only_there()
    {
        KubeApiServer server = await KubeApiServer.SharedAsync();
        string own = await server.CreateNamespaceAsync();
        string watched = await server.CreateNamespaceAsync();
        var chart = Charts.Deploy(server, own, "--set", $"operator.watchNamespaces={{{watched}}},operator.manageClusterDns=true");
        Assert.All(chart.Objects, one => Assert.True(one.Has("metadata.namespace"), one.ToString()));
        Assert.Equal("--watch-namespaces=" + watched, chart.Single("Deployment").Text("spec.template.spec.containers[0].args[0]"));

        await Eventually.TrueAsync("the Roles apply", async () =>
            await CanAsync("get", "secrets", watched) && await CanAsync("patch", "configmaps/coredns", "kube-system"));
        Assert.False(await CanAsync("get", "secrets", own));
        Assert.False(await CanAsync("patch", "configmaps/kube-proxy", "kube-system"));

        async Task<bool> CanAsync(string verb, string resource, string inNamespace) => (await server.TryKubectlAsync(
            ["auth", "can-i", verb, resource, "-n", inNamespace, $"--as=system:serviceaccount:{own}:consul-operator"])).ExitCode == 0;
    }
}
