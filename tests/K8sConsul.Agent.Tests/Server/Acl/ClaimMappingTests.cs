using System.Text;
using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;
using K8sConsul.Server.Acl.Login;

namespace K8sConsul.Server.Tests.Acl;

public sealed class ClaimMappingTests
{
    private const string Refused = "refused";

    [Theory]
    [InlineData("a", """{"a":7}""", "7")]
    [InlineData("a", """{"a":false}""", "false")]
    [InlineData("a", "{}", "")]
    [InlineData("a", """{"a":null}""", "")]
    [InlineData("a", """{"a":["x"]}""", Refused)]
    [InlineData("a", """{"a":{}}""", Refused)]
    [InlineData("a~0b", """{"a~0b":"x"}""", "x")]
    [InlineData("a~1b", """{"a/b":"x"}""", "x")]
    [InlineData("/a~1b/~01", """{"a/b":{"~1":"x"}}""", "x")]
    [InlineData("/a/0", """{"a":["x","y"]}""", "x")]
    [InlineData("/a/1/b", """{"a":[{},{"b":"y"}]}""", "y")]
    [InlineData("/a/0", """{"a":{"0":"x"}}""", "x")]
    [InlineData("/a/2", """{"a":["x"]}""", "")]
    [InlineData("/a/b/c", """{"a":null}""", "")]
    [InlineData("/a/0", """{"a":"x"}""", Refused)]
    [InlineData("/a/b", """{"a":[{"b":"x"}]}""", Refused)]
    [InlineData("/a/01", """{"a":["x","y"]}""", Refused)]
    [InlineData("/a/-1", """{"a":["x"]}""", Refused)]
    [InlineData("/a/", """{"a":["x"]}""", Refused)]
    [InlineData("/a/0", """{"_claim_names":{"a":"source"}}""", Refused)]
    [InlineData("a", """{"_claim_names":{"b":"source"},"hasgroups":true}""", "")]
    public void A_value_is_read_or_absent_or_refuses_the_login(string claim, string claims, string expected)
    {
        (JwtMethod method, VerifiedIdentity identity) = Identify(new VerifiedClaims(Parse(claims)), claim);
        Assert.Equal(expected, Outcome(() => method.Fill(identity, "${value.role}")));
    }

    [Theory]
    [InlineData("""{"sub":"u1"}""", "u1")]
    [InlineData("""{"sub":"u1","email":"ada@example.com","preferred_username":"ada"}""", "ada@example.com (u1)")]
    [InlineData("""{"sub":"u1","email":"bob@example.com","email_verified":false,"preferred_username":"ada"}""", "ada (u1)")]
    [InlineData("""{"sub":"ada@example.com","email":"ada@example.com"}""", "ada@example.com")]
    [InlineData("""{"email":"ada@example.com"}""", "ada@example.com")]
    [InlineData("""{"sub":7,"email":["a"]}""", "7")]
    [InlineData("{}", "")]
    public void The_subject_has_a_name_that_people_know(string claims, string expected) =>
        Assert.Equal(expected, Identify(new VerifiedClaims(Parse(claims)), "a").Item2.Subject);

    [Theory]
    [InlineData("""{"groups":["staff",7,true]}""", "True")]
    [InlineData("""{"groups":"guest"}""", "False")]
    [InlineData("""{"groups":[]}""", "True")]
    [InlineData("{}", "True")]
    [InlineData("""{"groups":[{"name":"guest"}]}""", Refused)]
    [InlineData("""{"groups":["staff",["guest"]]}""", Refused)]
    [InlineData("""{"groups":[null]}""", Refused)]
    [InlineData("""{"groups":{"guest":true}}""", Refused)]
    [InlineData("""{"_claim_names":{"groups":"source"}}""", Refused)]
    [InlineData("""{"_claim_names":{"groups":"source"},"groups":["staff"]}""", Refused)]
    [InlineData("""{"_claim_names":["groups"]}""", Refused)]
    [InlineData("""{"hasgroups":true}""", Refused)]
    public void A_list_that_cannot_be_read_is_not_empty(string claims, string expected) =>
        Assert.Equal(expected, Select(new VerifiedClaims(Parse(claims)), "guest not in list.groups"));

