using System.Net;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Tests.GatewayApi;
using K8sConsul.Operator.Tests.Reconciliation;
using Microsoft.Extensions.Logging.Abstractions;

namespace K8sConsul.Operator.Tests.Injection;

/// <summary>The leader stores which mesh came first, and the webhook of another replica reads it.</summary>
public sealed class SecondMeshTests
{
    private const string ClaimsPath = "/api/v1/namespaces/default/configmaps/" + MeshClaimStore.ConfigMapName;
    private const string ByDefault = "injectByDefault: true";

    private readonly ManualTime _time = new();

    [Theory]
    [InlineData(ByDefault, "", "", true)]
    [InlineData(ByDefault + ", namespaceSelector: {matchLabels: {team: a}}", ByDefault, "team", true)]
    [InlineData(ByDefault + ", namespaceSelector: {matchLabels: {'not a key': a}}", ByDefault, "team", true)]
    [InlineData("", ByDefault, DefaultInjection.NamespaceLabel, true)]
    [InlineData("", ByDefault, "", false)]
    [InlineData(ByDefault + ", namespaceSelector: {matchLabels: {team: b}}", ByDefault, "team", false)]
    public async Task Only_the_first_mesh_decides_on_injection_by_default(string first, string second, string label, bool isInjected)
    {
        await using ObjectServer server = await StartAsync(label);
        ConsulCluster[] both = [Cluster("a-second", second), Cluster("first", first)];
        await StoreOf(server).UpdateAsync([both[1]], default);
        await StoreOf(server).UpdateAsync(both, default);

        InjectionResult result = await AdmitAsync(server, both);

        Assert.Equal(isInjected ? "east/first" : null, MeshPod.ClusterOf(JsonPatch.Apply(Pod(), result.Patch)));
        Assert.Equal(isInjected ? 0 : 1, result.Warnings.Count(it => it.Contains("gets no proxy", StringComparison.Ordinal)));
        Assert.DoesNotContain(server.Requests, request => request.EndsWith("/pods", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Without_the_right_to_read_the_claims_one_mesh_works_and_two_are_ambiguous()
    {
        await using ObjectServer server = await StartAsync();
        server.Failures[ClaimsPath] = HttpStatusCode.Forbidden;
        ConsulCluster[] both = [Cluster("first", ByDefault), Cluster("second")];

        Assert.Contains("east/first", (await AdmitAsync(server, both[0])).Patch);
        await Assert.ThrowsAsync<InjectionException>(() => AdmitAsync(server, both));

        MeshClaimStore store = StoreOf(server);
        await Assert.ThrowsAsync<KubeApiException>(() => store.UpdateAsync(both, default));
        Assert.Empty(store.Current.All);
    }

    [Fact]
    public async Task The_store_is_silent_without_a_change_restores_a_lost_record_and_ends_three_days_after_the_last_mesh()
    {
        await using ObjectServer server = await StartAsync();
        ConsulCluster[] both = [Cluster("first"), Cluster("second")];
        MeshClaimStore store = StoreOf(server);
        await store.UpdateAsync([both[0]], default);
        await store.UpdateAsync(both, default);
        Assert.True(server.Objects.TryRemove(ClaimsPath, out string? written));

        server.Requests.Clear();
        await store.UpdateAsync(both, default);
        Assert.Empty(server.Requests);

        _time.Advance(TimeSpan.FromMinutes(1));
        await store.UpdateAsync(both, default);
        Assert.Equal(written, server.Objects[ClaimsPath]);

        MeshClaimStore successor = StoreOf(server);
        await successor.LoadAsync(default);
        Assert.Equal(store.Current.ToJson(), successor.Current.ToJson());
        await successor.UpdateAsync([], default);
        Assert.DoesNotContain("DELETE " + ClaimsPath, server.Requests);
        _time.Advance(TimeSpan.FromDays(3));
        await successor.UpdateAsync([], default);
        Assert.Contains("DELETE " + ClaimsPath, server.Requests);
    }

    private static async Task<ObjectServer> StartAsync(string label = "")
    {
        ObjectServer server = await ObjectServer.StartAsync();
        var shop = new V1Namespace { Metadata = new() { Name = "shop" } };
        if (label.Length > 0)
        {
            shop.SetLabel(label, label == "team" ? "a" : "true");
        }

        server.Objects["/api/v1/namespaces/shop"] = PodPatch.ToNode(shop).ToJsonString();
        server.Objects["/version"] = """{"major": "1", "minor": "34", "gitVersion": "v1.34.0"}""";
        return server;
    }

    private static ConsulCluster Cluster(string name, string mesh = "")
    {
        ConsulCluster cluster = Yaml.To<ConsulCluster>($"spec: {{mesh: {{enabled: true, {mesh}}}}}");
        cluster.Metadata = new() { NamespaceProperty = "east", Name = name };
        return cluster;
    }

    private static V1Pod Pod() => Yaml.To<V1Pod>("{metadata: {namespace: shop}, spec: {containers: [{name: web}]}}");

    private static async Task<InjectionResult> AdmitAsync(ObjectServer server, params ConsulCluster[] clusters)
    {
        var request = new JsonObject { ["namespace"] = "shop", ["object"] = PodPatch.ToNode(Pod()) };
        var admission = new PodAdmission(server.Api, () => clusters, Platform.Default, "image");
        return Assert.IsType<InjectionResult>(await admission.InjectAsync(request, byDefault: true, default));
    }

    private MeshClaimStore StoreOf(ObjectServer server) => new(server.Api, _time, NullLogger.Instance);
}
