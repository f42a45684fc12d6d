using K8sConsul.Mesh.ApiEntries;
using static K8sConsul.Mesh.Tests.Samples;

namespace K8sConsul.Mesh.Tests;

/// <summary>What an API gateway of release 2.1 gets from the agent and from the operator.</summary>
public sealed class OlderGatewayTests
{
    private const string ToApi = "'Services':[{'Name':'api'}]";

    [Theory]
    [InlineData("'CORS':{'AllowOrigins':['*']}", "CORS")]
    [InlineData("'Limits':{'MaxRequestBytes':1}", "Limits")]
    [InlineData("'RequestMirrors':{'Name':'b'}", "RequestMirrors")]
    public void A_route_goes_without_a_filter_that_does_not_restrict_access(string filter, string name)
    {
        ConfigEntry route = Entry($"http-route r 'Rules':{{'Filters':{{{filter},'TimeoutFilter':{{'IdleTimeout':'1s'}}}},{ToApi}}}");

        var older = EntryDowngrade.Of(route, FormatVersion.Release21);

        Assert.Equal([$"Rules.Filters.{name}"], older.Omitted);
        Assert.False(older.DeniesGatewayTraffic);
        Assert.Null(older.Entry!.Validate());
        Assert.Equal(FormatVersion.Release21, ConfigEntryKinds.WrittenSince(older.Entry));
        Assert.Contains("'IdleTimeout':1000000000", Text(older.Entry), StringComparison.Ordinal);
    }

    /// <summary>Release 2.1 does not serve a route with an unknown field.</summary>
    [Theory]
    [InlineData($"http-route r 'Rules':{{'Filters':{{'AllowedAddresses':['::1'],'Limits':{{}}}},{ToApi}}}")]
    [InlineData($"http-route r 'Rules':{{'Filters':{{'JWT':{{'Providers':[{{'Name':'sso'}}]}}}},{ToApi}}}")]
    [InlineData($"tcp-route r 'AllowedAddresses':['::1'],{ToApi}")]
    public void A_route_keeps_its_restriction_and_is_written_only_when_all_servers_know_it(string text)
    {
        ConfigEntry route = Entry(text);

        var older = EntryDowngrade.Of(route, FormatVersion.Release21);

        Assert.Same(route, older.Entry);
        Assert.True(older.DeniesGatewayTraffic);
        Assert.Equal(FormatVersion.Release22, ConfigEntryKinds.WrittenSince(route));
    }

    [Fact]
    public void A_listener_with_client_certificates_takes_the_others_of_its_port_with_it()
    {
        const string Tls = "'Certificates':{'Kind':'file-system-certificate','Name':'c'}";
        ConfigEntry gateway = Entry("api-gateway gw 'Listeners':[{'Name':'plain','Port':80,'Protocol':'http'},"
            + $"{{'Name':'wide','Port':443,'Protocol':'http','TLS':{{{Tls}}}}},"
            + $"{{'Name':'strict','Port':443,'Protocol':'http','Hostname':'a.test','TLS':{{{Tls},'ClientCAFile':'/ca.pem'}}}}]");

        var older = EntryDowngrade.Of(gateway, FormatVersion.Release21);

        Assert.True(older.DeniesGatewayTraffic);
        GatewayModel served = ApiGatewayEntries.Find("gw", new ConfigEntrySet([older.Entry!]))!.ToModel([]);
        Assert.Equal("plain", Assert.Single(served.Listeners).Name);
    }

    [Fact]
    public void An_imported_route_keeps_the_field_for_which_it_is_refused()
    {
        const string Imported = "{'Kind':'http-route','Name':'r','Rules':[{'Filters':{'Unknown':1,'Limits':{'MaxRequestBytes':1}}}]}";
        ConfigEntry route = MeshJson.ParseEntry(Json(Imported), strict: false);

        Assert.Same(route, EntryDowngrade.Of(route, FormatVersion.Release21).Entry);
    }

    [Fact]
    public void A_model_has_an_error_for_each_restricted_rule_until_a_gateway_opens_it()
    {
        GatewayRule[] rules =
        [
            new() { AllowedAddresses = ["::1"] },
            new() { AllowedAddresses = [], Error = "no backend" },
            new() { Cors = new(), Limits = new() },
        ];
        var model = new GatewayModel { Listeners = [new() { Protocol = GatewayListener.Http, Hosts = [new() { Rules = rules }] }] };

        GatewayModel read = MeshJson.Parse<GatewayModel>(MeshJson.Serialize(GatewayModelGuard.Protect(model)));

        Assert.Equal(GatewayListener.Http, read.Listeners[0].Protocol);
        Assert.Equal([true, true, false], read.Listeners[0].Hosts[0].Rules.Select(rule => rule.Error.Contains("format version 9")));
        Assert.Equal(Text(model), Text(GatewayModelGuard.Open(read)));
    }

    /// <summary>Release 2.1 opens a port only if all its listeners have one protocol that it knows.</summary>
    [Fact]
    public void A_port_keeps_its_HTTPS_listener_when_TLS_listeners_share_it()
    {
        GatewayListener[] listeners =
        [
            new() { Name = "https", Port = 443, Protocol = GatewayListener.Http, Tls = new() },
            new() { Name = "passthrough", Port = 443, Protocol = GatewayListener.Sni, Hostname = "a.test" },
            new() { Name = "terminate", Port = 443, Protocol = GatewayListener.Sni, Hostname = "b.test", Tls = new() },
        ];
        var model = new GatewayModel { Listeners = listeners };

        GatewayModel read = MeshJson.Parse<GatewayModel>(MeshJson.Serialize(GatewayModelGuard.Protect(model)));

        Assert.Equal([("https", GatewayListener.Http)], read.Listeners.Select(listener => (listener.Name, listener.Protocol)));
        Assert.Equal(Text(model), Text(GatewayModelGuard.Open(read)));
    }

    [Fact]
    public void The_mark_of_a_later_release_stays()
    {
        var model = new GatewayModel { Backends = [new() { Kind = "needs a gateway that reads format version 99; fixed" }] };

        Assert.Equal(Text(model), Text(GatewayModelGuard.Open(model)));
    }
}
