using K8sConsul.Go;
using K8sConsul.Mesh.ApiEntries;
using K8sConsul.Mesh.Reviews;
using static K8sConsul.Mesh.Tests.Samples;

namespace K8sConsul.Mesh.Tests;

public sealed class RuleWarningTests
{
    private const string Gateway = "api-gateway gw 'Listeners':[{'Name':'web','Port':80,'Protocol':'http'},"
        + "{'Name':'own','Port':80,'Protocol':'http','Hostname':'own.test'}]";

    private const string Provider = "jwt-provider sso 'JSONWebKeySet':{'Remote':{'URI':'https://id.test/keys'}}";
    private const string Jwt = "'JWT':{'Providers':[{'Name':'sso'}]}";
    private const string Admin = "'JWT':{'Providers':[{'Name':'sso','VerifyClaims':[{'Path':['role'],'Value':'admin'}]}]}";
    private const string Office = "'AllowedAddresses':['10.0.0.0/8']";
    private const string PerClient = "'Limits':{'ClientRate':{'RequestsPerMinute':2}}";
    private const string Exempt = "'ExemptFrom':['jwt']";
    private const string Unguarded = "does not guard all its requests: ";

    [Theory]
    [InlineData("prefix /admin " + Jwt, "regex .*[.](css|js)", Unguarded + "Rules[1] has precedence, and takes GET /admin/x.css")]
    [InlineData("prefix /admin " + Office, "regex /[^/]+/export", Unguarded + "Rules[1] has precedence, and takes GET /admin/export")]
    [InlineData("prefix /admin " + Admin, "regex .*[.]css " + Jwt, Unguarded)]
    [InlineData("prefix /admin " + Jwt, "regex /admin(/.*)?", Unguarded)]
    [InlineData("prefix /login " + PerClient, "regex .*[.]json 'Limits':{'MaxRequestBytes':1024}", Unguarded)]
    [InlineData("prefix /login " + PerClient, "regex .*[.]json 'Limits':{'ClientRate':{'RequestsPerMinute':9}}", "")]
    [InlineData("prefix /admin " + Jwt, "regex .*[.]css " + Admin, "")]
    [InlineData("prefix /admin " + Jwt, "regex /admin/public/.*", "takes GET /admin/public/")]
    [InlineData("prefix /admin " + Jwt, "regex /administrators/.*", "")]
    [InlineData("prefix /admin " + Jwt, "prefix /admin/login", Unguarded + "Rules[1] has precedence, and takes GET /admin/login")]
    [InlineData("prefix /admin " + Jwt, "prefix /admin/login " + Exempt, "")]
    [InlineData("prefix /admin " + Jwt + "," + Office, "prefix /admin/login " + Exempt, Unguarded)]
    [InlineData("prefix /admin " + Jwt, "regex .*[.]css " + Exempt, "")]
    [InlineData("prefix /login " + PerClient, "prefix /login/form", Unguarded)]
    [InlineData("prefix / " + PerClient, "prefix /assets", "")]
    [InlineData("prefix /admin " + Jwt, "prefix /api 'URLRewrite':{'Path':'/'}", "")]
    [InlineData("prefix /admin " + Jwt, "prefix /pub 'URLRewrite':{'Path':'/admin'}", "forwards GET /pub to the guarded path /admin")]
    [InlineData("prefix /admin " + Jwt, "exact /pub 'URLRewrite':{'Path':'/admin/a'}", "forwards GET /pub to the guarded path /admin/a")]
    [InlineData("prefix /admin " + Jwt, "prefix /pub 'URLRewrite':{'Path':'/admin'}," + Exempt, "")]
    [InlineData("prefix /secure 'URLRewrite':{'Path':'/data'}," + Jwt, "prefix /", "forwards GET /data to the guarded path /data")]
    [InlineData("prefix /secure 'URLRewrite':{'Path':'/data'}," + Jwt, "prefix /docs", "")]
    [InlineData("prefix /secure 'URLRewrite':{'Path':'/data'}," + Jwt, "prefix /api 'URLRewrite':{'Path':'/'}", "")]
    [InlineData("prefix /admin " + Jwt, "exact /admin", "takes GET /admin")]
    [InlineData("prefix /admin " + Jwt, "prefix /", "")]
    [InlineData("prefix / " + Jwt, "regex .*[.]css", Unguarded)]
    [InlineData("prefix /api", "regex /.*", "gets no requests: Rules[1] has precedence, and takes GET /api")]
    [InlineData("prefix /api", "regex /api/[^/]+", "")]
    [InlineData("prefix /admin/* " + Jwt, "prefix /", "\"/admin/*\" is compared literally")]
    [InlineData("exact /users/{id}", "prefix /", "is compared literally")]
    [InlineData("exact /users/:id", "prefix /", "is compared literally")]
    [InlineData("exact /search?all", "prefix /", "a path has no query")]
    [InlineData("regex /admin/*", "prefix /", "repeats only the slash")]
    [InlineData("regex admin.*", "prefix /", "begins with a slash")]
    [InlineData("regex a|/b", "prefix /", "")]
    [InlineData("prefix /admin 'JWT':{}", "prefix /", "requires no token")]
    [InlineData("prefix /admin 'JWT':{'Providers':[]}", "prefix /", "requires no token")]
    public void The_first_rule_takes_effect_or_gets_a_warning(string first, string second, string expected) =>
        AssertWarning(expected, "Rules[0]", Warnings(Route("a", [first, second])));

