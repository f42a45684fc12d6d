using static K8sConsul.Mesh.Tests.Samples;

namespace K8sConsul.Mesh.Tests;

public sealed class IntentionTests
{
    [Fact]
    public void The_most_specific_intention_decides_in_every_combination()
    {
        Intention[] ranked = [Pair("web", "db"), Pair("*", "db"), Pair("web", "*"), Pair("*", "*")];
        Intention[] unrelated =
            [Pair("Web", "db"), Pair("web", "DB"), Pair("*", "db") with { SourcePeer = "p" }, Pair("web", "db") with { SourceNs = "team" }];
        Assert.Equal([9, 8, 6, 5], ranked.Select(intention => intention.ToSource().Precedence));
        for (int mask = 0; mask < 16; mask++)
        {
            Intention[] present = [.. ranked.Where((_, i) => (mask & (1 << i)) != 0)];
            var set = new IntentionSet("db", [.. unrelated, .. Enumerable.Reverse(present)], defaultAllow: false);
            Assert.Same(present.FirstOrDefault(), set.For("web").Connection.Intention);
            Assert.Equal(mask != 0, set.For("web").Decide(Request("GET /")).Allowed);
            Assert.True(set.For("web", "p").Connection.Allowed);
            Assert.False(set.For("web", "other").Connection.Allowed);
        }
    }

    [Theory]
    [InlineData("'PathPrefix':'/api'", "GET /apix", true)]
    [InlineData("'PathPrefix':'/api'", "GET /API", false)]
    [InlineData("'PathPrefix':'/api','CaseInsensitive':true", "GET /API", true)]
    [InlineData("'PathExact':'/a'", "GET /a?b", true)]
    [InlineData("'PathExact':'/a'", "GET /a/", false)]
    [InlineData("'PathExact':'/%C3%A9a'", "GET /%c3%a9a", true)]
    [InlineData("'PathExact':'/%C3%A9a'", "GET /%c3%a9A", false)]
    [InlineData("'PathRegex':'/a|/b'", "GET /a/b", false)]
    [InlineData("'PathRegex':'(?i)/a|/ab'", "GET /AB", true)]
    [InlineData("'PathRegex':'/(a+)+b'", "GET /aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", false)]
    [InlineData("'PathPrefix':'/','Methods':['PUT']", "GET /", false)]
    [InlineData("'Header':{'Name':'A','Exact':'1,2'}", "GET / a=1 a=2", true)]
    [InlineData("'Header':{'Name':'a','Contains':'X','IgnoreCase':true}", "GET / a=1x2", true)]
    [InlineData("'Header':[{'Name':'a','Prefix':'1'},{'Name':'a','Suffix':'1'}]", "GET / a=12", false)]
    [InlineData("'Header':{'Name':'a','Present':true}", "GET / a=", true)]
    [InlineData("'Header':{'Name':'a','Present':true,'Invert':true}", "GET /", true)]
    [InlineData("'Header':{'Name':'a','Exact':'1','Invert':true}", "GET / a=2", true)]
    [InlineData("'Header':{'Name':'a','Exact':'1','Invert':true}", "GET /", false)]
    [InlineData("'Header':[{'Name':':authority','Exact':'h'},{'Name':':path','Exact':'/?q'}]", "GET /?q host=h", true)]
    [InlineData("'QueryParam':{'Name':'a','Exact':'1'}", "GET /?ab=2&a=1&a=3", true)]
    [InlineData("'QueryParam':{'Name':'a','Present':true}", "GET /?a", true)]
    [InlineData("'QueryParam':{'Name':'a','Present':true}", "GET /?ab", false)]
    public void Conditions_match(string match, string request, bool expected) =>
        Assert.Equal(expected, new HttpMatcher(MeshJson.Parse<HttpMatch>(Json("{" + match + "}"), strict: true)).Matches(Request(request)));

    [Theory]
    [InlineData("{'Action':'allow','HTTP':{'PathExact':'/a'}},{'Action':'deny'}", "GET /a", true, 0)]
    [InlineData("{'Action':'allow','HTTP':{'PathExact':'/a'}},{'Action':'deny'}", "GET /b", false, 1)]
    [InlineData("{'Action':'deny','HTTP':{'PathExact':'/a'}}", "GET /b", true, -1)]
    [InlineData("{'Action':'deny','HTTP':{'Methods':'DELETE'}}", "delete /", false, 0)]
    [InlineData("{'Action':'deny','HTTP':{'Header':{'Name':'role','Exact':'root','Invert':true}}}", "GET /", false, 0)]
    [InlineData("{'Action':'allow','HTTP':{'PathRegex':'('}}", "GET /", false, 0)]
    [InlineData("{'Action':'allow','JWT':{'Providers':{'Name':'p'}}}", "GET /", false, 0)]
    public void The_first_matching_permission_decides_or_else_the_default(string permissions, string request, bool allowed, int index)
    {
        SourceRules rules = Compile(permissions).For("web");
        IntentionDecision decision = rules.Decide(Request(request));
        Assert.Equal((allowed, index), (decision.Allowed, decision.PermissionIndex));
        Assert.False(rules.Connection.Allowed);
    }

    [Fact]
    public void An_imported_JWT_requirement_denies()
    {
        var set = new IntentionSet("db", [Pair("web", "db") with { Jwt = new() { Providers = ["p"] } }], defaultAllow: true);
        Assert.False(set.For("web").Decide(Request("GET /")).Allowed);
    }

    [Fact]
    public void Deciding_does_not_allocate()
    {
        IntentionSet set = Compile("{'Action':'allow','HTTP':{'PathRegex':'/a.*','Methods':'GET','Header':{'Name':'a','Prefix':'1'}}}");
        DescribedRequest request = Request("GET /ab a=12");
        Assert.Equal(0, set.For("web").Decide(request).PermissionIndex);
        Assert.Equal("/ab?c=%20", RequestTarget.Normalize("/ab?c=%20", options: null).Value);
        long before = GC.GetAllocatedBytesForCurrentThread();
        _ = RequestTarget.Normalize("/ab?c=%20", options: null);
        _ = set.For("web").Decide(request);
        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    private static Intention Pair(string source, string destination) =>
        new() { SourceName = source, DestinationName = destination, Action = Intention.Allow };

    private static IntentionSet Compile(string permissions)
    {
        ConfigEntry entry = Entry(
            "service-intentions db 'Sources':[{'Name':'*','Action':'deny'},{'Name':'web','Permissions':[" + permissions + "]}]");
        return new IntentionSet("db", ((ServiceIntentionsEntry)entry).ToIntentions(), defaultAllow: true);
    }
}
