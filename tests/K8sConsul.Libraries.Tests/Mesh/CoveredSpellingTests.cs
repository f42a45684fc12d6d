using static K8sConsul.Mesh.Tests.Samples;

namespace K8sConsul.Mesh.Tests;

/// <summary>
/// The spellings that a permission covers. A permission is <c>allow</c>, <c>deny</c> or the provider whose token it needs, and then its
/// conditions: a prefix, <c>=</c> and a path, <c>~</c> and a regular expression, or a method. The default is allow.
/// </summary>
public sealed class CoveredSpellingTests
{
    /// <summary>Release 2.2 has allowed each of these requests without a token.</summary>
    [Theory]
    [InlineData("deny /admin", "/Admin /ADMIN/users //Admin /Admin;x /%2fAdmin", "deny")]
    [InlineData("deny /Admin", "/admin /aDMIN/users", "deny")]
    [InlineData("deny =/admin", "/admin/ /Admin/ /admin// /admin/;x", "deny")]
    [InlineData("deny =/admin/", "/admin /Admin", "deny")]
    [InlineData("deny /admin/", "/admin /Admin", "deny")]
    [InlineData("deny /café", "/CAFÉ /caf%c3%89/x /Café", "deny")]
    [InlineData("deny ~/café", "/CAFÉ /cafÉ/", "deny")]
    [InlineData("deny ~/admin/.*", "/admin /Admin/x", "deny")]
    [InlineData("deny ~/[a-z]{2}/v[0-9]/userList", "/en/v1/userlist /EN/V1/USERLIST/", "deny")]
    [InlineData("deny GET =/report", "HEAD:/report HEAD:/Report/", "deny")]
    [InlineData("deny /admin,allow /", "/Admin", "deny")]
    [InlineData("deny /admin,allow ~.*", "/Admin", "deny")]
    [InlineData("deny /admin,allow ~/[A-Z].*", "/Admin", "deny")]
    [InlineData("allow /API,deny /api/admin", "/API/admin", "deny")]
    [InlineData("allow /Docs,deny ~.*[.]json", "/Docs/a.JSON", "deny")]
    [InlineData("allow HEAD,deny GET /admin", "HEAD:/admin", "deny")]
    [InlineData("allow /API,deny ~/api/[^/]+/admin", "/API/v1/admin", "deny")]
    [InlineData("deny GET ~.*/secret,allow HEAD", "HEAD:/a/secret", "deny")]
    [InlineData("deny =/users,allow /users/", "/users/", "deny")]
    [InlineData("deny =/users,allow ~/users/.*", "/users/", "deny")]
    [InlineData("deny ~/users/[0-9]+,allow ~/users/[0-9]+/.*", "/users/1/", "deny")]
    [InlineData("allow =/admin/login,deny /admin", "/Admin/login/ /Admin/LOGIN", "deny")]
    [InlineData("a /admin", "/Admin //Admin HEAD:/ADMIN/", "a")]
    [InlineData("a GET ~/v[0-9]/userList", "/v1/userlist HEAD:/v1/userList", "a")]
    [InlineData("deny /admin", "/About /admi /a/Admin", "allow")]
    [InlineData("deny =/admin", "/Admin/x /Admins", "allow")]
    [InlineData("deny HEAD", "/", "allow")]
    [InlineData("deny POST", "HEAD:/", "allow")]
    [InlineData("allow /,deny /admin", "/admin /Admin", "allow")]
    [InlineData("allow /admin/open,deny /admin", "/Admin/open", "allow")]
    [InlineData("allow GET /open,deny GET", "HEAD:/open", "allow")]
    [InlineData("deny /admin,allow /Admin", "/Admin /Admin/Users", "allow")]
    [InlineData("allow /Admin,deny /admin", "/Admin", "allow")]
    [InlineData("deny ~/admin/.*,allow ~/Admin/.*", "/Admin/Users", "allow")]
    [InlineData("deny ~/admin/.*,allow /Admin", "/Admin /Admin/Users", "allow")]
    [InlineData("deny ~/v[0-9]/admin,allow ~/v[0-9]/Admin", "/v1/Admin", "allow")]
    [InlineData("allow ~/users/[0-9]+,deny ~/users/[0-9]+/.*", "/users/1", "allow")]
    [InlineData("deny GET ~.*/secret,allow HEAD ~.*/secret", "HEAD:/a/secret", "allow")]
    [InlineData("deny GET,allow HEAD", "HEAD:/a", "allow")]
    [InlineData("deny =/users,allow /users/", "/users/1", "allow")]
    [InlineData("deny =/admin,allow =/admin/", "/admin/", "allow")]
    [InlineData("deny /admin/,allow =/admin", "/admin", "allow")]
    [InlineData("deny GET /admin,allow HEAD /admin", "HEAD:/admin/x", "allow")]
    [InlineData("deny ~/v[0-9]/userList,allow =/v1/userlist", "/v1/userlist", "allow")]
    [InlineData("deny ~.*[A-Z].*,deny ~.*/,deny ~/shop/.+/", "/shop /shop/cart", "allow")]
    public void A_guard_covers_other_spellings_unless_guards_are_exact(string permissions, string requests, string expected)
    {
        SourceRules rules = Compile(permissions);

        foreach (string request in requests.Split(' '))
        {
            Assert.Equal((request, expected, "allow"), (request, Verdict(rules, request), Verdict(rules, request, exactGuards: true)));
        }
    }

