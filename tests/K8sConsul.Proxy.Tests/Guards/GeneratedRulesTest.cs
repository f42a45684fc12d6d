using K8sConsul.Mesh;
using K8sConsul.Mesh.ApiEntries;
using K8sConsul.Mesh.Reviews;
using K8sConsul.Proxy.Tests.ApiGateway;
using K8sConsul.Proxy.Tests.Jwt;
using K8sConsul.Proxy.Tests.Support;

namespace K8sConsul.Proxy.Tests.Guards;

/// <summary>
/// Sends random requests through random <see cref="RuleSet"/>s to a <see cref="Site"/>. Without a token, a guarded handler is reached only
/// through a declared exception or a rule that got a warning. With one, each request is served as it is with exact guards.
/// </summary>
public abstract class GeneratedRulesTest : GatewayTest
{
    private const int RequestsPerSet = 16;

    private const string Gateway = "{'Kind':'api-gateway','Name':'web','Listeners':{'Port':8080,'Protocol':'http'}}";

    private bool _asksService;

    /// <param name="replay">For the message of a failure.</param>
    /// <param name="asksService">At a gateway: the guards ask a service about the token, and do not verify it themselves.</param>
    internal async Task RunAsync(int sitePort, bool atGateway, int seed, int sets, string replay, bool asksService = false)
    {
        _asksService = asksService;
        using var issuer = new TestIssuer();
        string provider = "{'Kind':'jwt-provider','Name':'sso'," + issuer.InlineKeys + "}";
        string bearer = issuer.Bearer();
        Sidecar db = AddSidecar("db", sitePort);
        Backends.Add(Models.InMesh("db"));
        await AddBackendAsync("login", context =>
        {
            context.Response.StatusCode = bearer == $"Authorization: {context.Request.Headers.Authorization}\r\n" ? 200 : 401;
            return Task.CompletedTask;
        });
        JwtProviders.Add(JwtProvider.Of(Entries(provider)[0])!);
        int port = atGateway ? Port : Web.UpstreamPort;
        var random = new Random(seed);
        int closedByCover = 0;
        for (int i = 0; i < sets; i++)
        {
            var set = new RuleSet(random, atGateway);
            string[] requests = [.. Enumerable.Range(0, RequestsPerSet).Select(_ => set.NextRequest())];
            bool[] excused = Use(set, db, provider, atGateway, isExact: true);
            List<(int WithToken, int Without)> exact = [];
            foreach (string request in requests)
            {
                exact.Add(((await Site.CallAsync(port, request + bearer)).Status, (await Site.CallAsync(port, request)).Status));
            }

            Use(set, db, provider, atGateway, isExact: false);
            foreach ((string request, (int withToken, int without)) in requests.Zip(exact))
            {
                (int status, int named) = await Site.CallAsync(port, request);
                int own = atGateway ? named : set.PermissionOf(request);
                string where = $"{request}{set}\n{replay}";
                Assert.True(MayReach(set, excused, status, own), $"Without a token, handler {status} is reached by {where}");
                Assert.True((await Site.CallAsync(port, request + bearer)).Status == withToken, $"A token does not suffice for {where}");
                closedByCover += MayReach(set, excused, without, own) || status == without ? 0 : 1;
            }
        }

        // The server does take these requests for guarded ones, so it is the guards that have stopped them.
        SeedCoverage.Require(closedByCover > 0, $"No request would have got past exact guards. {replay}");
    }

    /// <summary>
    /// A rule that forwards the paths of a handler as they are also opens the handler for the readings of other requests.
    /// </summary>
    /// <param name="own">The index of the rule that has taken the request, or -1 if that is unknown.</param>
    private static bool MayReach(RuleSet set, bool[] excused, int status, int own) =>
        !set.Rules.Any(rule => rule.IsGuard && rule.LeadsTo(status))
        || set.Rules.Where((_, index) => excused[index]).Any(rule => rule.Rewrite is null && rule.LeadsTo(status))
        || (own >= 0 && excused[own]);

    /// <returns>For each rule, whether it is a declared exception or a warning names it.</returns>
    private bool[] Use(RuleSet set, Sidecar db, string provider, bool atGateway, bool isExact)
    {
        string route = _asksService ? GeneratedRule.WithExternalAuth(set.Route) : set.Route;
        ConfigEntry[] written = Entries(atGateway ? route : set.Intentions, Gateway, provider, set.Router);
        var entries = new ConfigEntrySet(written);
        Assert.All(written, entry => Assert.Null(entry.Validate()));
        if (atGateway)
        {
            ExactGuards = isExact;
            UseMesh(db, Http, set.Router);
            Serve(ApiGatewayEntries.Find("web", entries)!.ToModel(warnings: []).Listeners[0] with { BindPort = Port });
        }
        else
        {
            db.Config["exact_guards"] = isExact;
            db.AllowsByDefault = false;
            Apply(Http, provider, set.Router, set.Intentions);
        }

        RuleWarning[] holes = [.. new ConfigReview(entries).About(written[0]).Where(it => it.Problem == "does not guard all its requests")];
        string list = atGateway ? "Rules" : "Permissions";
        return [.. set.Rules.Select((rule, i) => rule.IsDeclaredException || holes.Any(it => it.Reason.StartsWith($"{list}[{i}]")))];
    }
}
