using k8s.Models;
using K8sConsul.Contracts.Model;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Tests.Reconciliation;
using K8sConsul.Registrator.Pods;
using K8sConsul.Registrator.Reconciliation;

namespace K8sConsul.Operator.Tests.Injection;

/// <summary><c>kubectl debug --copy-to</c> creates a pod with the spec of another, and without its labels and annotations.</summary>
public sealed class PodCopiesTests
{
    private static readonly InjectionContext _context = new(
        new ClusterLayout(
            Yaml.To<ConsulCluster>("{metadata: {name: consul, namespace: east}, spec: {mesh: {enabled: true, transparentProxy: true}}}"),
            "consul"),
        "image",
        HasNativeSidecars: true);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_copy_calls_its_upstreams_under_the_name_of_its_original_and_takes_no_requests(bool hasNativeSidecars)
    {
        V1Pod original = Injected(Original(), _context with { HasNativeSidecars = hasNativeSidecars });
        V1Pod copy = CopyOf(original);
        Assert.Null(PodCopies.PatchOf(original));

        copy = JsonPatch.Apply(copy, PodCopies.PatchOf(copy)!.ToJson());

        var settings = new PodSettings { Node = "n1", ClusterId = "test", Mesh = _context.Identities };
        DesiredService proxy = Assert.Single(PodServices.Of(copy, new Dictionary<string, string>(), settings, default).Services);
        ServiceProxy registered = proxy.Registration.Proxy!;
        Assert.Equal(("n1:default.copy:shop-sidecar-proxy", HealthCheck.Critical), (proxy.Registration.ID, proxy.Reported!.Status));
        Assert.Equal(("transparent", "db"), (registered.Mode, Assert.Single(registered.Upstreams!).DestinationName));
        Assert.Equal("$(A)", registered.Config!["note"].GetString());
        Assert.Null(copy.GetAnnotation("prometheus.io/scrape"));
        Assert.Null(PodCopies.PatchOf(copy));
        Assert.True(LateContainers.PatchOf(copy).IsEmpty);
    }

    [Fact]
    public void A_copy_that_the_webhook_cannot_repair_is_told_what_to_do()
    {
        V1Pod large = Original();
        large.SetAnnotation(MeshAnnotations.Prefix + "proxy-config-map", $$"""{"note": "{{new string('a', 20_000)}}"}""");
        V1Pod copy = CopyOf(Injected(large, _context));

        Assert.Null(PodCopies.PatchOf(copy));
        Assert.Contains("--keep-annotations", MissingProxy.WarningOf(copy, inNamespace: null, _context.Identities)?.Message);
        Assert.Contains("--keep-annotations", Assert.Throws<InjectionException>(() => PodInjector.Inject(copy, _context)).Message);
    }

    [Fact]
    public void A_copy_without_init_containers_can_get_a_new_sidecar()
    {
        V1Pod copy = CopyOf(Injected(Original(), _context));
        copy.Spec.InitContainers = null;
        copy.Spec.Volumes[0] = new V1Volume { Name = AgentConnection.VolumeName, EmptyDir = new() };
        Assert.NotNull(Assert.Single(Injected(copy, _context).Spec.Volumes).Projected);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("[]")]
    [InlineData("{")]
    public void A_changed_variable_is_refused(string? value)
    {
        V1Pod copy = CopyOf(Injected(Original(), _context));
        copy.Spec.InitContainers[1].Env[^1].Value = value;
        Assert.Throws<InjectionException>(() => PodCopies.PatchOf(copy));
    }

    private static V1Pod Original() => Yaml.To<V1Pod>("""
        metadata:
          namespace: default
          labels: {app: shop}
          annotations:
            consul.hashicorp.com/connect-service-upstreams: "db:5432"
            consul.hashicorp.com/enable-metrics: "true"
            consul.hashicorp.com/proxy-config-map: '{"note": "$(A)"}'
        spec: {containers: [{name: main, ports: [{containerPort: 80}], readinessProbe: {httpGet: {port: 80}}}]}
        """);

    private static V1Pod CopyOf(V1Pod pod) => new()
    {
        Metadata = new() { NamespaceProperty = pod.Namespace(), Name = "copy", Uid = "copy" },
        Spec = pod.Spec,
        Status = new() { Phase = "Pending", PodIP = "10.0.0.1" },
    };

    private static V1Pod Injected(V1Pod pod, InjectionContext context) => JsonPatch.Apply(pod, PodInjector.Inject(pod, context).Patch);
}