    [Theory]
    [InlineData("a /admin,b /", "/Admin", "b a")]
    [InlineData("a /admin/keys,b /admin", "/admin/KEYS", "b a")]
    [InlineData("a /admin/keys,b /admin", "/admin/keys/", "a")]
    [InlineData("a /admin,deny /", "/Admin", "deny")]
    [InlineData("deny /admin,b /", "/Admin", "deny")]
    [InlineData("deny /Admin,a /admin", "/admin", "a")]
    [InlineData("allow /open,deny /", "/Open", "deny")]
    public void A_request_still_has_its_own_permission(string permissions, string request, string expected) =>
        Assert.Equal(expected, Verdict(Compile(permissions), request));

    [Theory]
    [InlineData("'Name':':path','Prefix':'/admin'", "/Admin")]
    [InlineData("'Name':':path','Exact':'/admin/'", "/admin")]
    [InlineData("'Name':':path','Regex':'.*/userList'", "/a/userlist/")]
    [InlineData("'Name':':method','Exact':'GET'", "HEAD:/")]
    public void A_condition_on_a_pseudo_header_covers_them_too(string condition, string request) =>
        Assert.Equal("deny", Verdict(CompileJson("{'Action':'deny','HTTP':{'Header':{" + condition + "}}}"), request));

    [Fact]
    public void A_request_that_no_guard_covers_causes_no_allocation()
    {
        SourceRules rules = Compile("deny ~/admin/.*,a GET /orders/,deny =/Report,allow /");
        DescribedRequest request = Request("HEAD /shop/Cart");
        Assert.True(rules.Decide(request).Allowed);

        Assert.Equal(0, Allocations.Of(() => rules.Decide(request)));
    }

    /// <param name="request">A path, after a method and a colon unless that is GET.</param>
    private static string Verdict(SourceRules rules, string request, bool exactGuards = false)
    {
        IntentionDecision decision = rules.Decide(Request(request[0] == '/' ? "GET " + request : request.Replace(':', ' ')), exactGuards);
        IEnumerable<string> providers = decision.AllowedWith.Select(filter => filter.Providers[0].Name);
        return string.Join(' ', providers.DefaultIfEmpty(decision.Allowed ? "allow" : "deny"));
    }

    private static SourceRules Compile(string permissions) => CompileJson(string.Join(',', permissions.Split(',').Select(Permission)));

    private static SourceRules CompileJson(string permissions)
    {
        ConfigEntry entry = Entry("service-intentions db 'Sources':{'Name':'web','Permissions':[" + permissions + "]}");
        return new IntentionSet("db", ((ServiceIntentionsEntry)entry).ToIntentions(), defaultAllow: true).For("web");
    }

    private static string Permission(string text)
    {
        string[] words = text.Split(' ');
        string action = words[0] is "allow" or "deny" ? $"'{words[0]}'" : "'allow','JWT':{'Providers':{'Name':'" + words[0] + "'}}";
        IEnumerable<string> conditions = words.Skip(1).Select(word => word[0] switch
        {
            '/' => $"'PathPrefix':'{word}'",
            '=' => $"'PathExact':'{word[1..]}'",
            '~' => $"'PathRegex':'{word[1..]}'",
            _ => $"'Methods':'{word}'",
        });
        return "{'Action':" + action + ",'HTTP':{" + string.Join(',', conditions) + "}}";
    }
}
