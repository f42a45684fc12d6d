using K8sConsul.Mesh.ApiEntries;
using K8sConsul.Mesh.Reviews;
using static K8sConsul.Mesh.Tests.Samples;

namespace K8sConsul.Mesh.Tests;

/// <summary>Which external authorization guards can be written, and what a gateway of 2.4 gets in their place.</summary>
public sealed class ExternalAuthEntryTests
{
    private const string Ask = "'Service':'login','Path':'/auth'";
    private const string Guard = "'ExternalAuth':{" + Ask + ",'ResponseHeaders':['X-User','Authorization']}";
    private const string Mark = "needs a gateway that reads format version 12";

    [Theory]
    [InlineData(Ask + ",'SignInURL':'/start?a=b','Timeout':'1s'", null)]
    [InlineData("'Service':'login','Path':'/auth?allowed_groups=a','SignInURL':'https://id.test/'", null)]
    [InlineData("'Service':'login','PathPrefix':'/','ResponseHeaders':['*']", null)]
    [InlineData("", "Service is required")]
    [InlineData("'Service':'login'", "Path or PathPrefix")]
    [InlineData(Ask + ",'PathPrefix':'/'", "not both")]
    [InlineData("'Service':'login','Path':'auth'", "must start with '/'")]
    [InlineData("'Service':'login','PathPrefix':'/a?b'", "query")]
    [InlineData(Ask + ",'SignInURL':'//id.test'", "SignInURL")]
    [InlineData(Ask + ",'SignInURL':'javascript:a'", "SignInURL")]
    [InlineData(Ask + ",'SignInURL':'/a b'", "SignInURL")]
    [InlineData(Ask + ",'SignInURL':'/start?rd=$escaped_request_uri'", "no variables")]
    [InlineData(Ask + ",'RequestHeaders':['*']", "wildcard")]
    [InlineData(Ask + ",'ResponseHeaders':['X-Auth-Request-*']", "no pattern")]
    [InlineData(Ask + ",'ResponseHeaders':['a b']", "not a valid header name")]
    [InlineData(Ask + ",'ResponseHeaders':['host']", "cannot set")]
    [InlineData(Ask + ",'ResponseHeaders':['Script-Name']", "cannot set")]
    [InlineData(Ask + ",'ResponseHeaders':['content_length']", "cannot set")]
    [InlineData(Ask + ",'Timeout':'2m'", "at most 1m")]
    public void Rules_and_listeners_take_the_same_settings(string members, string? error)
    {
        string guard = $"'ExternalAuth':{{{members}}}";

        Assert.All(
            [Route("a", "/", guard).Validate(), Gateway($",'Override':{{{guard}}}").Validate()],
            found => Assert.True(error is null ? found is null : found?.Contains(error, StringComparison.Ordinal), found));
    }

    [Theory]
    [InlineData("api-gateway gw 'Listeners':{'Name':'a','Port':80,'Protocol':'tcp','Default':{" + Guard + "}}", "tcp protocol")]
    [InlineData("http-route r 'Rules':{'Services':{'Name':'shop','Filters':{" + Guard + "}}}", "belongs to the Filters of the rule")]
    public void A_guard_that_would_not_be_enforced_is_refused(string entry, string error) =>
        Assert.Contains(error, Entry(entry).Validate());

    [Theory]
    [InlineData(Guard, FormatVersion.Release25)]
    [InlineData("'ExemptFrom':['external-auth']", FormatVersion.Release25)]
    [InlineData("'TimeoutFilter':{'ResponseHeaderTimeout':'1s'}", FormatVersion.Release25)]
    [InlineData("'ExemptFrom':['jwt'],'TimeoutFilter':{'AttemptTimeout':'1s'}", FormatVersion.Release24)]
    public void Only_the_new_fields_end_the_way_back(string filters, FormatVersion version) =>
        Assert.Equal(version, ConfigEntryKinds.WrittenSince(Route("a", "/", filters)));