    [Theory]
    [InlineData("prefix /data 'URLRewrite':{'Path':'/other'}", "Rules[2] forwards GET /DATA to the guarded path /data")]
    [InlineData("prefix /data 'URLRewrite':{'Path':'/other'}," + Exempt, "Rules[2] forwards GET /DATA to the guarded path /data")]
    [InlineData("prefix /data " + Jwt, "")]
    [InlineData("prefix /data " + Exempt, "")]
    public void A_rule_that_takes_only_the_usual_spelling_of_a_guarded_path_does_not_close_it(string second, string expected)
    {
        ConfigEntry route = Route("a", ["prefix /secure 'URLRewrite':{'Path':'/data'}," + Jwt, second, "prefix /"]);

        AssertWarning(expected, "Rules[0]", Warnings(route));
    }

    [Fact]
    public void With_exact_guards_another_case_is_another_page()
    {
        string[] rules =
        [
            "prefix /secure 'URLRewrite':{'Path':'/data'}," + Jwt, "prefix /data 'URLRewrite':{'Path':'/b'}", "prefix / 'ExactGuards':true",
        ];

        Assert.Empty(Warnings(Route("a", rules)));
    }

    [Fact]
    public void The_writer_of_either_route_is_told_that_the_older_one_takes_a_guard()
    {
        const string Expected = "In http-route/b, Rules[0] " + Unguarded + "Rules[0] of http-route/a has precedence, and takes GET /.";
        ConfigReview review = Review(Route("a", ["prefix /"]), Route("b", ["prefix / " + Jwt]), Route("c", ["prefix /c " + Exempt]));

        Assert.Equal([Expected], review.AfterChange("http-route", "b").Select(warning => warning.ToString()));
        Assert.Equal([Expected], review.AfterChange("http-route", "a").Select(warning => warning.ToString()));
        Assert.Empty(review.AfterChange("http-route", "c"));
    }

    [Theory]
    [InlineData("shop.test", "prefix /", "", Unguarded + "Rules[0] of http-route/a")]
    [InlineData("shop.test", "prefix /", "*.test", Unguarded + "Rules[0] of http-route/a")]
    [InlineData("shop.test", "prefix /", "shop.test", "")]
    [InlineData("shop.test", "prefix /", "other.test", "")]
    [InlineData("shop.test", "prefix /cart", "", "")]
    [InlineData("", "prefix /", "own.test", "gets no requests: a listener with a narrower host name takes own.test")]
    public void A_host_name_has_precedence_over_a_path(string openHost, string open, string guardedHost, string expected) =>
        AssertWarning(expected, "Rules[0]", Warnings(Route("a", [open], openHost), Route("b", ["prefix /admin " + Jwt], guardedHost)));

