using System.IO.Compression;
using K8sConsul.Entities;
using K8sConsul.Entities.GatewayApi;
using K8sConsul.Mesh;
using K8sConsul.Operator.GatewayApi.Core;

namespace K8sConsul.Operator.Tests.GatewayApi;

/// <summary>The custom filters: allowed addresses, limits and JWT checks.</summary>
public sealed class ExtensionTests
{
    private const string Protection = "{type: ExtensionRef, extensionRef: {group: k8sconsul.io, kind: RouteProtectionFilter, name: a}}";
    private const string Auth = "{type: ExtensionRef, extensionRef: {group: consul.hashicorp.com, kind: RouteAuthFilter, name: a}}";
    private const string Jwt = "jwt: {providers: [{name: sso, verifyClaims: [{path: [role], value: admin}]}]}";

    private readonly Scene _scene = new("{name: http, port: 80, protocol: HTTP, allowedRoutes: {namespaces: {from: All}}}");

    [Fact]
    public void Both_filters_reach_each_match_of_their_rule_and_each_rule_counts_for_itself()
    {
        const string Limits = "limits: {maxRequestBytes: 9, clientRate: {requestsPerMinute: 5}}";
        Add("RouteProtectionFilter", "shop/a", "allowedAddresses: [10.0.0.0/8], " + Limits);
        Add("RouteAuthFilter", "shop/a", Jwt);
        AddProvider("shop");
        KubeRoute route = _scene.Route(
            $"rules: [{{matches: [{{method: PUT}}, {{method: GET}}], filters: [{Auth}, {Protection}]}}, "
            + $"{{filters: [{Protection}]}}, {{}}]");

        Assert.Equal("", _scene.FaultsOf(route));
        Assert.Equal(
            ["HTTPRoute/shop/route/0", "HTTPRoute/shop/route/0", "HTTPRoute/shop/route/1", ""], _scene.Rules.Select(it => it.LimitScope));
        Assert.Equal([true, true, false, false], _scene.Rules.Select(it => it.Jwt is not null));
        GatewayRule rule = _scene.Rules[1];
        Assert.Equal(["10.0.0.0/8"], rule.AllowedAddresses!);
        Assert.Equal((9, 5), (rule.Limits!.MaxRequestBytes, rule.Limits.ClientRate!.RequestsPerMinute));
        Assert.Equal("admin", rule.Jwt!.Providers[0].VerifyClaims[0].Value);
        Assert.Equal("sso", Assert.Single(_scene.Plan.Model.JwtProviders).Name);
    }

    [Theory]
    [InlineData(Protection, null, "BackendNotFound")]
    [InlineData(Protection, "", "UnsupportedValue")]
    [InlineData(Protection, "allowedAddresses: []", "UnsupportedValue")]
    [InlineData(Protection, "allowedAddresses: [office]", "UnsupportedValue")]
    [InlineData(Protection, "alowedAddresses: [10.0.0.0/8], limits: {maxRequestBytes: 1}", "UnsupportedValue")]
    [InlineData(Protection, "limits: {rate: {requestsPerHour: 1}}", "UnsupportedValue")]
    [InlineData(Protection, "limits: {maxRequestBytes: 1}, targets: [{backend: 'bank/ledger:80', weight: 1}]", "UnsupportedValue")]
    [InlineData(Auth, null, "BackendNotFound")]
    [InlineData(Auth, "jwt: {}", "UnsupportedValue")]
    [InlineData(Auth, "jwt: {providers: [{name: sso, verifyClaim: []}]}", "UnsupportedValue")]
    [InlineData(Auth, "jwt: {providers: [{name: sso}, {name: absent}]}", "BackendNotFound")]
    [InlineData(Auth, "jwt: {providers: [{name: keyless}]}", "UnsupportedValue")]
    public void A_filter_that_cannot_be_applied_fails_its_rule(string filter, string? spec, string reason)
    {
        AddProvider("shop");
        Add("JWTProvider", "shop/keyless", "issuer: a");
        if (spec is not null)
        {
            Add(filter == Auth ? "RouteAuthFilter" : "RouteProtectionFilter", "shop/a", spec);
        }

        KubeRoute route = _scene.Route($"rules: [{{filters: [{filter}], backendRefs: [{{name: web, port: 80}}]}}, {{}}]");
        Assert.Equal("ResolvedRefs:" + reason, _scene.FaultsOf(route));
        Assert.Equal([(true, 0), (false, 0)], _scene.Rules.Select(rule => (rule.Error.Length > 0, rule.Targets.Count)));
    }

    [Theory]
    [InlineData("filters: [" + Protection + ", " + Protection + "]")]
    [InlineData("backendRefs: [{name: web, port: 80, filters: [" + Protection + "]}]")]
    public void A_filter_is_refused_where_it_would_be_lost(string rule)
    {
        Add("RouteProtectionFilter", "shop/a", "allowedAddresses: [10.0.0.0/8]");
        Assert.Equal("Accepted:UnsupportedValue", _scene.FaultsOf(_scene.Route($"rules: [{{{rule}}}]")));
        Assert.NotEmpty(Assert.Single(_scene.Rules).Error);
    }

    [Theory]
    [InlineData("shop", "")]
    [InlineData("consul", "")]
    [InlineData("bank", "ResolvedRefs:BackendNotFound")]
    public void A_provider_comes_from_the_namespace_of_the_Gateway_or_of_its_cluster(string inNamespace, string expected)
    {
        _scene.Mesh();
        AddProvider(inNamespace);
        Add("RouteAuthFilter", "bank/a", Jwt);
        Assert.Equal(expected, _scene.FaultsOf(_scene.Route($"rules: [{{filters: [{Auth}]}}]", "bank/route")));
        Assert.Equal(expected == "" ? 1 : 0, _scene.Plan.Model.JwtProviders.Count);
    }

