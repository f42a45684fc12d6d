namespace K8sConsul.Chart.Tests;

/// <summary>An upgrade with <c>--set</c> drops all earlier values. That must take nothing from what runs.</summary>
public sealed class MissingValueTests : IAsyncLifetime
{
    private const string Mesh = "connectInject.enabled=true,connectInject.default=true,connectInject.transparentProxy.defaultEnabled=true";

    private KubeApiServer _server = null!;
    private string _namespace = "";

    public async ValueTask InitializeAsync()
    {
        _server = await KubeApiServer.SharedAsync();
        _namespace = await _server.CreateNamespaceAsync();
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public void Each_lost_value_is_named_and_an_explicit_one_and_a_rollback_pass()
    {
        string[] switches =
        [
            "client.enabled", "connectInject.default", "connectInject.enabled", "connectInject.transparentProxy.defaultEnabled",
            "gatewayApi.enabled", "global.acls.manageSystemACLs", "global.gossipEncryption.autoGenerate", "global.peering.enabled",
            "global.tls.enabled", "ingressGateways.enabled", "meshGateway.enabled", "networkPolicy.enabled", "terminatingGateways.enabled",
        ];
        Deploy("server.replicas=1");
        Deploy(string.Join(',', switches.Select(path => path + "=true")) + ",server.replicas=3,server.storage=1Gi");

        string refusal = Refusal("operator.image=next");
        Assert.Equal([.. switches[..^1], "server.replicas", "server.storage", switches[^1]], Charts.Reported(refusal, "ERROR: "));
        Assert.Contains("pass server.replicas=3, or 1 if you want that", refusal, StringComparison.Ordinal);
        Assert.Contains("helm get values consul -n " + _namespace, refusal, StringComparison.Ordinal);

        string off = string.Join(',', switches.Select(path => path + "=false")) + ",server.replicas=1,server.storage=10Gi";
        Assert.Equal("false", Deploy(off, "--dry-run=server").Cluster().Text("spec.agents.enabled"));
        Helm.Run("rollback", "consul", "1", "--kubeconfig", _server.Kubeconfig, "-n", _namespace);
    }

    [Theory]
    [InlineData("global.name=mine", "global.name=mine")]
    [InlineData("global.datacenter=dc2", "global.datacenter=dc2\n")]
    [InlineData("cni.enabled=true", "cni.enabled=true")]
    [InlineData("server.bootstrapExpect=3", "server.replicas=3")]
    [InlineData("cluster.create=true,cluster.spec.acl.enabled=true", "global.acls.manageSystemACLs=true")]
    [InlineData("global.gossipEncryption.secretName=a,global.gossipEncryption.secretKey=b", "global.gossipEncryption.secretName=a")]
    public void The_refusal_says_what_to_pass(string installed, string expected)
    {
        Deploy(installed);
        Assert.Contains("pass " + expected, Refusal("operator.image=next"), StringComparison.Ordinal);
    }

    /// <summary>Whoever passes only the switches that a refusal names must not lose what they select.</summary>
    [Theory]
    [InlineData("server.replicas=1", "dns.forwarding=manage", "dns.forwarding")]
    [InlineData(Mesh, "connectInject.namespaceSelector.matchLabels.a=b", "connectInject.namespaceSelector")]
    [InlineData(Mesh, "connectInject.k8sAllowNamespaces={shop}", "connectInject.k8sAllowNamespaces")]
    [InlineData(Mesh, "connectInject.identities[0].namespace=a,connectInject.identities[0].services={b}", "connectInject.identities")]
    [InlineData(Mesh, "connectInject.defaultNamespace=east", "connectInject.defaultNamespace")]
    [InlineData(Mesh, "connectInject.defaultNamespace=", "connectInject.defaultNamespace")]
    [InlineData(Mesh + ",connectInject.k8sAllowNamespaces={a,b}", "connectInject.k8sDenyNamespaces={b}", "connectInject.k8sDenyNamespaces")]
    [InlineData("gatewayApi.enabled=true", "gatewayApi.serviceType=ClusterIP", "gatewayApi.serviceType")]
    [InlineData("gatewayApi.enabled=true", "gatewayApi.controllerName=example.com/edge", "gatewayApi.controllerName")]
    [InlineData("cni.enabled=true", "cni.binDir=/home/kubernetes/bin", "cni.binDir")]
    [InlineData("gatewayApi.enabled=true", "gatewayApi.replicas=5", "gatewayApi.replicas")]
    [InlineData("gatewayApi.enabled=true,gatewayApi.trustedProxies={::1}", "gatewayApi.proxyProtocol=true", "gatewayApi.proxyProtocol")]
    [InlineData(Mesh + ",ingressGateways.enabled=true", "ingressGateways.gateways[0].name=edge", "ingressGateways.gateways")]
    [InlineData("global.tls.enabled=true", "server.serverCert.secretName=a", "server.serverCert.secretName")]
    [InlineData("global.gossipEncryption.secretName=", "global.gossipEncryption.autoGenerate=true", "global.gossipEncryption.autoGenerate")]
    [InlineData("cluster.existing.name=mine", "syncCatalog.enabled=true", "syncCatalog.enabled")]
    [InlineData("operator.replicas=1", "operator.watchNamespaces={default}", "operator.watchNamespaces")]
    public void One_lost_value_among_others_is_refused(string kept, string lost, string expected)
    {
        Deploy($"{kept},{lost}");
        Assert.Equal([expected], Charts.Reported(Refusal(kept), "ERROR: "));
    }

    [Theory]
    [InlineData("server.replicas=1,global.logLevel=debug,dns.forwarding=off", "operator.image=next")]
    [InlineData(Mesh + ",ingressGateways.enabled=true,ingressGateways.defaults.replicas=2", Mesh + ",ingressGateways.enabled=true")]
    [InlineData("global.gossipEncryption.secretName=a,global.gossipEncryption.secretKey=b", "global.gossipEncryption.secretName=")]
    [InlineData("global.tls.enabled=true,server.serverCert.secretName=a", "global.tls.enabled=false")]
    [InlineData("gatewayApi.enabled=true,gatewayApi.serviceType=ClusterIP", "gatewayApi.enabled=false")]
    [InlineData("gatewayApi.enabled=true,gatewayApi.replicas=2", "gatewayApi.enabled=true")]
    [InlineData("server.replicas=3", "cluster.spec.servers.replicas=1")]
    [InlineData("global.name=mine,server.replicas=3", "cluster.create=false")]
    [InlineData(Mesh + ",connectInject.namespaceSelector.matchLabels.a=b", "connectInject.enabled=false,client.enabled=true")]
    public void An_upgrade_passes_if_it_loses_nothing_or_asks_for_the_loss(string installed, string upgraded)
    {
        Deploy(installed);
        Assert.NotEmpty(Deploy(upgraded).Objects);
    }

    [Fact]
    public async Task Servers_that_kubectl_has_added_count_when_the_spec_would_be_applied_again()
    {
        await _server.ApplyAsync(_namespace, Deploy("cluster.create=true").ClusterYaml());
        await _server.KubectlAsync("-n", _namespace, "scale", "consulcluster/consul-consul", "--replicas=5");

        Deploy("operator.image=next");
        Assert.Contains("pass server.replicas=5", Refusal("global.logLevel=debug"), StringComparison.Ordinal);
    }

    private Charts Deploy(string set, params string[] more) =>
        Charts.Deploy(_server, _namespace, ["--set", "crds.install=false," + set, .. more]);

    private string Refusal(string set) => Assert.Throws<HelmException>(() => Deploy(set)).Message;
}
