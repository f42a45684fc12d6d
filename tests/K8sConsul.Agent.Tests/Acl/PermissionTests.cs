using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using K8sConsul.Agent.Api;
using K8sConsul.Agent.Certificates;
using K8sConsul.Agent.Diagnostics.Serving;
using K8sConsul.Agent.Proxies;
using K8sConsul.Agent.Reporting;
using K8sConsul.Agent.Telemetry;
using K8sConsul.Agent.Tests.Support;
using K8sConsul.Api;
using K8sConsul.Server;
using K8sConsul.Server.Settings;

namespace K8sConsul.Agent.Tests.Acl;

/// <summary>Every endpoint with every kind of token. tests/results/permissions.md is what came of it; with K8SCONSUL_RECORD=1 it is written anew.</summary>
public sealed class PermissionTests
{
    private const string Management = "11111111-1111-1111-1111-111111111111";

    private const string Settings = $$"""acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Management}}" agent = "{{Management}}" } }""";

    private static readonly string[] _resources = ["agent", "event", "key", "node", "query", "session"];

    [Fact]
    public async Task Every_endpoint_asks_for_its_permission()
    {
        await using OurAgent agent = await OurAgent.StartAsync(Settings, Management);
        await agent.UntilAsync("the server counts as healthy", async () => (await agent.Http.GetAsync("/v1/operator/autopilot/health")).IsSuccessStatusCode);
        await PrepareAsync(agent.Http);
        await agent.UntilAsync("the event has come", async () => (await agent.Http.GetStringAsync("/v1/event/list")).Contains("first", StringComparison.Ordinal));
        (string Name, string Token)[] callers =
        [
            ("no token", string.Empty),
            ("anonymous", "anonymous"),
            ("read", await TokenAsync(agent.Http, "read")),
            ("write", await TokenAsync(agent.Http, "write")),
            ("deny", await TokenAsync(agent.Http, "deny")),
            ("expired", "22222222-2222-2222-2222-222222222222"),
        ];
        using var anybody = new HttpClient { BaseAddress = agent.Http.BaseAddress };
        var table = new StringBuilder("| call | permission | ").AppendJoin(" | ", callers.Select(c => c.Name)).Append(" |\n|---|---|").Insert(0, Head);
        table.Append(string.Concat(callers.Select(_ => "---|"))).Append('\n');
        foreach ((ApiRoute route, ApiOperation operation) in Operations().OrderBy(o => o.Route.Path, StringComparer.Ordinal))
        {
            RouteSample sample = Assert.Single(RouteSamples.All, s => s.Method == operation.Method && s.Path == route.Path);
            var answers = new List<(int Status, int Rows)>();
            foreach ((string name, string token) in callers)
            {
                answers.Add(sample.EndsTheAgent && name == "write" ? (0, 0) : await AskAsync(agent.Http, anybody, sample, token));
            }

            int all = answers[3].Rows;
            table.Append(CultureInfo.InvariantCulture, $"| {operation.Method} {route.Path} | {operation.Permission.Text} |").AppendJoin("|", answers.Select(a => a.Status == 0 ? " not tried " : a.Status == 200 && a.Rows < all ? (a.Rows == 0 ? " none " : " some ") : $" {a.Status} ")).Append("|\n");
        }

        string page = Path.Combine(AppContext.BaseDirectory, "../../../../tests/results/permissions.md");
        if (Environment.GetEnvironmentVariable("K8SCONSUL_RECORD") == "1")
        {
            await File.WriteAllTextAsync(page, table.ToString(), TestContext.Current.CancellationToken);
        }

        Assert.Equal(await File.ReadAllTextAsync(page, TestContext.Current.CancellationToken), table.ToString());
    }

    /// <summary>A new endpoint for everybody is a decision that somebody makes here too.</summary>
    [Fact]
    public void Only_these_endpoints_are_open_to_everybody() => Assert.Equal(
        [
            "GET /v1/acl/info/", "GET /v1/acl/replication", "GET /v1/acl/token/self", "GET /v1/agent/connect/ca/roots",
            "GET /v1/agent/diagnosis", "GET /v1/agent/version", "GET /v1/catalog/datacenters",
            "GET /v1/connect/ca/roots", "GET /v1/coordinate/datacenters", "GET /v1/internal/peering/read/",
            "GET /v1/internal/ui/oidc-auth-methods", "GET /v1/status/leader", "GET /v1/status/peers", "POST /v1/acl/login",
            "POST /v1/acl/logout", "POST /v1/acl/oidc/auth-url", "POST /v1/acl/oidc/callback", "POST /v1/internal/acl/authorize",
            "POST /v1/internal/peering/end", "POST /v1/internal/peering/introduce", "POST /v1/internal/peering/trust",
            "PUT /v1/acl/bootstrap",
        ],
        Operations().Where(o => o.Operation.Permission == Permission.Open).Select(o => $"{o.Operation.Method} {o.Route.Path}").Order(StringComparer.Ordinal));

