using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Reconcilers;
using K8sConsul.Operator.Tests.Reconciliation;

namespace K8sConsul.Operator.Tests.Injection;

/// <summary>Several meshes include the namespace shop.</summary>
public sealed class PodMeshTests
{
    private static readonly ConsulCluster _old = Cluster("old", day: 1);
    private static readonly ConsulCluster _new = Cluster("new", day: 2);

    [Theory]
    [InlineData(null, "", "old")]
    [InlineData(null, "old", "old")]
    [InlineData(null, "new", "new")]
    [InlineData(null, "new old", "old")]
    [InlineData(null, "deleted", "old")]
    [InlineData("east/new", "old", "new")]
    [InlineData("new", "", "new")]
    public void A_pod_follows_its_annotation_then_the_pods_of_its_account_and_then_the_oldest_cluster(
        string? annotation, string meshesOfSiblings, string expected)
    {
        V1Pod[] siblings =
            [.. meshesOfSiblings.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(name => Injected(Pod(), Cluster(name, day: 0)))];

        Assert.Equal(expected, Choose(Pod(annotation), [_new, _old], siblings));
    }

    [Fact]
    public void A_pod_that_has_named_its_cluster_takes_no_others_there() =>
        Assert.Equal("old", Choose(Pod(), [_new, _old], Injected(Pod("east/new"), _new)));

    [Fact]
    public void A_pod_is_refused_if_no_cluster_comes_first_or_none_fits()
    {
        ConsulCluster[] clusters = [Cluster("twin", day: 1), _old, _new, Cluster("elsewhere", day: 0, "namespaces: [bank]")];

        Assert.EndsWith("east/old or east/twin", Assert.Throws<InjectionException>(() => Choose(Pod(), clusters)).Message);
        Assert.StartsWith("no ConsulCluster", Assert.Throws<InjectionException>(() => Choose(Pod("elsewhere"), clusters)).Message);
        Assert.Equal("twin", Choose(Pod(), clusters, Injected(Pod(), clusters[0])));
    }

    [Theory]
    [InlineData("", "", true)]
    [InlineData("namespaces: [shop]", "", true)]
    [InlineData("", "namespaces: [shop]", true)]
    [InlineData("namespaces: [bank, shop]", "namespaces: [shop, drill]", true)]
    [InlineData("namespaces: [shop]", "namespaces: [drill]", false)]
    [InlineData("", "namespaces: [kube-system]", false)]
    [InlineData("", "namespaces: []", false)]
    public void Only_the_newer_cluster_reports_an_overlap(string older, string newer, bool overlaps)
    {
        ConsulCluster[] clusters = [Cluster("old", day: 1, older), Cluster("new", day: 2, newer)];

        Assert.Null(MeshOverlap.Of(clusters[0], clusters));
        Assert.Equal(overlaps, MeshOverlap.Of(clusters[1], clusters)?.Message.Contains("east/old", StringComparison.Ordinal) == true);
    }

    private static string Choose(V1Pod pod, ConsulCluster[] clusters, params V1Pod[] siblings) =>
        PodMesh.Choose(pod, PodMesh.Fitting(pod, clusters), siblings).Name();

    private static ConsulCluster Cluster(string name, int day, string mesh = "")
    {
        ConsulCluster cluster = Yaml.To<ConsulCluster>($"spec: {{mesh: {{enabled: true, {mesh}}}}}");
        cluster.Metadata = new() { NamespaceProperty = "east", Name = name, CreationTimestamp = DateTime.UnixEpoch.AddDays(day) };
        return cluster;
    }

    private static V1Pod Pod(string? annotation = null)
    {
        V1Pod pod = Yaml.To<V1Pod>("{metadata: {namespace: shop}, spec: {containers: [{name: web}]}}");
        if (annotation is not null)
        {
            pod.SetAnnotation(MeshAnnotations.Cluster, annotation);
        }

        return pod;
    }

    private static V1Pod Injected(V1Pod pod, ConsulCluster cluster)
    {
        var context = new InjectionContext(new ClusterLayout(cluster, cluster.Name()), "image", HasNativeSidecars: true);
        return JsonPatch.Apply(pod, PodInjector.Inject(pod, context).Patch);
    }
}