    [Theory]
    [InlineData("own.test", "gets no requests: a listener with a narrower host name takes own.test")]
    [InlineData("shop.test", "")]
    public void The_writer_of_a_gateway_is_told_only_what_its_listeners_take_from_a_route(string host, string expected)
    {
        ConfigReview review = Review(Route("a", ["prefix /"], host), Route("b", ["prefix /b/*"]));

        AssertWarning(expected, "Rules[0]", [.. review.AfterChange("api-gateway", "gw")]);
    }

    [Theory]
    [InlineData("allow 'PathPrefix':'/'", "deny 'PathPrefix':'/admin'", Unguarded + "Permissions[0] of web has precedence")]
    [InlineData("allow 'Methods':['GET']", "deny 'PathPrefix':'/admin'", "takes GET /admin")]
    [InlineData("allow 'PathPrefix':'/api'", "deny 'PathPrefix':'/apix'", Unguarded)]
    [InlineData("allow 'PathPrefix':'/files'", "deny 'PathRegex':'.*[.]php'", "takes GET /files/x.php")]
    [InlineData("deny 'PathPrefix':'/'", "allow 'PathExact':'/health'", "gets no requests")]
    [InlineData("deny 'Header':[{'Name':'a','Present':true}]", "allow 'Header':[{'Name':'a','Exact':'1'}]", "with the header a")]
    [InlineData("allow 'PathPrefix':'/'", "deny 'PathPrefix':'/admin/*'", "is compared literally")]
    [InlineData("allow 'PathPrefix':'/admin/login'", "deny 'PathPrefix':'/admin'", "takes GET /admin/login")]
    [InlineData("allow 'PathPrefix':'/api'", "deny 'PathPrefix':'/'", "")]
    [InlineData("allow 'Methods':['GET']", "deny 'PathPrefix':'/'", "")]
    [InlineData("allow 'PathRegex':'/api/[^/]+'", "deny 'PathRegex':'/api/.*'", Unguarded)]
    [InlineData("deny 'Header':[{'Name':'key','Present':true,'Invert':true}]", "allow 'PathPrefix':'/'", "")]
    [InlineData("deny 'Header':[{'Name':'a','Exact':'b'}]", "allow 'Header':[{'Name':'a','Prefix':'b'}]", "")]
    public void The_second_permission_takes_effect_or_gets_a_warning(string first, string second, string expected)
    {
        IEnumerable<string> permissions = new[] { first, second }
            .Select(text => text.Split(' ', 2))
            .Select(parts => $"{{'Action':'{parts[0]}','HTTP':{{{parts[1]}}}}}");
        ConfigEntry entry = Entry($"service-intentions api 'Sources':[{{'Name':'web','Permissions':[{string.Join(',', permissions)}]}}]");

        AssertWarning(expected, "Permissions[1] of web", [.. EntryReview.Of(entry)]);
    }

    [Theory]
    [InlineData("service-intentions a 'JWT':{},'Sources':[{'Name':'web','Action':'allow'}]", "", "requires no token")]
    [InlineData("service-router a 'Routes':[{},{'Match':{'HTTP':{'PathPrefix':'/b'}}}]", "Routes[1]", "gets no requests")]
    [InlineData(
        "service-defaults a 'RateLimits':{'InstanceLevel':{'Routes':[{'PathPrefix':'/a'},{'PathExact':'/a/b'}]}}",
        "RateLimits.InstanceLevel.Routes[1]",
        "gets no requests")]
    [InlineData("http-route a 'Parents':{'Name':'wg'}", "", "is not bound to \"wg\": there is no api-gateway entry")]
    [InlineData("tcp-route a 'Parents':{'Name':'gw'}", "", "the gateway has no tcp listener")]
    [InlineData("http-route a", "", "it has no Parents")]
    [InlineData("api-gateway g 'Listeners':{'Port':1,'Default':{'JWT':{}}}", "Listeners[0]", "requires no token")]
    [InlineData("api-gateway g 'Listeners':{'Port':1,'Protocol':'http','Override':{'JWT':{'Providers':{'Name':'a'}}}}", "", "verify")]
    public void Other_entries_get_warnings_too(string entry, string rule, string expected) =>
        AssertWarning(expected, rule, Warnings(Entry(entry)));