    [Fact]
    public void A_protected_route_without_room_does_not_leave_its_requests_to_an_open_route()
    {
        const string Validation = "validation: {hostname: a.org, caCertificateRefs: [{kind: ConfigMap, name: ca}]}";
        _scene.Authorities[new("shop", "ca")] = new AuthorityBundle(new string('x', ModelBudget.AuthorityBytesMax + 1), Error: null);
        _scene.Add<BackendTlsPolicy>(
            "BackendTLSPolicy", "shop/tls", "spec: {targetRefs: [{kind: Service, name: web}], " + Validation + "}");
        Add("RouteProtectionFilter", "shop/a", "allowedAddresses: [10.0.0.0/8]");
        _scene.Route(key: "shop/open");
        KubeRoute route = _scene.Route(
            "rules: [{matches: [{path: {value: /admin}}], filters: [" + Protection + "], backendRefs: [{name: web, port: 80}]}]");

        Assert.Equal("Accepted:UnsupportedValue", _scene.FaultsOf(route));
        Assert.Equal([("/admin", true), ("/", false)], _scene.Rules.Select(rule => (rule.Match.PathPrefix, rule.Error.Length > 0)));
        Assert.Empty(_scene.Plan.Model.Authorities);
    }

    [Theory]
    [InlineData(Protection)]
    [InlineData("{type: ExternalAuth}")]
    public void A_full_Gateway_still_has_room_for_the_matches_of_a_protected_route(string filter)
    {
        _scene.Route($"hostnames: [{Hostnames(200)}], rules: [{Repeat("{}", 100)}]", "shop/open");
        KubeRoute route = _scene.Route($"hostnames: [h0.a.org], rules: [{{matches: [{{path: {{value: /admin}}}}], filters: [{filter}]}}]");

        Assert.StartsWith("Accepted:UnsupportedValue", _scene.FaultsOf(route), StringComparison.Ordinal);
        Assert.Equal("/admin", Assert.Single(_scene.Rules, rule => rule.Error.Length > 0).Match.PathPrefix);
    }

    [Fact]
    public void A_protected_route_whose_matches_have_no_room_closes_its_host_names()
    {
        _scene.Route("hostnames: [h0.a.org, '*.org'], rules: [{matches: [{path: {type: Exact, value: /}}]}]", "shop/older");
        KubeRoute route = _scene.Route($"hostnames: [{Hostnames(201)}], rules: [{Repeat($"{{filters: [{Protection}]}}", 100)}]");
        _scene.Route("hostnames: [h1.a.org]", "shop/newer");

        Assert.StartsWith("Accepted:UnsupportedValue", _scene.FaultsOf(route), StringComparison.Ordinal);
        IReadOnlyList<GatewayHost> hosts = _scene.Plan.Model.Listeners[0].Hosts;
        Assert.Equal(202, hosts.Count);
        Assert.Equal(["*.org"], hosts.Where(host => !IsClosed(host)).Select(host => host.Hostname));
    }

    [Fact]
    public void Without_room_even_for_its_host_names_it_closes_those_that_would_get_its_requests()
    {
        _scene.Route("hostnames: [h0.a.org, other.a.org, '*.a.org', '*.b.org']", "shop/older");
        _scene.Route($"hostnames: [{Hostnames(5001)}], rules: [{Repeat($"{{filters: [{Protection}]}}", 4)}]");
        _scene.Route(key: "shop/newer");

        Assert.Equal(
            [("", true), ("*.a.org", true), ("*.b.org", false), ("h0.a.org", true), ("other.a.org", false)],
            _scene.Plan.Model.Listeners[0].Hosts.Select(host => (host.Hostname, IsClosed(host))));
    }

    [Fact]
    public void In_the_ConfigMap_a_restricted_rule_is_an_error_for_a_gateway_that_cannot_read_it()
    {
        Add("RouteProtectionFilter", "shop/a", "allowedAddresses: [10.0.0.0/8]");
        _scene.Route($"rules: [{{filters: [{Protection}]}}, {{}}]");
        byte[] compressed = new GatewayParts(_scene.Plan).ConfigMap().BinaryData[GatewayParts.ModelEntry];
        using var gzip = new GZipStream(new MemoryStream(compressed), CompressionMode.Decompress);
        using var json = new MemoryStream();
        gzip.CopyTo(json);

        GatewayModel written = MeshJson.Parse<GatewayModel>(json.ToArray());
        Assert.NotEmpty(written.Listeners[0].Hosts[0].Rules[0].Match.PathRegex);
        Assert.Equal([true, true, false], written.Listeners[0].Hosts[0].Rules.Select(rule => rule.Error.Length > 0));
        GatewayModel opened = PathSpellingGuard.RemoveFrom(GatewayModelGuard.Open(written));
        Assert.All(opened.Listeners[0].Hosts[0].Rules, rule => Assert.Empty(rule.Error));
    }

    private static string Hostnames(int count) => string.Join(", ", Enumerable.Range(0, count).Select(index => $"h{index}.a.org"));

    private static string Repeat(string rule, int count) => string.Join(", ", Enumerable.Repeat(rule, count));

    private static bool IsClosed(GatewayHost host) => host.Rules is [{ Match.PathPrefix: "/", Error.Length: > 0 }];

    private void Add(string kind, string key, string spec) => _scene.Add<MeshResource>(kind, key, $"spec: {{{spec}}}");

    private void AddProvider(string inNamespace) =>
        Add("JWTProvider", inNamespace + "/sso", "issuer: a, jsonWebKeySet: {remote: {uri: 'https://sso.example/keys'}}");
}
