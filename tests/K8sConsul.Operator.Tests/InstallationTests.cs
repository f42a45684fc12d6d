using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Election;
using K8sConsul.Entities;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Tests;

/// <summary>Which objects an installation of the operator works on.</summary>
[CiTier]
public sealed class InstallationTests : NamespaceTest
{
    /// <summary>The schema allows it, but it is nested too deeply to be decoded.</summary>
    internal static readonly string UnreadableSpec =
        "{servers: {config: " + string.Concat(Enumerable.Repeat("{a: ", 80)) + "1" + new string('}', 82);

    [Fact]
    public async Task The_program_works_with_namespaced_RBAC_beside_unreadable_and_foreign_clusters()
    {
        await ApplyClusterAsync("{name: listed}", UnreadableSpec);
        await ApplyClusterAsync("{name: foreign, annotations: {k8sconsul.io/operator: elsewhere}}", "{}");
        await ApplyClusterAsync("{name: good}", "{}");
        await Api.CreateAsync(ConsulBackup.Resource, new() { Metadata = Named("nightly"), Spec = new() { Cluster = "good" } }, default);
        string url = $"http://{(Loopback.HasIPv6 ? "[::1]" : "127.0.0.1")}:{Ports.Take()}";
        await using var program = new BackgroundProcess(
            TestedProgram.Operator,
            ["--kubeconfig", await NamespacedKubeconfigAsync(), $"--watch-namespaces=forbidden,{Namespace}", "--listen", url]);
        Task HasServersAsync(string cluster) => program.WaitUntilAsync(
            cluster + " has servers",
            async () => await Api.GetAsync(KubeResources.StatefulSets, Namespace, cluster + "-server", default) is not null);

        await HasServersAsync("good");
        await IsReportedAsync("listed");
        await ApplyClusterAsync("{name: good}", UnreadableSpec);
        await IsReportedAsync("good");
        await ApplyClusterAsync("{name: listed}", "{}");
        await HasServersAsync("listed");
        await Server.KubectlAsync("-n", Namespace, "delete", "consulcluster/good");
        Assert.Null((await GetAsync(ConsulCluster.Resource, "foreign")).Metadata.Finalizers);

        using var http = new HttpClient();
        Assert.Equal("ok", await http.GetStringAsync(url + "/readyz"));
        Assert.Contains($"k8sconsul_backup_age_seconds{{backup_namespace=\"{Namespace}\"", await http.GetStringAsync(url + "/metrics"));
    }

    [Fact]
    public async Task Another_installation_takes_a_cluster_over_only_after_the_first_has_stopped()
    {
        var configuration = KubernetesClientConfiguration.BuildConfigFromConfigFile(Server.Kubeconfig);
        configuration.Namespace = Namespace;
        using var firstApi = new KubeApi(configuration, OperatorIdentity.Name, TimeProvider.System);
        var time = new FakeTimeProvider();
        var first = new EntityClaims(firstApi, OperatorIdentity.Name, time);
        var second = new EntityClaims(Api, OperatorIdentity.Name, time);
        V1ObjectMeta cluster = (await Api.CreateAsync(ConsulCluster.Resource, new() { Metadata = Named("consul") }, default)).Metadata;
        Task<bool> ClaimAsync(EntityClaims claims) => claims.TryClaimAsync(ConsulCluster.Resource, cluster, default);

        Assert.True(await ClaimAsync(first));
        Assert.True((await Assert.ThrowsAsync<KubeApiException>(() => ClaimAsync(second))).IsConflict);
        cluster = (await GetAsync(ConsulCluster.Resource, "consul")).Metadata;
        Assert.False(await ClaimAsync(second));
        for (int renewal = 0; renewal < 2; renewal++)
        {
            time.Advance(EntityClaims.TakeoverDelay);
            var lease = new V1Lease { Metadata = Named(OperatorIdentity.Name), Spec = new() { LeaseTransitions = renewal } };
            await Api.ApplyAsync(KubeResources.Leases, lease, default);
            Assert.False(await ClaimAsync(second));
        }

        time.Advance(EntityClaims.TakeoverDelay);
        Assert.True(await ClaimAsync(second));
        cluster = (await GetAsync(ConsulCluster.Resource, "consul")).Metadata;
        Assert.Equal((false, true), (first.Owns(cluster), second.Owns(cluster)));
    }

    private Task ApplyClusterAsync(string metadata, string spec) =>
        Server.ApplyAsync(Namespace, $"apiVersion: k8sconsul.io/v1alpha1\nkind: ConsulCluster\nmetadata: {metadata}\nspec: {spec}");

    private async Task IsReportedAsync(string cluster)
    {
        const string Condition = """--for=jsonpath={.status.conditions[?(@.type=="Ready")].reason}=InvalidSpec""";
        await Server.KubectlAsync("-n", Namespace, "wait", "consulcluster/" + cluster, Condition, "--timeout=55s");
        Assert.Contains(
            await ListAsync(KubeResources.Events),
            found => found.InvolvedObject.Name == cluster && found.Type == "Warning" && found.Message.Contains("spec.servers.config"));
    }
}