    [Theory]
    [InlineData("", "it has no Issuer or Audiences")]
    [InlineData(",'Audiences':['shop']", "it has no Issuer")]
    [InlineData(",'Issuer':'us'", "it has no Audiences")]
    [InlineData(",'Issuer':'us','Audiences':['shop']", "")]
    public void A_provider_needs_an_issuer_and_audiences(string members, string expected)
    {
        var review = new ConfigReview(new ConfigEntrySet([Entry(Provider + members)]));

        AssertWarning(expected, string.Empty, [.. review.AfterChange("jwt-provider", "sso")]);
    }

    [Fact]
    public void A_provider_is_in_use_while_a_rule_names_it()
    {
        Assert.Empty(ProviderReview.InUse(new ConfigEntrySet([Entry(Provider), Route("a", ["prefix /"])])));
        Assert.Single(ProviderReview.InUse(new ConfigEntrySet([Entry(Provider), Route("a", ["prefix / " + Jwt])])));
    }

    [Theory]
    [InlineData(Gateway, "jwt-provider", "sso", "cannot verify tokens")]
    [InlineData(Provider, "api-gateway", "gw", "is not bound")]
    [InlineData(Gateway, "jwt-provider", "other", "")]
    public void A_deletion_names_the_routes_that_needed_the_entry(string kept, string kind, string name, string expected)
    {
        var review = new ConfigReview(new ConfigEntrySet([Entry(kept), Route("a", ["prefix / " + Jwt])]));

        AssertWarning(expected, string.Empty, [.. review.AfterChange(kind, name)]);
    }

