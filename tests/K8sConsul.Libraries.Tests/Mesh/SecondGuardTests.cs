using K8sConsul.Mesh.Reviews;
using static K8sConsul.Mesh.Tests.Samples;

namespace K8sConsul.Mesh.Tests;

/// <summary>Users call a whole service at <c>/app</c>. Another route then publishes its path <c>/orders</c> with other guards.</summary>
public sealed class SecondGuardTests
{
    private const string Sso = "'JWT':{'Providers':[{'Name':'sso'}]}";
    private const string Partner = "'JWT':{'Providers':[{'Name':'partner'}]}";
    private const string Office = "'AllowedAddresses':['10.0.0.0/8']";
    private const string Doubled = "gets a second guard";
    private const string Impassable = "gets a second guard, and no client can pass both";

    [Theory]
    [InlineData(Sso, Partner, Impassable)]
    [InlineData(Sso + ",'ExemptFrom':['jwt']", Partner, Impassable)]
    [InlineData(Sso, "'JWT':{'Providers':[{'Name':'in-cookie'}]}", Doubled)]
    [InlineData(Sso, "'JWT':{'Providers':[{'Name':'sso','VerifyClaims':[{'Path':['role'],'Value':'a'}]}]}", Doubled)]
    [InlineData(Sso, Office, Doubled)]
    [InlineData(Office, "'AllowedAddresses':['10.1.0.0/16']", Doubled)]
    [InlineData(Office, "'AllowedAddresses':['192.0.2.0/24','::1']", Impassable)]
    [InlineData(Sso, Sso, null)]
    [InlineData(Sso, "'JWT':{'Providers':[{'Name':'partner'},{'Name':'sso'}]}", null)]
    [InlineData(Sso + ",'ExactGuards':true", Partner, null)]
    [InlineData("'ExemptFrom':[]", Partner, null)]
    public void Both_authors_get_an_example(string ofUsers, string ofPartners, string? problem)
    {
        ConfigReview review = Review("", Route("app", "/app", "/", ofUsers), Route("partners", "/partner/orders", "/orders", ofPartners));
        string[] expected = problem is null
            ? []
            : [$"In http-route/app, Rules[0] {problem}: Rules[0] of http-route/partners guards the path /orders of the service, "
                + "and therefore also GET /app/orders."];

        Assert.Equal(expected, SecondGuards(review.AfterChange("http-route", "partners")));
        Assert.Equal(expected, SecondGuards(review.AfterChange("http-route", "app")));
    }

    [Fact]
    public void The_first_guard_may_come_from_the_listener()
    {
        ConfigReview review = Review(
            $",'Default':{{{Sso}}}", Route("app", "/app", "/", "'ExemptFrom':[]"), Route("partners", "/partner", "/orders", Partner));

        Assert.Contains(Impassable, Assert.Single(SecondGuards(review.AfterChange("http-route", "partners"))));
    }

    [Theory]
    [InlineData(Partner, 1)]
    [InlineData("'ExemptFrom':[]", 0)]
    public void So_may_the_second(string ofApp, int warnings)
    {
        ConfigReview review = Review(
            $",'Default':{{{Sso}}}", Route("app", "/app", "/", ofApp), Route("orders", "/my", "/orders", "'ExemptFrom':[]"));

        Assert.Equal(warnings, SecondGuards(review.AfterChange("http-route", "app")).Count(it => it.Contains(Impassable)));
    }

    [Theory]
    [InlineData(Partner, 1)]
    [InlineData(Office, 0)]
    public void An_override_is_named_only_if_no_client_can_pass(string policy, int warnings)
    {
        ConfigReview review = Review($",'Override':{{{policy}}}", Route("app", "/app", "/", Sso));

        Assert.Equal(warnings, SecondGuards(review.AfterChange("api-gateway", "gw")).Length);
    }

    private static string[] SecondGuards(IEnumerable<RuleWarning> warnings) =>
        [.. warnings.Where(it => it.Problem.StartsWith(Doubled, StringComparison.Ordinal)).Select(it => it.ToString())];

    private static ConfigEntry Route(string name, string prefix, string target, string guards) => Entry(
        $"http-route {name} 'Parents':{{'Name':'gw'}},'Rules':{{'Matches':{{'Path':{{'Match':'prefix','Value':'{prefix}'}}}},"
        + $"'Filters':{{'URLRewrite':{{'Path':'{target}'}},{guards}}},'Services':{{'Name':'shop'}}}}");

    private static ConfigReview Review(string policy, params ConfigEntry[] routes) => new(new ConfigEntrySet(
    [
        Entry($"api-gateway gw 'Listeners':{{'Name':'web','Port':80,'Protocol':'http'{policy}}}"),
        Entry("jwt-provider sso 'Issuer':'a'"),
        Entry("jwt-provider partner 'Issuer':'b'"),
        Entry("jwt-provider in-cookie 'Issuer':'b','Locations':{'Cookie':{'Name':'token'}}"),
        .. routes,
    ]));
}
