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

    /// <summary>Imported entries may have duplicates, other namespaces, and peers in any spelling.</summary>
    [Fact]
    public void Selecting_the_sources_of_a_caller_decides_as_compiling_all_of_them_does()
    {
        var random = new Random(1);
        for (int round = 0; round < 2000; round++)
        {
            ServiceIntentionsEntry[] entries = [RandomEntry("db"), RandomEntry("*")];
            (string caller, string peer) = (random.Pick("web", "Web", "*", "unnamed"), random.Pick("", "", "p", "P", "q"));
            bool defaultAllow = random.Pick(true, false);
            IEnumerable<Intention> all = entries.SelectMany(entry => entry.ToIntentions()).Order(Intention.ByPrecedence);

            IntentionDecision expected = new IntentionSet("db", all, defaultAllow).For(caller, peer).Connection;
            IntentionDecision actual = IntentionSet.Find("db", entries, defaultAllow, caller, peer).Connection;

            Assert.Equal((expected.Allowed, expected.Intention), (actual.Allowed, actual.Intention));
        }

        ServiceIntentionsEntry RandomEntry(string name) => new()
        {
            Name = name,
            Sources =
            [
                .. Enumerable.Range(0, random.Next(6)).Select(_ => new IntentionSource
                {
                    Name = random.Pick("web", "Web", "api", "*"),
                    Peer = random.Pick("", "", "p", "P"),
                    Namespace = random.Pick("", "", "*", "team"),
                    Action = random.Pick(Intention.Allow, Intention.Deny),
                }),
            ],
        };
    }

    [Fact]
    public void A_source_is_hashed_once_and_a_changed_copy_has_another_hash()
    {
        var entry = (ServiceIntentionsEntry)Entry("service-intentions db 'Sources':[{'Name':'web','Action':'allow','LegacyID':'1'}]");
        string hash = entry.ToIntentions().Single().Hash;

        Assert.Same(hash, ((ServiceIntentionsEntry)entry.Normalize()).OnlyFor("web").ToIntentions().Single().Hash);
        Assert.NotEqual(hash, Intention.Of(entry, entry.Sources[0] with { Action = Intention.Deny }).Hash);
    }

    [Theory]
    [InlineData("2020-10-10T10:10:00Z")]
    [InlineData("2020-10-10T10:10:10.1Z")]
    [InlineData("2020-10-10T00:00:00.0000001Z")]
    [InlineData("0001-01-01T00:00:00Z")]
    public void A_time_has_no_trailing_zeros(string time)
    {
        string member = $"'CreatedAt':'{time}'";

        Assert.Contains(member, Text(MeshJson.Parse<Intention>(Json("{" + member + "}"))), StringComparison.Ordinal);
    }

    [Fact]
    public void The_hour_24_is_refused_as_earlier_releases_refuse_it() =>
        Assert.Throws<MeshFormatException>(() => MeshJson.Parse<Intention>(Json("{'CreatedAt':'2020-10-10T24:00:00Z'}")));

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

    /// <summary>CVE-2024-10005. The last permission allows everything, so only the form of the path can deny.</summary>
    [Theory]
    [InlineData("/public/..%2fadmin", false)]
    [InlineData("/public/..%2Fadmin", false)]
    [InlineData("/public/%2e%2e%2fadmin", false)]
    [InlineData("/public/..%5cadmin", false)]
    [InlineData("/public/..;/admin", false)]
    [InlineData("/public/.%2E;a=b/admin", false)]
    [InlineData("/public/..%3b/admin", false)]
    [InlineData("/public/a%2f..%2f..%2fadmin", false)]
    [InlineData("/public/a;b%2f..%2f..%2fadmin", false)]
    [InlineData("/public/%2f..", false)]
    [InlineData("/public/..;", false)]
    [InlineData("/public/group%2fproject", true)]
    [InlineData("/public/a;v=..", true)]
    [InlineData("/public/a..b/..c/d../...", true)]
    [InlineData("/public/..%252fadmin", true)]
    [InlineData("/public/a?next=..%2f..;/", true)]
    public void Path_rules_deny_a_path_that_hides_a_parent_segment(string path, bool allowed)
    {
        string[] pathRules = ["'PathPrefix':'/public/'", "'PathExact':'/'", "'PathRegex':'/.*'", "'Header':{'Name':':path','Prefix':'/'}"];
        foreach (bool disabled in new[] { false, true })
        {
            var target = RequestTarget.Normalize(path, new() { InsecureDisablePathNormalization = disabled });
            var request = new DescribedRequest("GET", target, []);
            Assert.All(pathRules, rule => Assert.Equal(allowed, Allows(rule, request)));
            Assert.True(Allows("'Methods':'GET'", request));
        }

        static bool Allows(string rule, DescribedRequest request) =>
            Compile("{'Action':'allow','HTTP':{" + rule + "}},{'Action':'allow'}").For("web").Decide(request).Allowed;
    }

    [Theory]
    [InlineData("/caf%C3%A9/x", true)]
    [InlineData("/admin", false)]
    [InlineData("/caf%C3%A9/..%2fadmin", false)]
    public void An_inverted_deny_lets_the_path_that_it_names_pass(string path, bool allowed)
    {
        SourceRules rules = Compile("{'Action':'deny','HTTP':{'Header':{'Name':':path','Prefix':'/caf%C3%A9','Invert':true}}}").For("web");

        Assert.Equal(allowed, rules.Decide(new DescribedRequest("GET", RequestTarget.Normalize(path, options: null), [])).Allowed);
    }

    /// <summary>CVE-2024-10005. A rule is an action and a regular expression, and the default is allow.</summary>
    [Theory]
    [InlineData("deny /admin", "//admin /admin;x /.;/admin /%2fadmin /;x/admin /%5Cadmin /admin%3bx /.%2fadmin /;a%2fb/admin", false)]
    [InlineData("deny /admin", "/a%2fadmin /a;admin /%2561dmin /admin%3f /a//admin /admin%20 /;admin", true)]
    [InlineData("deny /a/b/", "/a//b/ /a;x/b/;y /a%2Fb%2F /a/b/.; /a/b//", false)]
    [InlineData("deny /a%2Fb", "//a%2Fb /a%2Fb;x /a%2fb", false)]
    [InlineData("deny /caf%C3%A9", "/caf%c3%a9 /caf%C3%a9", false)]
    [InlineData("deny /caf%c3%a9", "/caf%C3%A9", false)]
    [InlineData("deny /a;b", "//a;b /a%3Bb", false)]
    [InlineData("deny /caf%C3%A9/x:drop", "/caf%C3%A9%2fx%3Adrop", false)]
    [InlineData("allow /admin/open,deny /admin.*,allow /.*", "//admin/open /;x/admin/open //other", true)]
    [InlineData("allow /admin/open,deny /admin.*,allow /.*", "//admin/shut", false)]
    [InlineData("deny /admin,allow /projects/[^/]+,deny /.*", "/projects/a%2Fb /projects/a;v=1", true)]
    [InlineData("allow /public,deny /.*", "//public /public;x", false)]
    public void A_deny_also_matches_the_path_as_servers_read_it(string rules, string paths, bool allowed)
    {
        foreach (string condition in new[] { "'PathRegex':'REGEX'", "'Header':{'Name':':path','Regex':'REGEX'}" })
        {
            IEnumerable<string> permissions = rules.Split(',').Select(rule => rule.Split(' '))
                .Select(rule => "{'Action':'" + rule[0] + "','HTTP':{" + condition.Replace("REGEX", rule[1]) + "}}");
            SourceRules compiled = Compile(string.Join(',', permissions)).For("web");
            Assert.All(paths.Split(' '), path => Assert.Equal(
                allowed, compiled.Decide(new DescribedRequest("GET", RequestTarget.Normalize(path, options: null), [])).Allowed));
        }
    }

    [Theory]
    [InlineData("{'Action':'deny','HTTP':{'PathPrefix':'/'}},{'Action':'allow','HTTP':{'PathExact':'/a'}}", true)]
    [InlineData("{'Action':'allow','HTTP':{'PathExact':'/a'}},{'Action':'deny','HTTP':{'PathPrefix':'/'}}", false)]
    [InlineData("{'Action':'deny','HTTP':{'PathPrefix':'/','Methods':'PUT'}}", false)]
    [InlineData("{'Action':'allow','JWT':{'Providers':{'Name':'p'}}}", false)]
    public void Permissions_that_leave_nothing_allowed_are_recognized(string permissions, bool expected) =>
        Assert.Equal(expected, Compile(permissions).For("web").PermissionsDenyEverything);

    /// <summary>CVE-2024-10006.</summary>
    [Theory]
    [InlineData("deny", "'Exact':'root'", "role=user role=root", true)]
    [InlineData("deny", "'Exact':'root'", "role=root,\tuser", true)]
    [InlineData("deny", "'Exact':'root','IgnoreCase':true", "role=user,\tROOT", true)]
    [InlineData("deny", "'Prefix':'ro'", "role=user role=root", true)]
    [InlineData("deny", "'Suffix':'ot'", "role=root role=user", true)]
    [InlineData("deny", "'Regex':'r.*t'", "role=a role=root role=b", true)]
    [InlineData("deny", "'Exact':'root'", "role=user role=rooted", false)]
    [InlineData("deny", "'Exact':'user','Invert':true", "role=user role=root", true)]
    [InlineData("allow", "'Exact':'user'", "role=user role=root", false)]
    public void A_second_value_of_a_header_does_not_avoid_a_deny(string action, string condition, string headers, bool matches)
    {
        SourceRules rules = Compile("{'Action':'" + action + "','HTTP':{'Header':{'Name':'role'," + condition + "}}}").For("web");
        Assert.Equal(matches, rules.Decide(Request("GET / " + headers)).PermissionIndex == 0);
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
        IntentionSet set = Compile("{'Action':'deny','HTTP':{'PathExact':'/b'}},"
            + "{'Action':'allow','HTTP':{'PathRegex':'/a.*','Methods':'GET','Header':{'Name':'a','Prefix':'1'}}}");
        DescribedRequest request = Request("GET /ab a=12");
        Assert.Equal(1, set.For("web").Decide(request).PermissionIndex);
        Assert.Equal("/ab?c=%20", RequestTarget.Normalize("/ab?c=%20", options: null).Value);
        Assert.Equal(0, Allocations.Of(() => RequestTarget.Normalize("/ab?c=%20", options: null)));
        Assert.Equal(0, Allocations.Of(() => set.For("web").Decide(request)));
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
