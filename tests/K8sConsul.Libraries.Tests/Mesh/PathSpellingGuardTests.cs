using K8sConsul.Mesh.ApiEntries;
using static K8sConsul.Mesh.Tests.Samples;

namespace K8sConsul.Mesh.Tests;

/// <summary>A gateway of 2.1 takes the first rule that matches the path as it is spelled.</summary>
public sealed class PathSpellingGuardTests
{
    private const string Gateway = "api-gateway gw 'Listeners':{'Port':80,'Protocol':'http'}";
    private const string Open = "http-route open 'Parents':{'Name':'gw'},'Rules':{'Services':{'Name':'api'},"
        + "'Matches':[{},{'Path':{'Match':'regex','Value':'.*[.]css'}}]}";

    [Theory]
    [InlineData("/admin", false, "/admin //admin /%2fadmin /admin%5Cx /admin;v=1/x /admin%3B /;/admin /admin;.css")]
    [InlineData("/admin", true, "/ /a.css /a%20b /a%40b /caf%C3%A9 /a?url=http://b;c")]
    [InlineData("/café", false, "/caf%C3%A9 /caf%c3%a9/x //caf%C3%A9")]
    [InlineData("/a@b", false, "/a%40b")]
    [InlineData("/a@b", true, "/other?a=%20")]
    public void No_spelling_of_a_restricted_path_reaches_a_wider_rule(string restricted, bool isServed, string targets)
    {
        ConfigEntry route = Restricted(restricted);
        GatewayModel fromAgent = ModelOf(PathSpellingGuard.AddTo(route));
        GatewayModel fromOperator = PathSpellingGuard.AddTo(ModelOf(route));

        Assert.All(targets.Split(' '), target =>
        {
            Assert.Equal(isServed, RouteOf(fromAgent, target) == "open");
            Assert.Equal(isServed, RouteOf(fromOperator, target) == "open");
        });
    }

    [Fact]
    public void A_gateway_that_reads_the_restriction_has_no_such_rule()
    {
        GatewayModel model = ModelOf(Restricted("/admin"));

        Assert.Equal(Text(model), Text(PathSpellingGuard.RemoveFrom(PathSpellingGuard.AddTo(model))));
    }

    private static ConfigEntry Restricted(string prefix) => Entry(
        "http-route shut 'Parents':{'Name':'gw'},'Rules':{'Filters':{'AllowedAddresses':['::1']},'Services':{'Name':'api'},"
        + "'Matches':{'Path':{'Match':'prefix','Value':'" + prefix + "'}}}");

    private static GatewayModel ModelOf(ConfigEntry route) =>
        ApiGatewayEntries.Find("gw", new ConfigEntrySet([Entry(Gateway), Entry(Open), route]))!.ToModel([]);

    private static string RouteOf(GatewayModel model, string target) =>
        model.Listeners[0].Hosts[0].Rules.First(rule => new HttpMatcher(rule.Match).Matches(Request($"GET {target} Host=a"))).Route;
}
