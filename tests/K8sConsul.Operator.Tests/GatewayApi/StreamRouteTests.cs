using K8sConsul.Entities.GatewayApi;
using K8sConsul.Mesh;
using K8sConsul.Operator.GatewayApi.Core;

namespace K8sConsul.Operator.Tests.GatewayApi;

/// <summary>TCPRoutes and TLSRoutes.</summary>
public sealed class StreamRouteTests
{
    private const string Tcp = "{name: tcp, port: 5432, protocol: TCP}";
    private const string Passthrough = "{name: pass, port: 443, protocol: TLS, hostname: '*.a.org', tls: {mode: Passthrough}}";
    private const string Terminate = "{name: end, port: 443, protocol: TLS, hostname: b.org, tls: {certificateRefs: [{name: tls}]}}";
    private const string Https = "{name: https, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: tls}]}}";
    private const string Web = "rules: [{backendRefs: [{name: web, port: 80}]}]";

    [Theory]
    [InlineData(Tcp, "TCPRoute")]
    [InlineData(Passthrough, "TLSRoute")]
    [InlineData(Terminate, "TLSRoute")]
    [InlineData(Https, "HTTPRoute GRPCRoute")]
    public void A_listener_admits_only_the_kinds_of_its_protocol(string listener, string expected)
    {
        Scene scene = NewScene(listener);
        string[] kinds = ["HTTPRoute", "GRPCRoute", "TLSRoute", "TCPRoute"];
        Assert.Equal(expected, string.Join(' ', kinds.Where(kind => scene.FaultsOf(scene.Route(Web, kind: kind)) == "")));
        Assert.Equal(expected, string.Join(' ', scene.Status.Listeners![0].SupportedKinds!.Select(kind => kind.Kind)));
    }

    [Fact]
    public void All_TCPRoutes_of_a_listener_are_accepted_and_the_oldest_gets_the_connections()
    {
        Scene scene = NewScene(Tcp);
        scene.Service("shop/db");
        const string Weighted = "rules: [{backendRefs: [{name: db, port: 80, weight: 7}, {name: absent, port: 80}]}]";
        KubeRoute older = scene.Route(Weighted, "shop/z", "TCPRoute");
        KubeRoute newer = scene.Route(Web, "shop/a", "TCPRoute");

        Assert.Equal(("ResolvedRefs:BackendNotFound", ""), (scene.FaultsOf(older), scene.FaultsOf(newer)));
        Assert.Equal(2, scene.Status.Listeners![0].AttachedRoutes);
        Assert.Equal(
            [("shop/db:80/tcp", 7, false), ("", 1, true)],
            Assert.Single(scene.Rules).Targets.Select(target => (target.Backend, target.Weight, target.Error.Length > 0)));
    }

    [Fact]
    public void HTTPS_and_both_modes_of_TLS_share_a_port_by_their_host_names()
    {
        Scene scene = NewScene($"{Https}, {Passthrough}, {Terminate}, {Tcp}");
        KubeRoute route = scene.Route("hostnames: [x.a.org, b.org, c.org], " + Web, kind: "TLSRoute");

        Assert.Equal("", scene.FaultsOf(route));
        Assert.Equal(
            [("http", true, ""), ("tls", false, "x.a.org"), ("tls", true, "b.org"), ("tcp", false, "")],
            scene.Plan.Model.Listeners.Select(it => (it.Protocol, it.Tls is not null, it.Hosts.SingleOrDefault()?.Hostname ?? "")));
        Assert.Equal(["https-443", "tcp-5432"], new GatewayParts(scene.Plan).Service().Spec.Ports.Select(port => port.Name));
    }

