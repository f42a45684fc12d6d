using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.Injection;

/// <summary>The webhook asks a real API server in which mesh the pods of an account run.</summary>
[Tier(Tier.Ci)]
public sealed class SecondMeshTests : NamespaceTest
{
    private const string Asks = MeshAnnotations.Inject + ": 'true'";

    [Fact]
    public async Task An_account_stays_in_the_newer_mesh_when_an_older_cluster_gets_one()
    {
        ConsulCluster newer = Cluster("newer", day: 2);
        await Api.CreateAsync(KubeResources.Pods, await AdmitAsync("web", Asks, newer), default);

        ConsulCluster[] both = [Cluster("older", day: 1), newer];
        Assert.Equal($"{Namespace}/newer", MeshPod.ClusterOf(await AdmitAsync("web", Asks, both)));
        Assert.Equal($"{Namespace}/older", MeshPod.ClusterOf(await AdmitAsync("api", Asks, both)));
    }

    [Fact]
    public async Task Injection_by_default_of_a_newer_cluster_puts_no_pod_into_the_older_mesh()
    {
        ConsulCluster[] both = [Cluster("older", day: 1), Cluster("newer", day: 2)];
        both[1].Spec.Mesh!.InjectByDefault = true;
        Assert.Null(MeshPod.ClusterOf(await AdmitAsync("web", "", both)));

        await Server.KubectlAsync("label", "namespace", Namespace, DefaultInjection.NamespaceLabel + "=true");
        Assert.Equal($"{Namespace}/older", MeshPod.ClusterOf(await AdmitAsync("web", "", both)));
    }

    private ConsulCluster Cluster(string name, int day) => new()
    {
        Metadata = new() { NamespaceProperty = Namespace, Name = name, CreationTimestamp = DateTime.UnixEpoch.AddDays(day) },
        Spec = new() { Mesh = new() { Enabled = true } },
    };

    private async Task<V1Pod> AdmitAsync(string account, string annotations, params ConsulCluster[] clusters)
    {
        V1Pod pod = Yaml.To<V1Pod>($$"""
            metadata: {generateName: web-, namespace: {{Namespace}}, annotations: { {{annotations}} } }
            spec: {serviceAccountName: {{account}}, containers: [{name: main, image: image}]}
            """);
        var request = new JsonObject { ["namespace"] = Namespace, ["object"] = PodPatch.ToNode(pod) };
        InjectionResult? result =
            await new PodAdmission(Api, () => clusters, Platform.Default, "image").InjectAsync(request, byDefault: true, default);
        return result is null ? pod : JsonPatch.Apply(pod, result.Patch);
    }
}