    private static string Head =>
        """
        # Permissions

        What each call of the HTTP API asks of its token, and what callers get under `default_policy = "deny"`. The tokens "read", "write" and "deny" have that
        policy for everything. "none" and "some" are answers with status 200 that leave out what the token may not see; of other answers the status is shown:
        403 is a refusal, 400, 404 and 500 are about the sample call itself, which was let through. A test makes this page (`PermissionTests`).


        """;

    /// <summary>Every method of every endpoint that an agent has.</summary>
    internal static IEnumerable<(ApiRoute Route, ApiOperation Operation)> Operations() =>
        ServerModules.RoutesForClients(new RouteSettings())
            .Where(route => !route.IsInternal)
            .Concat(new AgentEndpoints(null!, null!, new ForceLeave(null!, null!, null!).HandleAsync, null!).Routes())
            .Concat(((MeshCertificates)RuntimeHelpers.GetUninitializedObject(typeof(MeshCertificates))).Routes())
            .Concat(new KeyringEndpoints(null!, null!).Routes())
            .Concat(new EventEndpoints(null!, null!, null!, null!).Routes())
            .Concat(new MetricsEndpoint(null!, null!, "n1").Routes())
            .Concat(new AgentTokenEndpoints(null!, "n1", null!).Routes())
            .Concat(new LocalServiceEndpoints(null!, null!, null!, "n1").Routes())
            .Concat(new ServiceConfigEndpoints(null!, null!, null!, null!, null!, null!).Routes())
            .Concat(new ProxyHealthEndpoint(null!, null!, null!, null!).Routes())
            .Concat(new AuthorizeEndpoint(null!, null!).Routes())
            .Append(new ProxyReportEndpoint(null!, null!).Route())
            .Append(new RegistratorReportEndpoint(null!).Route())
            .Append(new AgentReporter("n1", null!, null!, null!, null!, null!, null!).Route())
            .Append(new AgentStatusEndpoint(null!, null!, null!, null!, null!).Route())
            .Append(new DiagnosisEndpoint("dc1", null!, null!, null!).Route())
            .SelectMany(route => route.Operations.Select(operation => (route, operation)));

    private static async Task PrepareAsync(HttpClient http)
    {
        foreach ((string path, string body) in new[]
        {
            ("/v1/kv/k", "v"),
            ("/v1/catalog/register", """{"Node":"m1","Address":"127.0.0.1","Service":{"Service":"s1","Connect":{"Native":true}}}"""),
            ("/v1/agent/service/register", """{"Name":"web","Check":{"CheckID":"c","TTL":"1h","Status":"passing"}}"""),
            ("/v1/connect/intentions/exact?source=a&destination=s1", """{"Action":"deny"}"""),
            ("/v1/session/create", ""),
            ("/v1/event/fire/first", ""),
            ("/v1/acl/auth-method", """{"Name":"m","Type":"jwt","Config":{"JWKSURL":"https://127.0.0.1:1/"}}"""),
        })
        {
            await PutAsync(http, path, body);
        }

        await SendAsync(http, HttpMethod.Post, "/v1/query", """{"Name":"q","Service":{"Service":"s1"}}""");
    }

    private static async Task<string> TokenAsync(HttpClient http, string policy)
    {
        string rules = string.Concat(_resources.Select(r => $$"""{{r}}_prefix "" { policy = "{{policy}}" } """))
            + $$"""service_prefix "" { policy = "{{policy}}" intentions = "{{policy}}" } """
            + string.Concat(new[] { "acl", "keyring", "operator" }.Select(r => $"{r} = \"{policy}\" "));
        await PutAsync(http, "/v1/acl/policy", JsonSerializer.Serialize(new Dictionary<string, string> { ["Name"] = policy, ["Rules"] = rules }));
        return Member(await PutAsync(http, "/v1/acl/token", $$"""{"Policies":[{"Name":"{{policy}}"}]}"""), "SecretID");
    }