    [Theory]
    [InlineData("", "True")]
    [InlineData("value.role == dev", "True")]
    [InlineData("ops in list.groups or value.role == dev", "True")]
    [InlineData("guest not in list.groups and value.role == admin", "False")]
    [InlineData("not (guest in list.groups or value.role == dev)", "False")]
    [InlineData("role in value and value is not empty and other not in list", "True")]
    [InlineData("ops in list.groups", Refused)]
    [InlineData("not guest in list.groups", Refused)]
    [InlineData("value.role == dev and list.groups is empty", Refused)]
    [InlineData("value.role == admin or guest not in list[\"groups\"]", Refused)]
    [InlineData("groups not in list", Refused)]
    [InlineData("list is empty", Refused)]
    [InlineData("value.org.unit != sales", Refused, "org.unit")]
    public void A_selector_refuses_the_login_if_its_result_depends_on_an_unreadable_claim(
        string selector, string expected, string attribute = "role")
    {
        var claims = new VerifiedClaims(Parse(attribute == "role" ? """{"a":"dev","groups":[{}]}""" : """{"a":{}}"""));
        (JwtMethod method, VerifiedIdentity identity) = Identify(claims, "a", attribute);
        Assert.Equal(expected, Outcome(() => method.Matches(identity, selector).ToString()));
    }

    [Theory]
    [InlineData("""{"org":{"role":"signed"}}""", """{"org":{"role":"added"}}""", "signed")]
    [InlineData("""{"org":{"unit":"sales"}}""", """{"org":{"role":"added"}}""", "added")]
    [InlineData("""{"org":null}""", """{"org":{"role":"added"}}""", "added")]
    [InlineData("""{"_claim_names":{"org":"source"}}""", """{"org":{"role":"added"}}""", "added")]
    [InlineData("""{"_claim_names":{"org":"source"}}""", "{}", Refused)]
    [InlineData("""{"_claim_names":{}}""", """{"_claim_names":{"org":"source"}}""", Refused)]
    public void UserInfo_adds_what_the_token_lacks(string token, string userInfo, string expected)
    {
        var claims = new VerifiedClaims(Parse(token)) { UserInfo = Parse(userInfo) };
        (JwtMethod method, VerifiedIdentity identity) = Identify(claims, "/org/role");
        Assert.Equal(expected, Outcome(() => method.Fill(identity, "${value.role}")));
    }

    [Fact]
    public void A_selector_that_earlier_releases_cannot_compile_is_refused()
    {
        (JwtMethod method, _) = Identify(new VerifiedClaims(Parse("{}")), "a");
        method.Validate(@"value.role matches `\pL{3}`");
        ApiRefusedException refusal = Assert.Throws<ApiRefusedException>(() => method.Validate(@"value.role matches `\pL{300}`"));
        Assert.Contains("expression too large", refusal.Message, StringComparison.Ordinal);
    }

    private static string Select(VerifiedClaims claims, string selector)
    {
        (JwtMethod method, VerifiedIdentity identity) = Identify(claims, "a");
        return Outcome(() => method.Matches(identity, selector).ToString());
    }

    private static (JwtMethod Method, VerifiedIdentity Identity) Identify(VerifiedClaims claims, string claim, string attribute = "role")
    {
        JwtSettings settings = JwtSettings.Read(Parse($$"""
            {"JWTValidationPubKeys":["unused"],"ClaimMappings":{"{{claim}}":"{{attribute}}"},"ListClaimMappings":{"groups":"groups"} }
            """));
        return (new JwtMethod(settings, TimeProvider.System, static _ => { }), claims.Identify(settings));
    }

    private static string Outcome(Func<string> apply)
    {
        try
        {
            return apply();
        }
        catch (ApiRefusedException refusal)
        {
            Assert.Contains("cannot be read", refusal.Message, StringComparison.Ordinal);
            return Refused;
        }
    }

    private static GoJsonValue Parse(string json) => GoJsonParser.Parse(Encoding.UTF8.GetBytes(json));
}
