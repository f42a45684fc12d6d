namespace K8sConsul.Chart.Tests;

public sealed class GatewayValuesTests
{
    private const string Mesh =
        "connectInject: {enabled: true, transparentProxy: {defaultEnabled: false}}\nclient: {enabled: true}\ncrds: {mesh: false}\n";

    [Fact]
    public void The_defaults_are_those_of_HashiCorps_chart()
    {
        Charts chart = Charts.RenderValues(Mesh + """
            global: {peering: {enabled: true}}
            meshGateway: {enabled: true, hostNetwork: false, hostPort: null, dnsPolicy: null, serviceAccount: {annotations: null}}
            terminatingGateways: {enabled: true, defaults: {consulNamespace: default}}
            ingressGateways: {enabled: true, defaults: {terminationGracePeriodSeconds: 10, service: {additionalSpec: null}}}
            """);

        Assert.Empty(chart.Warned);
        AssertSpec(
            chart,
            "peering.enabled=true", "peering.expose=PodIP", "gateways.mesh.name=mesh-gateway", "gateways.mesh.replicas=1",
            "gateways.mesh.containerPort=8443", "gateways.mesh.service.type=LoadBalancer", "gateways.mesh.service.port=443",
            "gateways.mesh.wanAddress.source=Service", "gateways.mesh.resources.limits.memory=100Mi",
            "gateways.terminating[0].name=terminating-gateway", "gateways.terminating[0].resources.requests.cpu=100m",
            "gateways.ingress[0].name=ingress-gateway", "gateways.ingress[0].service.type=ClusterIP",
            "gateways.ingress[0].service.ports[1].port=8443");
    }

    [Fact]
    public void A_gateway_overrides_the_defaults_and_adds_to_their_annotations()
    {
        Charts chart = Charts.RenderValues(Mesh + """
            meshGateway: {enabled: true, wanAddress: {source: Static, static: edge.example.org}, service: {type: NodePort, nodePort: 30443}}
            terminatingGateways:
              enabled: true
              logLevel: DEBUG
              defaults: {replicas: 2, annotations: "a: b", nodeSelector: {pool: edge}, extraVolumes: [{type: secret, name: ca}]}
              gateways: [{name: one}, {name: two, replicas: 0, annotations: {c: d}, nodeSelector: "zone: a", resources: {limits: {cpu: 2}}}]
            ingressGateways:
              enabled: true
              defaults: {service: {annotations: "a: b", externalTrafficPolicy: Local}}
              gateways: [{name: door, service: {type: NodePort, ports: [{port: 80, nodePort: 30080}], annotations: "c: d"}}]
            """);

        AssertSpec(
            chart,
            "gateways.mesh.wanAddress.static=edge.example.org", "gateways.mesh.service.nodePort=30443",
            "gateways.terminating[0].replicas=2", "gateways.terminating[0].logLevel=debug",
            "gateways.terminating[0].nodeSelector.pool=edge",
            "gateways.terminating[1].replicas=0", "gateways.terminating[1].annotations.a=b", "gateways.terminating[1].annotations.c=d",
            "gateways.terminating[1].volumes[0].name=ca", "gateways.terminating[1].resources.limits.cpu=2",
            "gateways.ingress[0].service.ports[0].nodePort=30080", "gateways.ingress[0].service.annotations.a=b",
            "gateways.ingress[0].service.annotations.c=d", "gateways.ingress[0].service.externalTrafficPolicy=Local");
        string[] absent = ["[0].annotations.c", "[1].nodeSelector.pool", "[1].resources.requests"];
        Assert.All(absent, path => Assert.False(chart.Cluster().Has("spec.gateways.terminating" + path), path));
    }

    [Fact]
    public void Values_without_an_effect_are_refused()
    {
        string message = Assert.Throws<HelmException>(() => Charts.RenderValues("""
            meshGateway: {enabled: true, hostNetwork: true, replcas: 2, service: {additionalSpec: "a: b"}, wanAddress: {source: Static}}
            terminatingGateways: {enabled: true, gateways: [{name: a, consulNamespace: team, service: {type: NodePort}}]}
            ingressGateways: {enabled: true, defaults: {serviceAccount: {annotations: "a: b"}, terminationGracePeriodSeconds: 99}}
            """)).Message;

        string[] errors =
        [
            "ingressGateways.defaults.serviceAccount.annotations", "ingressGateways.defaults.terminationGracePeriodSeconds",
            "ingressGateways.enabled", "meshGateway.enabled", "meshGateway.hostNetwork", "meshGateway.replcas",
            "meshGateway.service.additionalSpec", "meshGateway.wanAddress.static", "terminatingGateways.enabled",
            "terminatingGateways.gateways[0].consulNamespace", "terminatingGateways.gateways[0].service.type",
        ];
        Assert.Equal(errors, Charts.Reported(message, "ERROR: "));
    }

    [Fact]
    public void A_section_that_is_off_may_hold_anything()
    {
        Charts chart = Charts.RenderValues(Mesh + """
            meshGateway: {enabled: "-", hostNetwork: true, service: {type: ExternalName}}
            terminatingGateways: null
            ingressGateways: {gateways: [{replicas: many}]}
            """);

        Assert.Empty(chart.Warned);
        Assert.False(chart.Cluster().Has("spec.gateways"));
    }

    private static void AssertSpec(Charts chart, params string[] fields) =>
        Assert.Equal(fields, fields.Select(field => field.Split('=')[0]).Select(path => $"{path}={chart.Cluster().Text("spec." + path)}"));
}