    [Fact]
    public void An_older_gateway_gets_a_guarded_route_whole_and_no_guarded_port()
    {
        ConfigEntry route = Route("a", "/", Guard);
        EntryDowngrade older = EntryDowngrade.Of(route, FormatVersion.Release24);
        ConfigEntry gateway = EntryDowngrade.Of(Gateway($",'Default':{{{Guard}}}"), FormatVersion.Release24).Entry!;

        Assert.Same(route, older.Entry);
        Assert.True(older.DeniesGatewayTraffic);
        Assert.Empty(Find(gateway).Listeners);
    }

    [Fact]
    public void An_older_gateway_passes_on_no_forged_identity_by_another_route()
    {
        ApiGatewayEntries gateway = Find(Gateway(), Route("a", "/a", Guard), Route("b", "/b"), Route("c", "/c", service: "blog"));
        GatewayModel marked = GatewayModelGuard.Protect(gateway.ToModel(warnings: []));

        Assert.Equal(["", "X-User", ""], RemovedHeaders(FormatVersion.Release24));
        Assert.Equal(["", "", ""], RemovedHeaders(FormatVersion.Release25));
        Assert.Equal([true, true, false], RulesOf(marked).Select(rule => rule.Error.StartsWith(Mark, StringComparison.Ordinal)));
        Assert.All(RulesOf(GatewayModelGuard.Open(marked)), rule => Assert.Empty(rule.Error));

        IEnumerable<string> RemovedHeaders(FormatVersion reader) =>
            RulesOf(Find([.. IdentityHeaderGuard.EntriesOf(gateway, reader)]).ToModel(warnings: []))
                .Select(rule => rule.Error + string.Join(',', rule.Filters.RequestHeaders?.Remove ?? []));
    }

    [Fact]
    public void A_guarded_rule_behind_an_older_agent_removes_only_the_headers_of_other_guards()
    {
        const string Other = "'ExternalAuth':{" + Ask + ",'ResponseHeaders':['x-user','X-Team']}";
        ApiGatewayEntries gateway = Find(Gateway(), Route("a", "/a", Guard), Route("b", "/b", Other));

        GatewayModel model = Find([.. IdentityHeaderGuard.EntriesOf(gateway, FormatVersion.Release24)]).ToModel(warnings: []);

        Assert.Equal(["X-Team", ""], RulesOf(model).Select(rule => string.Join(',', rule.Filters.RequestHeaders?.Remove ?? [])));
    }

    [Fact]
    public void The_gateway_may_call_the_services_that_it_asks() => Assert.Equal(
        ["shop", "login", "other"],
        Find(Gateway(",'Override':{'ExternalAuth':{'Service':'other','Path':'/'}}"), Route("a", "/", Guard)).Services);

    [Theory]
    [InlineData("'ExemptFrom':[]", 1)]
    [InlineData("'ExternalAuth':{'Service':'login','Path':'/auth?anyone'}", 1)]
    [InlineData("'ExternalAuth':{" + Ask + "}", 0)]
    [InlineData("'ExemptFrom':['external-auth']", 0)]
    public void A_narrower_rule_without_the_guard_causes_a_warning(string filters, int warnings)
    {
        var review = new ConfigReview(new ConfigEntrySet([Gateway(), Route("a", "/", Guard), Route("b", "/b", filters)]));

        Assert.Equal(warnings, review.AfterChange("http-route", "b").Count(it => it.Problem == "does not guard all its requests"));
    }

    private static ApiGatewayEntries Find(params ConfigEntry[] entries) => ApiGatewayEntries.Find("gw", new ConfigEntrySet(entries))!;

    private static IEnumerable<GatewayRule> RulesOf(GatewayModel model) =>
        model.Listeners[0].Hosts[0].Rules.OrderBy(rule => rule.Route, StringComparer.Ordinal);

    private static ConfigEntry Gateway(string policy = "") =>
        Entry($"api-gateway gw 'Listeners':{{'Name':'web','Port':80,'Protocol':'http'{policy}}}");

    private static ConfigEntry Route(string name, string prefix, string filters = "", string service = "shop") => Entry(
        $"http-route {name} 'Parents':{{'Name':'gw'}},'Rules':{{'Matches':{{'Path':{{'Match':'prefix','Value':'{prefix}'}}}},"
        + $"'Filters':{{{filters}}},'Services':{{'Name':'{service}'}}}}");
}
