using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Election;
using K8sConsul.Entities;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Injection;
using K8sConsul.Operator.Objects;
using K8sConsul.Operator.Reconcilers;
using K8sConsul.Operator.Tests.GatewayApi;
using K8sConsul.Operator.Tests.Simulation;

namespace K8sConsul.Operator.Tests.Reconciliation;

/// <summary>The machine is suspended for 300 days, which the monotonic clock does not count. Then half a minute passes.</summary>
public sealed class SuspendTests
{
    private readonly ManualTime _time = new(DateTimeOffset.UtcNow);
    private readonly ConsulCluster _cluster = new() { Metadata = new() { Name = "consul", NamespaceProperty = "default", Uid = "u" } };

    [Fact]
    public async Task The_certificates_of_a_cluster_are_renewed()
    {
        using var server = new SimulatedApiServer(_time);
        using KubeApi api = server.Connect();
        _cluster.Spec.Tls.Mode = "auto";
        var consul = new ScriptedConsul();
        var pods = new PodStopper(api, new SuccessorCheck(api, _time));
        var writer = new CredentialWriter(api, consul, new ObjectApplier(api, static _ => true, _time), pods, _time);
        var reconciler = new CredentialReconciler(api, consul, writer, _time);
        string name = Context().Layout.ServerCertificateSecretName;

        await AssertRenewsAsync(reconciler, () => server.Find(KubeResources.Secrets, name)!);
    }

    [Fact]
    public async Task The_certificate_of_the_webhook_is_renewed()
    {
        await using ObjectServer server = await ObjectServer.StartAsync();
        _cluster.Spec.Registrator.ReadinessGate = true;
        _cluster.SetAnnotation(EntityClaims.Annotation, "default");
        server.Objects["/" + ConsulCluster.Resource.Path(inNamespace: null, "consul")] = KubeJson.Serialize(_cluster);
        server.Objects["/version"] = """{"gitVersion": "v1.31.2"}""";
        string path = "/" + KubeResources.Secrets.Path("default", WebhookCertificate.SecretName);

        await AssertRenewsAsync(
            new ReadinessGateReconciler(server.Api, _time), () => KubeJson.Deserialize<V1Secret>(server.Objects[path]));
    }

    private async Task AssertRenewsAsync(ISubReconciler reconciler, Func<V1Secret> read)
    {
        DateTime first = await ExpiryAsync();
        Assert.Equal(first, await ExpiryAsync());

        _time.Suspend(TimeSpan.FromDays(300));

        Assert.InRange((await ExpiryAsync() - first).TotalDays, 300, 301);

        async Task<DateTime> ExpiryAsync()
        {
            _time.Advance(TimeSpan.FromSeconds(30));
            await reconciler.ReconcileAsync(Context(), TestContext.Current.CancellationToken);
            return CertificateCheck.ExpiryOf(read().RequiredEntry(ClusterCertificates.CertificateEntry));
        }
    }

    private ReconcileContext Context()
    {
        var layout = new ClusterLayout(_cluster, "consul") { Platform = new Platform { Webhook = new WebhookEndpoint("webhook") } };
        return new ReconcileContext(new ClusterState { Layout = layout, Now = _time.GetUtcNow().UtcDateTime }, "image");
    }
}