    private static async Task<(int Status, int Rows)> AskAsync(HttpClient management, HttpClient anybody, RouteSample sample, string token)
    {
        string rest = await FillAsync(management, sample.Rest);
        string path = sample.Path.Contains('*', StringComparison.Ordinal) ? sample.Path.Replace("*", rest, StringComparison.Ordinal) : sample.Path + rest;
        using var request = new HttpRequestMessage(new HttpMethod(sample.Method), path);
        if (sample.Method != "GET")
        {
            request.Content = new StringContent(await FillAsync(management, sample.Body));
        }

        if (token.Length > 0)
        {
            request.Headers.Add("X-Consul-Token", token);
        }

        // A stream has no end.
        bool streams = sample.Path is "/v1/agent/monitor" or "/v1/agent/metrics/stream" or "/v1/snapshot" or "/v1/operator/migration/state";
        using HttpResponseMessage answer = await anybody.SendAsync(
            request, streams ? HttpCompletionOption.ResponseHeadersRead : HttpCompletionOption.ResponseContentRead, TestContext.Current.CancellationToken);
        string body = streams || !answer.IsSuccessStatusCode ? "" : await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        return ((int)answer.StatusCode, Rows(body));
    }

    /// <summary>How much an answer tells: the rows of a list, the members of an object.</summary>
    private static int Rows(string body)
    {
        if (!body.StartsWith('[') && !body.StartsWith('{'))
        {
            return 0;
        }

        using var json = JsonDocument.Parse(body);
        return json.RootElement.ValueKind == JsonValueKind.Array
            ? json.RootElement.GetArrayLength()
            : json.RootElement.EnumerateObject().Count(member => member.Value.ValueKind != JsonValueKind.Null);
    }

    private static async Task<string> FillAsync(HttpClient http, string text)
    {
        string fresh = "x" + Guid.NewGuid().ToString("N")[..12];
        int start = text.IndexOf('{', StringComparison.Ordinal);
        string? made = text switch
        {
            "{session}" => Member(await PutAsync(http, "/v1/session/create", ""), "ID"),
            "{token}" => Member(await PutAsync(http, "/v1/acl/token", "{}"), "AccessorID"),
            "{legacy}" => Member(await PutAsync(http, "/v1/acl/create", ""), "ID"),
            "{ruled}" => await RuledAsync(),
            "{policy}" => Member(await PutAsync(http, "/v1/acl/policy", $$"""{"Name":"{{fresh}}"}"""), "ID"),
            "{role}" => Member(await PutAsync(http, "/v1/acl/role", $$"""{"Name":"{{fresh}}"}"""), "ID"),
            "{query}" => Member(await SendAsync(http, HttpMethod.Post, "/v1/query", $$$"""{"Name":"{{{fresh}}}","Service":{"Service":"s1"}}"""), "ID"),
            "{intention}" => Member(
                await SendAsync(http, HttpMethod.Post, "/v1/connect/intentions", await FillAsync(http, RouteSamples.Intention)), "ID"),
            "{uuid}" => Guid.NewGuid().ToString(),
            "{service}" => await NamedAsync("/v1/agent/service/register", $$"""{"Name":"{{fresh}}"}"""),
            "{check}" => await NamedAsync("/v1/agent/check/register", $$"""{"Name":"{{fresh}}","TTL":"1h"}"""),
            _ => null,
        };
        return made ?? (start < 0 ? text : text.Replace("{new}", fresh, StringComparison.Ordinal));

        // The accessor of a token with rules of its own.
        async Task<string> RuledAsync()
        {
            string secret = Member(await PutAsync(http, "/v1/acl/create", """{"Rules":"key \"a\" { policy = \"read\" }"}"""), "ID");
            using var request = new HttpRequestMessage(HttpMethod.Get, "/v1/acl/token/self");
            request.Headers.Add("X-Consul-Token", secret);
            using HttpResponseMessage answer = await http.SendAsync(request, TestContext.Current.CancellationToken);
            return Member(await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken), "AccessorID");
        }

        async Task<string> NamedAsync(string path, string body)
        {
            await PutAsync(http, path, body);
            return fresh;
        }
    }

    private static Task<string> PutAsync(HttpClient http, string path, string body) => SendAsync(http, HttpMethod.Put, path, body);

    private static async Task<string> SendAsync(HttpClient http, HttpMethod method, string path, string body)
    {
        using var request = new HttpRequestMessage(method, path) { Content = new StringContent(body) };
        using HttpResponseMessage answer = await http.SendAsync(request, TestContext.Current.CancellationToken);
        string text = await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        Assert.True(answer.IsSuccessStatusCode, $"{path}: {text}");
        return text;
    }

    private static string Member(string json, string name)
    {
        using var document = JsonDocument.Parse(json);
        return document.RootElement.GetProperty(name).GetString()!;
    }
}
