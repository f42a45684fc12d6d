using k8s.Models;
using K8sConsul.Entities;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Mesh;
using K8sConsul.Operator.GatewayApi.Core;

namespace K8sConsul.Operator.Tests.GatewayApi;

/// <summary>The parametersRef of a Gateway and of its class.</summary>
public sealed class ParameterTests
{
    private const string Kind = "group: k8sconsul.io, kind: GatewayParameters";
    private const string Refused = "Accepted:InvalidParameters Programmed:Invalid";

    private readonly Scene _scene = new(more: $"infrastructure: {{parametersRef: {{{Kind}, name: own}}}}");

    [Fact]
    public void Each_field_comes_from_the_Gateway_or_else_its_class_or_else_the_chart()
    {
        _scene.Settings.GenerateRequestId = true;
        _scene.Settings.TrustedProxies = ["192.0.2.1"];
        SetClass("namespace: bank");
        Add("bank/shared", "replicas: 3, externalTrafficPolicy: Local, trustedProxies: [10.0.0.0/8], resources: {limits: {cpu: 2}}");
        Add("shop/own", "replicas: 5, serviceType: NodePort, proxyProtocol: true");

        var parts = new GatewayParts(_scene.Plan);
        V1DeploymentSpec deployment = parts.Deployment("image").Spec;
        Assert.Equal((5, "2"), (deployment.Replicas, deployment.Template.Spec.Containers[0].Resources.Limits["cpu"].ToString()));
        Assert.Equal(("NodePort", "Local"), (parts.Service().Spec.Type, parts.Service().Spec.ExternalTrafficPolicy));
        GatewayForwarding forwarding = _scene.Plan.Model.Forwarding!;
        Assert.Equal("10.0.0.0/8", Assert.Single(forwarding.TrustedProxies));
        Assert.Equal((true, true), (forwarding.ProxyProtocol, forwarding.GenerateRequestId));
    }

    [Theory]
    [InlineData("true", true, false)]
    [InlineData("false", false, false)]
    [InlineData("yes", false, true)]
    public void An_annotation_makes_the_guards_exact(string value, bool isExact, bool isRefused)
    {
        Add("shop/own", "replicas: 1");
        _scene.Gateway.Metadata.Annotations = new Dictionary<string, string> { ["k8sconsul.io/exact-guards"] = value };

        Assert.Equal((isExact, isRefused), (_scene.Plan.Model.ExactGuards, _scene.Plan.Refusal is not null));
    }

    [Fact]
    public void A_load_balancer_can_be_limited_to_some_clients()
    {
        Add("shop/own", "loadBalancerSourceRanges: [192.0.2.0/24]");
        Assert.Equal(["192.0.2.0/24"], new GatewayParts(_scene.Plan).Service().Spec.LoadBalancerSourceRanges);
        Assert.Null(_scene.Plan.Model.Forwarding);
    }

    [Theory]
    [InlineData("image: other", "spec.image")]
    [InlineData("serviceAccountName: admin", "spec.serviceAccountName")]
    [InlineData("externalIPs: [10.0.0.1]", "spec.externalIPs")]
    [InlineData("replicas: many", "spec.replicas")]
    [InlineData("replicas: 1001", "replicas")]
    [InlineData("serviceType: ExternalName", "serviceType")]
    [InlineData("serviceType: ClusterIP, externalTrafficPolicy: Local", "externalTrafficPolicy")]
    [InlineData("serviceType: NodePort, loadBalancerSourceRanges: [10.0.0.0/8]", "loadBalancerSourceRanges")]
    [InlineData("loadBalancerSourceRanges: [10.0.0.1]", "prefix length")]
    [InlineData("trustedProxies: [balancer]", "balancer")]
    [InlineData("trustedProxies: [null]", "trustedProxies")]
    [InlineData("proxyProtocol: true", "TrustedProxies")]
    public void Parameters_that_cannot_take_effect_are_refused(string spec, string named)
    {
        Add("shop/own", spec);
        Assert.Equal(Refused, Scene.Faults(_scene.Status.Conditions));
        Assert.Contains(named, _scene.Plan.Refusal!.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("namespace: shop")]
    public void A_class_without_its_parameters_is_refused_with_its_Gateways(string inNamespace)
    {
        GatewayClass gatewayClass = SetClass(inNamespace);
        Add("bank/shared", "");
        Add("shop/own", "");
        GatewayClassStatus status = GatewayApiStatus.OfClass(gatewayClass, _scene.Input, Scene.Now);
        Assert.Equal("Accepted:InvalidParameters", Scene.Faults(status.Conditions));
        Assert.Equal(Refused, Scene.Faults(_scene.Status.Conditions));
    }

    [Fact]
    public void Running_pods_keep_their_trusted_proxies_while_the_parameters_are_invalid()
    {
        Add("shop/own", "trustedProxies: [10.0.0.0/8], proxyProtocol: true");
        V1Deployment written = new GatewayParts(_scene.Plan).Deployment("image");
        _scene.Add<V1Deployment>("Deployment", "shop/edge-gateway").Metadata.Annotations = written.Metadata.Annotations;
        Assert.DoesNotContain(GatewayParts.ForwardingAnnotation, written.Spec.Template.Metadata.Annotations.Keys);

        Add("shop/own", "trustedProxys: [10.0.0.0/16]");
        GatewayForwarding forwarding = _scene.Plan.Model.Forwarding!;
        Assert.Equal(("10.0.0.0/8", true), (Assert.Single(forwarding.TrustedProxies), forwarding.ProxyProtocol));
    }

    private void Add(string key, string spec) => _scene.Add<MeshResource>("GatewayParameters", key, $"spec: {{{spec}}}");

    private GatewayClass SetClass(string inNamespace) => _scene.Add<GatewayClass>(
        "GatewayClass",
        "/ours",
        $"spec: {{controllerName: k8sconsul.io/gateway-controller, parametersRef: {{{Kind}, name: shared, {inNamespace}}}}}");
}