    [Theory]
    [InlineData("443", "hostname: x.a.org", "pass https")]
    [InlineData("443", "hostname: '*.x.a.org'", "pass https")]
    [InlineData("443", "", "pass end https")]
    [InlineData("443", "hostname: a.org", "")]
    [InlineData("8443", "", "")]
    public void Listeners_report_that_their_server_names_overlap(string port, string hostname, string expected)
    {
        string https = $"{{name: https, port: {port}, protocol: HTTPS, tls: {{certificateRefs: [{{name: tls}}]}}, {hostname}}}";
        Scene scene = NewScene($"{Passthrough}, {Terminate}, {https}");
        scene.Run();

        ListenerStatus[] warned = [.. scene.Status.Listeners!.Where(status => Scene.Faults(status.Conditions) != "")];
        Assert.Equal(expected, string.Join(' ', warned.Select(status => status.Name)));
        Assert.All(warned, status => Assert.Equal("OverlappingTLSConfig:OverlappingHostnames", Scene.Faults(status.Conditions)));
    }

    /// <summary>Release 2.1 named it after the HTTPS listener.</summary>
    [Fact]
    public void A_shared_port_has_the_same_name_when_the_TLS_listener_comes_first() =>
        Assert.Equal("https-443", Assert.Single(new GatewayParts(NewScene($"{Passthrough}, {Https}").Plan).Service().Spec.Ports).Name);

    [Fact]
    public void A_BackendTLSPolicy_applies_only_where_the_gateway_has_terminated_TLS()
    {
        Scene scene = NewScene($"{Passthrough}, {Terminate}, {Tcp}");
        scene.Service("shop/web", "ports: [{port: 80, appProtocol: https}]");
        KubeRoute tls = scene.Route(Web, kind: "TLSRoute");
        KubeRoute tcp = scene.Route(Web, kind: "TCPRoute");
        Assert.Equal(("ResolvedRefs:UnsupportedProtocol", ""), (scene.FaultsOf(tls), scene.FaultsOf(tcp)));

        scene.Add<BackendTlsPolicy>(
            "BackendTLSPolicy",
            "shop/tls",
            "spec: {targetRefs: [{kind: Service, name: web}], validation: {hostname: web.org, wellKnownCACertificates: System}}");
        Assert.Equal("", scene.FaultsOf(tls));
        Assert.Equal(
            [("shop/web:80/passthrough", false), ("shop/web:80/tcp", false), ("shop/web:80/terminated", true)],
            scene.Plan.Model.Backends.Select(backend => (backend.Name, backend.Tls is not null)));
    }

    [Theory]
    [InlineData("TCPRoute", "")]
    [InlineData("HTTPRoute", "ResolvedRefs:RefNotPermitted")]
    public void A_grant_must_name_the_kind_of_the_route(string granted, string expected)
    {
        Scene scene = NewScene(Tcp);
        scene.Service("bank/db");
        scene.Grant("bank", $"kind: {granted}, namespace: shop", "kind: Service");
        KubeRoute route = scene.Route("rules: [{backendRefs: [{name: db, namespace: bank, port: 80}]}]", kind: "TCPRoute");
        Assert.Equal(expected, scene.FaultsOf(route));
    }

    [Theory]
    [InlineData("")]
    [InlineData("rules: [{}, {}]")]
    [InlineData("rules: [{filters: [{type: ExternalAuth}]}]")]
    [InlineData("rules: [{later: true}]")]
    [InlineData("rules: [{backendRefs: [{name: web, port: 80, weight: -1}]}]")]
    public void A_route_that_is_not_enforced_closes_its_connections(string spec)
    {
        Scene scene = NewScene(Tcp);
        Assert.Equal("Accepted:UnsupportedValue", scene.FaultsOf(scene.Route(spec, kind: "TCPRoute")));
        Assert.NotEmpty(Assert.Single(scene.Rules).Error);
    }

    /// <summary>Release 2.1 served the HTTP listener of such a Gateway.</summary>
    [Fact]
    public void A_TCP_listener_does_not_take_the_port_of_an_HTTP_listener()
    {
        Scene scene = NewScene($"{Tcp}, {{name: http, port: 5432, protocol: HTTP}}");
        Assert.Equal(GatewayListener.Http, Assert.Single(scene.Plan.Model.Listeners).Protocol);
    }

    private static Scene NewScene(string listeners)
    {
        var scene = new Scene(listeners);
        scene.Secrets[new("shop", "tls")] = CertificateSecret.Of(Scene.NewCertificate());
        return scene;
    }
}