    [Fact]
    public void A_warning_is_a_condition_of_its_own_and_ends_with_its_cause()
    {
        ConfigEntry[] entries = [Entry(Gateway), Entry(Provider), Route("b", ["prefix / " + Jwt])];
        string warned = Text(entries[2].WithStatus(new ConfigEntrySet([.. entries, Route("a", ["prefix /"])])));

        Assert.Contains("'Type':'RuleWarning','Status':'True'", warned, StringComparison.Ordinal);
        Assert.DoesNotContain("'False'", warned, StringComparison.Ordinal);
        Assert.DoesNotContain("RuleWarning", Text(entries[2].WithStatus(new ConfigEntrySet(entries))), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/", "Rules[0] of http-route/a forwards GET / with a host or a header that it guards")]
    [InlineData("/admin", "")]
    public void A_rule_that_sets_a_guarded_host_gets_a_warning_unless_the_gateway_covers_it(string guarded, string expected)
    {
        ConfigEntry open = Route("a", ["prefix / 'Headers':{'Set':{'Host':'admin.test'}}"], "www.test");

        AssertWarning(expected, "Rules[0]", Warnings(open, Route("b", [$"prefix {guarded} {Jwt}"], "admin.test")));
    }

    [Fact]
    public void Each_canary_without_the_guard_is_named_to_its_author()
    {
        ConfigEntry Canary(string name, string filters = "") => Entry(
            $"http-route {name} 'Parents':{{'Name':'gw','SectionName':'web'}},'Rules':{{'Filters':{{{filters}}},'Services':{{'Name':'v2'}},"
            + $"'Matches':{{'Path':{{'Match':'prefix','Value':'/orders'}},'Headers':{{'Match':'exact','Name':'x-{name}','Value':'1'}}}}}}");
        ConfigEntry guarded = Route("a", ["prefix /orders " + Jwt]);
        ConfigReview review = Review(guarded, Canary("b"), Canary("c"), Canary("e", Exempt));

        AssertWarning("takes GET /orders with the header x-b", "Rules[0]", [.. review.AfterChange("http-route", "b")]);
        AssertWarning("takes GET /orders with the header x-c", "Rules[0]", [.. review.AfterChange("http-route", "c")]);
        Assert.Empty(review.AfterChange("http-route", "e"));
        Assert.Empty(Review(guarded, Canary("d", Jwt)).AfterChange("http-route", "d"));
        AssertWarning("with the headers x-d, x-b", "Rules[0]", [.. Review(Canary("b"), Canary("d", Jwt)).AfterChange("http-route", "d")]);
    }

    [Theory]
    [InlineData("/admin", "a request for /v2 reaches the path /admin without that guard")]
    [InlineData("/", "")]
    [InlineData("/static", "")]
    public void The_authors_of_a_router_and_of_a_guard_are_told_of_a_rewrite_that_stays_open(string target, string expected)
    {
        ConfigEntry route = Route("a", ["prefix /admin " + Jwt, "prefix /"]);
        ConfigEntry router = Entry(
            $"service-router api 'Routes':{{'Match':{{'HTTP':{{'PathPrefix':'/v2'}}}},'Destination':{{'PrefixRewrite':'{target}'}}}}");
        ConfigReview review = Review(route, router);

        AssertWarning(expected, "Routes[0]", [.. review.AfterChange("service-router", "api")]);
        AssertWarning(expected.Length > 0 ? "because of Routes[0] of service-router/api" : "", "Rules[0]", [.. review.About(route)]);
    }

    [Theory]
    [InlineData("'Default':{" + Jwt + "}", "prefix /admin/login", "")]
    [InlineData("'Override':{" + Jwt + "}", "prefix /admin/login", "")]
    [InlineData("'Default':{" + Office + "}", "prefix /admin/login", Unguarded)]
    public void A_rule_has_the_guards_of_its_listener(string policy, string narrower, string expected)
    {
        ConfigEntry gateway = Entry($"api-gateway gw 'Listeners':{{'Name':'web','Port':80,'Protocol':'http',{policy}}}");
        ConfigEntry route = Route("a", ["prefix /admin " + Jwt, narrower]);

        AssertWarning(expected, "Rules[0]", [.. new ConfigReview(new ConfigEntrySet([gateway, Entry(Provider), route])).About(route)]);
    }

    [Theory]
    [InlineData("'ExemptFrom':['deny']", "")]
    [InlineData("'ExemptFrom':['jwt']", Unguarded)]
    public void A_permission_can_be_declared_an_exception(string declaration, string expected)
    {
        ConfigEntry entry = Entry(
            "service-intentions api 'Sources':{'Name':'web','Permissions':["
            + $"{{'Action':'allow',{declaration},'HTTP':{{'PathPrefix':'/admin/login'}}}},"
            + "{'Action':'deny','HTTP':{'PathPrefix':'/admin'}}]}");

        AssertWarning(expected, "Permissions[1] of web", [.. EntryReview.Of(entry)]);
    }

    [Fact]
    public void An_empty_JWT_block_needs_no_format_version_and_leaves_the_rule_open()
    {
        ConfigEntry route = Route("a", ["prefix / 'JWT':{}"]);

        Assert.Equal(FormatVersion.Release21, ConfigEntryKinds.WrittenSince(route));
        Assert.False(EntryDowngrade.Of(route, FormatVersion.Release21).DeniesGatewayTraffic);
        Assert.Null(Assert.Single(Assert.Single(RouteEntry.Of("gw", new ConfigEntrySet([route]))).Rules).Jwt);
    }

    [Fact]
    public void A_large_gateway_is_checked_whole_unless_too_many_patterns_compete()
    {
        ConfigEntry[] literal =
        [
            .. Enumerable.Range(0, 20).Select(route =>
                Route($"r{route}", [.. Enumerable.Range(0, 250).Select(rule => $"prefix /team{route}/service{rule} {Jwt}")])),
        ];
        ConfigEntry patterns = Route("a", [.. Enumerable.Range(0, 140).Select(rule => $"regex .*/{rule}")]);

        Assert.Empty(Warnings(literal));
        AssertWarning("is not fully checked", string.Empty, Warnings(patterns));
    }

    [Theory]
    [InlineData(1100, "exact /longer-than-each-guard", 1000, 1)]
    [InlineData(100, "prefix /", 200, 500)]
    public void The_work_for_all_pairs_of_a_host_name_and_a_guard_is_bounded(int hosts, string path, int guards, int addresses)
    {
        IEnumerable<string> ranges = Enumerable.Range(0, addresses).Select(index => $"'10.{index / 256}.{index % 256}.0/24'");
        string filter = $"'AllowedAddresses':[{string.Join(',', ranges)}]";
        ConfigEntry[] routes =
        [
            Route("a", [.. Enumerable.Range(0, guards).Select(rule => $"prefix /g{rule} {filter}")]),
            .. Enumerable.Range(0, hosts).Select(host => Route($"h{host}", [$"{path} {filter}"], $"h{host}.test")),
        ];

        AssertWarning("is not fully checked", string.Empty, Warnings(routes));
    }

    [Fact]
    public void A_review_reads_a_gateway_and_a_provider_once_for_all_their_routes()
    {
        ConfigEntry[] routes = [.. Enumerable.Range(0, 10).Select(index => Route($"r{index}", [$"prefix /{index} {Jwt}"]))];
        var entries = new RecordingEntries(new ConfigEntrySet([Entry(Gateway), Entry(Provider), .. routes]));

        Assert.Empty(routes.SelectMany(new ConfigReview(entries).About));
        Assert.Equal(["mesh", "gw", "sso", "api"], entries.Found);
    }

    [Theory]
    [InlineData(@"^/v[0-9]+/(?:users|groups)/\d{2,4}$")]
    [InlineData(@"(?i)/a/[^/]+?/(?P<name>\w*)\.json")]
    [InlineData(@"/[[:digit:]a-f_-]{3}/[]x]?|/b")]
    public void A_pattern_matches_all_its_samples(string pattern)
    {
        Assert.True(GoRegex.TryCompile($"^(?:{pattern})$", out GoRegex? regex, out _));
        Assert.All(SampleRequests.PathsOf(new HttpMatch { PathRegex = pattern }), path => Assert.True(regex.IsMatch(path)));
    }

    [Fact]
    [Searched]
    public void Any_text_gives_a_sample_of_bounded_length()
    {
        var random = new Random(FreshSeed.Or(1));
        string[] pieces = ["(", ")", "(?", "[", "[^", "[:", "]", @"\", "{", "{999}", "{1,", "}", "|", "*", "?", "-", ".", "a"];
        for (int run = 0; run < 5000; run++)
        {
            string pattern = string.Concat(random.GetItems(pieces, random.Next(12)));

            Assert.InRange(new PatternSample(pattern, run % SampleRequests.Variants).Text.Length, 0, 512);
        }
    }

    /// <param name="rules">Each has the kind of match, the path, and perhaps filters.</param>
    private static ConfigEntry Route(string name, string[] rules, string host = "")
    {
        IEnumerable<string> texts =
            from rule in rules
            let parts = rule.Split(' ', 3)
            select $"{{'Matches':[{{'Path':{{'Match':'{parts[0]}','Value':'{parts[1]}'}}}}],"
                + $"'Filters':{{{parts.ElementAtOrDefault(2)}}},'Services':[{{'Name':'api'}}]}}";
        string hosts = host.Length > 0 ? $"'Hostnames':['{host}']," : string.Empty;
        return Entry($"http-route {name} 'Parents':[{{'Name':'gw','SectionName':'web'}}],{hosts}'Rules':[{string.Join(',', texts)}]");
    }

    private static ConfigReview Review(params ConfigEntry[] entries) =>
        new(new ConfigEntrySet([Entry(Gateway), Entry(Provider), .. entries]));

    private static RuleWarning[] Warnings(params ConfigEntry[] entries) => [.. entries.SelectMany(Review(entries).About)];

    /// <param name="expected">Empty if there must be no warning at all.</param>
    private static void AssertWarning(string expected, string rule, RuleWarning[] warnings)
    {
        if (expected.Length == 0)
        {
            Assert.Empty(warnings);
            return;
        }

        Assert.All(warnings, warning => Assert.Equal(rule, warning.Place.Rule));
        Assert.Contains(expected, string.Join('\n', warnings.Select(warning => warning.Text)), StringComparison.Ordinal);
    }

    private sealed class RecordingEntries(IConfigEntries entries) : IConfigEntries
    {
        public List<string> Found { get; } = [];

        public ConfigEntry? Find(string kind, string name)
        {
            Found.Add(name);
            return entries.Find(kind, name);
        }

        public IEnumerable<ConfigEntry> OfKind(string kind) => entries.OfKind(kind);
    }
}
