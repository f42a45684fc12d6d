using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Tests.Reconciliation;

[CiTier]
public sealed class MeshStageTests
{
    [Fact]
    public async Task A_mesh_that_is_turned_off_serves_its_last_pod_and_leaves_the_templates_as_before()
    {
        using TestCluster cluster = await TestCluster.RunningAsync("servers: {replicas: 1}, mesh: {enabled: false}");
        async Task<string> TemplatesAsync() => KubeJson.Serialize(await cluster.ServerTemplateAsync())
            + KubeJson.Serialize((await cluster.GetAsync(KubeResources.DaemonSets, "consul-client")).Spec.Template);
        string without = await TemplatesAsync();
        Assert.DoesNotContain("mesh", without);

        await cluster.ChangeAsync("mesh: {enabled: true, identities: [{namespace: shop, services: [cart, 'a|b']}]}");
        await cluster.ReconcileAsync();
        await cluster.AssertReportsAsync("MeshUnavailable", "--webhook-service");
        Assert.Equal(without, await TemplatesAsync());

        cluster.RestartOperator(platform: new Platform { Webhook = new WebhookEndpoint("webhook") });
        await cluster.RunAsync(2);
        await cluster.SettleAsync();
        await cluster.AssertReportsAsync("InvalidSpec", "\"a|b\" is not granted");
        Assert.Equal(("True", "IdentitiesNotEnforced"), (cluster.Condition("MeshReady").Status, cluster.Condition("MeshReady").Reason));
        string with = await TemplatesAsync();
        Assert.Contains("cart", with);

        await cluster.CreateAsync(KubeResources.Pods, $$"""
            metadata:
              name: web
              labels: {consul.hashicorp.com/connect-inject-status: injected}
              annotations: {consul.hashicorp.com/connect-inject-status: injected, k8sconsul.io/mesh-cluster: {{cluster.Namespace}}/consul}
            spec: {containers: [{name: consul-dataplane, image: image}]}
            """);
        await cluster.ChangeAsync("mesh: null");
        await cluster.ReconcileAsync();
        Assert.Equal(("Draining", with), (cluster.Condition("MeshReady").Reason, await TemplatesAsync()));
        Assert.Equal("Local", (await cluster.GetAsync(KubeResources.Services, "consul-local-agent")).Spec.InternalTrafficPolicy);

        await cluster.DeleteAsync(KubeResources.Pods, "web");
        await cluster.ReconcileAsync();
        Assert.Equal("Off", cluster.Condition("MeshReady").Reason);
        await cluster.SettleAsync();
        Assert.Equal(without, TestCluster.WithoutHashes(await TemplatesAsync()));
        Assert.Null(await cluster.FindAsync(KubeResources.Services, "consul-local-agent"));
    }

    [Fact]
    public async Task An_invalid_namespace_selector_is_reported_until_it_is_corrected()
    {
        string selector = Injection.NamespaceSelectorTests.TooLarge;
        using TestCluster cluster = await TestCluster.CreateAsync(
            $"servers: {{replicas: 1}}, mesh: {{enabled: true, injectByDefault: true, namespaceSelector: {{{selector}}}}}");
        cluster.RestartOperator(platform: new Platform { Webhook = new WebhookEndpoint("webhook") });
        await cluster.SettleAsync();
        await cluster.AssertReportsAsync("InvalidSpec", "mesh.namespaceSelector: it is too large");
        Assert.Equal(("False", "InvalidSpec"), (cluster.Condition("MeshReady").Status, cluster.Condition("MeshReady").Reason));

        await cluster.ChangeAndSettleAsync("mesh: {namespaceSelector: {matchLabels: {team: a}, matchExpressions: null}}");
        Assert.Equal(("True", "True"), (cluster.Condition("MeshReady").Status, cluster.Condition("SpecApplied").Status));
    }

    [Fact]
    public async Task Too_many_namespaces_are_reported_and_the_mesh_still_runs()
    {
        string names = string.Join(',', Enumerable.Range(0, WebhookConfiguration.NamespacesMax + 1).Select(number => $"n{number}"));
        using TestCluster cluster =
            await TestCluster.CreateAsync($"servers: {{replicas: 1}}, mesh: {{enabled: true, namespaces: [{names}]}}");
        cluster.RestartOperator(platform: new Platform { Webhook = new WebhookEndpoint("webhook") });
        await cluster.SettleAsync();
        await cluster.AssertReportsAsync("InvalidSpec", "mesh.namespaces: it is too long");
        Assert.Equal("True", cluster.Condition("MeshReady").Status);
    }

    [Fact]
    public async Task A_newer_cluster_reports_an_overlap_while_it_lasts_even_if_it_is_paused()
    {
        using TestCluster cluster = await TestCluster.CreateAsync("paused: true, mesh: {enabled: true}");
        cluster.Others.Add(new()
        {
            Metadata = new() { NamespaceProperty = "east", Name = "first", CreationTimestamp = DateTime.UnixEpoch },
            Spec = new() { Mesh = new() { Enabled = true } },
        });
        await cluster.ReconcileAsync();
        Assert.Equal("True", cluster.Condition("MeshOverlap").Status);
        await cluster.AssertWarnsAsync("MeshOverlap", "east/first");

        cluster.Others.Clear();
        await cluster.ReconcileAsync();
        Assert.DoesNotContain(cluster.Status.Conditions!, condition => condition.Type == "MeshOverlap");
    }

    [Theory]
    [InlineData("true", 1)]
    [InlineData("false", 0)]
    public async Task Deleting_a_cluster_warns_if_it_has_a_mesh(string enabled, int warnings)
    {
        using TestCluster cluster = await TestCluster.CreateAsync($"mesh: {{enabled: {enabled}}}");
        await cluster.FinalizeAsync();
        IReadOnlyList<Corev1Event> events = await cluster.ListAsync(KubeResources.Events);
        Assert.Equal(warnings, events.Count(it => it is { Type: "Warning", Reason: "MeshDeleted" }));
    }
}
