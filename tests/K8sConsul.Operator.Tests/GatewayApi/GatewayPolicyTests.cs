using K8sConsul.Entities;
using K8sConsul.Mesh;
using K8sConsul.Operator.GatewayApi.Core;

namespace K8sConsul.Operator.Tests.GatewayApi;

public sealed class GatewayPolicyTests
{
    private const string Edge = "targetRef: {group: gateway.networking.k8s.io, kind: Gateway, name: edge}";
    private const string Http = "targetRef: {kind: Gateway, name: edge, sectionName: http}";
    private const string Jwt = "jwt: {providers: [{name: sso}]}";
    private const string Office = "allowedAddresses: [10.0.0.0/8]";

    private readonly Scene _scene = new("{name: http, port: 80, protocol: HTTP}, {name: tcp, port: 90, protocol: TCP}");

    public GatewayPolicyTests()
    {
        _scene.Add<MeshResource>("JWTProvider", "shop/sso", "spec: {jsonWebKeySet: {remote: {uri: 'https://id.test/keys'}}}");
        _scene.Route("rules: [{backendRefs: [{name: web, port: 80}]}]");
    }

    [Fact]
    public void The_policies_of_a_listener_add_up_and_bring_their_providers()
    {
        Add("shop/all", $"{Edge}, override: {{{Office}, {Jwt}}}");
        Add("shop/one", $"{Http}, default: {{{Jwt}}}");

        GatewayModel model = _scene.Plan.Model;

        Assert.Equal([(true, true, true), (false, false, true)], model.Listeners.Select(it =>
            (it.Default.Jwt is not null, it.Override.Jwt is not null, it.Override.AllowedAddresses is not null)));
        Assert.Equal("sso", Assert.Single(model.JwtProviders).Name);
        Assert.Empty(ObjectWarnings.OfMissingTargets(_scene.Input));
    }

    [Theory]
    [InlineData(Http + ", default: {jwt: {providers: [{name: absent}]}}", "there is no JWTProvider absent")]
    [InlineData(Http + ", default: {jwt: {}}", "jwt needs providers")]
    [InlineData(Http + ", defaults: {" + Jwt + "}", "spec.defaults")]
    [InlineData(Http + ", override: {alowedAddresses: [10.0.0.0/8]}", "alowedAddresses")]
    [InlineData(Http + ", override: {allowedAddresses: []}", "is empty")]
    [InlineData(Http, "it needs jwt, allowedAddresses or externalAuth")]
    [InlineData(Http + ", default: {externalAuth: {path: /a}}", "needs a backendRef")]
    [InlineData(Http + ", default: {externalAuth: {service: 'bank/login:80', path: /a}}", "takes no service")]
    [InlineData(Http + ", default: {externalAuth: {backendRef: {name: web, prot: 80}, path: /a}}", "backendRef.prot")]
    [InlineData(Http + ", default: {externalAuth: {backendRef: {name: web, port: 80}}}", "Path or PathPrefix")]
    [InlineData(Http + ", default: {" + Office + "}", "another policy sets")]
    public void A_listener_whose_policy_cannot_be_enforced_serves_nothing(string spec, string reason)
    {
        Add("shop/all", $"{Edge}, default: {{{Office}}}");
        Add("shop/one", spec);

        Assert.Empty(_scene.Rules);
        Assert.Contains(reason, _scene.Plan.Listeners[0].Listener.Refusal!.Message, StringComparison.Ordinal);
        Assert.True(_scene.Plan.Listeners[1].Listener.IsServed);
    }

    [Theory]
    [InlineData("bank/one", "targetRef: {name: edge, namespace: shop}", "it is not in the namespace of its Gateway")]
    [InlineData("shop/one", "targetRef: {name: egde}", "the Gateway shop/egde does not exist")]
    [InlineData("shop/one", "targetRef: {name: edge, sectionName: htp}", "has no listener htp")]
    public void A_policy_without_a_target_gets_a_warning(string key, string target, string reason)
    {
        Add(key, $"{target}, override: {{{Office}}}");

        Assert.DoesNotContain(_scene.Plan.Model.Listeners, listener => listener.Override.Restricts());
        Assert.EndsWith(reason, Assert.Single(ObjectWarnings.OfMissingTargets(_scene.Input)).Text, StringComparison.Ordinal);
    }

    [Fact]
    public void A_filter_declares_an_exception()
    {
        _scene.Add<MeshResource>("RouteProtectionFilter", "shop/open", "spec: {exemptFrom: [jwt], exactGuards: true}");
        _scene.Route(
            "rules: [{filters: [{type: ExtensionRef, extensionRef: {group: k8sconsul.io, kind: RouteProtectionFilter, name: open}}]}]");

        GatewayRule rule = Assert.Single(_scene.Rules);

        Assert.Equal(("jwt", true, ""), (Assert.Single(rule.ExemptFrom), rule.ExactGuards, rule.Error));
    }

    private void Add(string key, string spec) => _scene.Add<MeshResource>("GatewayPolicy", key, $"spec: {{{spec}}}");
}
