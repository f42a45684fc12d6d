using k8s.Models;
using K8sConsul.Contracts.Model;
using K8sConsul.Registrator.Sync;
using K8sConsul.Registrator.Sync.ToKubernetes;

namespace K8sConsul.Registrator.Tests.Sync;

public sealed class ToKubernetesTests
{
    private static readonly SyncSettings Mine = new() { Owner = "me", WriteNamespace = "shop" };
    private static readonly SyncSettings Theirs = Mine with { Owner = "me-too" };

    private readonly List<string> _warnings = [];

    [Fact]
    public void Services_from_Kubernetes_the_servers_and_invalid_names_are_left_out()
    {
        string[] names = ["consul", "DB", "db", "Web", "web", "a_b", "1st", "end-", new string('a', 64)];
        var catalog = names.ToDictionary(name => name, name => new List<string> { name == "web" ? "k8s" : "v1" });
        Assert.Equal(["db"], ServiceObjects.Select(catalog, Mine, _warnings.Add));
        Assert.Equal(4, _warnings.Count);
        Assert.Equal(["db", "1st"], ServiceObjects.Select(catalog, Mine with { KubePrefix = "c-" }, _warnings.Add));
    }

    [Fact]
    public void Slices_are_split_by_family_port_and_size_and_hold_only_what_the_API_accepts()
    {
        string[] refused = ["db.example.org", "127.0.0.1", "0.0.0.0", "169.254.0.1", "::1", "fe80::1"];
        ServiceEntry[] instances =
        [
            .. Enumerable.Range(1, 101).Select(number => Instance($"10.0.0.{number}", 80)),
            Instance("10.0.0.1", 80), Instance("", 81), Instance("2001:DB8::1", 80), .. refused.Select(address => Instance(address, 80)),
        ];
        var objects = ServiceObjects.Headless("db", instances, Mine, _warnings.Add);
        Assert.Equal(
            [("db-ipv4-80-0", 100), ("db-ipv4-80-1", 1), ("db-ipv4-81-0", 1), ("db-ipv6-80-0", 1)],
            objects.Slices.Select(slice => (slice.Name(), slice.Endpoints.Count)));
        Assert.Equal(refused.Length, _warnings.Count);

        var reordered = ServiceObjects.Headless("db", Enumerable.Reverse(instances), Mine, _warnings.Add);
        Assert.Equivalent(KubePlan.For([], [], [], "me"), KubePlan.For([reordered], [objects.Service], objects.Slices, "me"), strict: true);
    }

    [Fact]
    public void The_plan_changes_only_its_own_Services_and_attaches_no_slice_to_another()
    {
        ServiceObjects[] desired =
        [
            Headless("new"), Headless("taken"), ServiceObjects.ExternalName("retyped", Mine),
            ServiceObjects.ExternalName("moved", Mine with { Domain = "example" }),
        ];
        ServiceObjects[] observed =
        [
            ServiceObjects.ExternalName("taken", Theirs), ServiceObjects.ExternalName("theirs", Theirs), Headless("retyped"),
            ServiceObjects.ExternalName("moved", Mine), ServiceObjects.ExternalName("gone", Mine),
        ];
        var plan = KubePlan.For(desired, [.. observed.Select(one => one.Service)], observed.SelectMany(one => one.Slices), "me");
        Assert.Equal("new", Assert.Single(plan.Services.Create).Name());
        Assert.Equal("moved.service.example", Assert.Single(plan.Services.Update).Desired.Spec.ExternalName);
        Assert.Equal(["gone", "retyped"], plan.Services.Delete.Select(service => service.Name()));
        Assert.Equal(["taken"], plan.Services.Conflicts);
        Assert.Empty(plan.Slices.Create);
        Assert.Equal("retyped-ipv4-80-0", Assert.Single(plan.Slices.Delete).Name());
    }

    private static ServiceEntry Instance(string address, int port) =>
        new() { Node = new CatalogNode { Address = "10.9.0.1" }, Service = new NodeService { Address = address, Port = port } };

    private ServiceObjects Headless(string name) => ServiceObjects.Headless(name, [Instance("10.0.0.1", 80)], Mine, _warnings.Add);
}
