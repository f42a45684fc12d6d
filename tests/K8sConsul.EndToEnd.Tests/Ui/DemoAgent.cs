using System.Text;

[assembly: AssemblyFixture(typeof(K8sConsul.Ui.Tests.DemoAgent))]

namespace K8sConsul.Ui.Tests;

/// <summary>A server with access control and the data of a small shop. Tests change only what is theirs.</summary>
public sealed class DemoAgent : IAsyncLifetime
{
    public const string Manager = "7a52e7ac-5b6c-4bd0-8f9e-3ad2a4c37e11";

    private static readonly (string Name, string[] Tags, int Instances)[] _services =
    [
        ("api", ["http", "v2"], 4), ("billing", ["grpc", "v7"], 3), ("cart", ["http", "v3"], 2), ("checkout", ["http", "canary", "v3"], 2),
        ("frontend", ["http", "v12"], 6), ("inventory", ["v1"], 2), ("mail", [], 1), ("orders-db", ["postgres", "primary"], 1),
        ("payments", ["grpc", "v5"], 3), ("search", ["http", "v2"], 3), ("sessions", ["redis"], 1), ("stock-feed", ["kafka"], 1), ("users", ["grpc", "v4"], 2),
    ];

    private static readonly (string Key, string Value)[] _keys =
    [
        ("config/payments/limits", "{\n  \"daily\": 5000,\n  \"currency\": \"EUR\"\n}"), ("config/payments/provider", "acme"), ("config/search/shards", "12"),
        ("config/feature-flags", "{\"new-checkout\": true}"), ("notice", "Maintenance on Sunday, 06:00 to 07:00."),
    ];

    /// <summary>Of the services in the mesh.</summary>
    private static readonly Dictionary<string, string[]> _upstreams = new(StringComparer.Ordinal)
    {
        ["api"] = ["billing", "orders-db", "payments", "search", "users"],
        ["checkout"] = ["api"], ["frontend"] = ["api"], ["mail"] = ["api"],
        ["billing"] = [], ["orders-db"] = [], ["payments"] = [], ["search"] = [], ["users"] = [],
    };

    private static readonly string[] _configEntries =
    [
        """{"Kind":"service-defaults","Name":"api","Protocol":"http"}""",
        """
        {"Kind":"service-intentions","Name":"api","Sources":[{"Name":"checkout","Action":"allow"},
          {"Name":"frontend","Description":"Customers get no admin pages","Permissions":[
            {"Action":"deny","HTTP":{"PathPrefix":"/admin"}},
            {"Action":"allow","HTTP":{"PathPrefix":"/","Methods":["GET","POST"],"Header":[{"Name":"x-tenant","Exact":"shop"}]}}]}]}
        """,
        """
        {"Kind":"service-intentions","Name":"payments","Sources":[{"Name":"api","Action":"allow"},{"Name":"*","Action":"deny"}],
          "Meta":{"external-source":"kubernetes","k8s-resource":"shop/payments"}}
        """,
        """{"Kind":"service-intentions","Name":"billing","Sources":[{"Name":"api","Action":"deny","Description":"Use payments"}]}""",
        """{"Kind":"service-intentions","Name":"orders-db","Sources":[{"Name":"api","Action":"allow"}]}""",
        """{"Kind":"service-intentions","Name":"search","Sources":[{"Name":"api","Action":"allow"}]}""",
        """{"Kind":"service-intentions","Name":"users","Sources":[{"Name":"api","Action":"allow"}]}""",
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-ui-").FullName;
    private readonly AgentProcess _agent;

    public DemoAgent()
    {
        _agent = new AgentProcess(
            "server-1",
            _folder,
            "-server",
            "-bootstrap",
            "-ui",
            "-hcl=connect { enabled = true }",
            $"-hcl=acl {{ enabled = true default_policy = \"deny\" tokens {{ initial_management = \"{Manager}\" agent = \"{Manager}\" }} }}");
        _agent.Http.DefaultRequestHeaders.Add("X-Consul-Token", Manager);
    }

    public Uri Address => _agent.Http.BaseAddress!;

    public HttpClient Http => _agent.Http;

    public string CallbackUrl => new Uri(Address, "/ui/oidc/callback").ToString();

    public async ValueTask InitializeAsync()
    {
        await _agent.StartWithLeaderAsync();
        await Eventually.TrueAsync("the token is valid", async () => (await Http.GetAsync("/v1/acl/token/self")).IsSuccessStatusCode, () => _agent.Log);
        int at = 0;
        foreach ((string name, string[] tags, int instances) in _services)
        {
            for (int i = 1; i <= instances; i++)
            {
                string node = $"worker-{at++ % 9 + 1}";
                string status = (name, i) switch
                {
                    ("payments", 1) or ("inventory", _) => "critical",
                    ("search", 2) => "warning",
                    _ => "passing",
                };
                await RegisterAsync(node, name, $"{name}-{i}", tags, status);
                if (_upstreams.TryGetValue(name, out string[]? upstreams))
                {
                    await RegisterSidecarAsync(node, name, $"{name}-{i}", upstreams, "passing");
                }
            }
        }

        await PutAsync("/v1/catalog/register", """
            {"Node":"worker-1","SkipNodeUpdate":true,
             "Check":{"CheckID":"_service_maintenance:sessions-1","Name":"Maintenance","ServiceID":"sessions-1","Status":"critical"}}
            """);
        foreach (string entry in _configEntries)
        {
            await PutAsync("/v1/config", entry);
        }

        foreach ((string key, string value) in _keys)
        {
            await PutAsync("/v1/kv/" + key, value);
        }

        await PutAsync("/v1/acl/policy", """{"Name":"shop-readers","Description":"Sees the shop's services","Rules":"service_prefix \"\" { policy = \"read\" }\nnode_prefix \"\" { policy = \"read\" }"}""");
        await PutAsync("/v1/acl/role", """{"Name":"on-call","Description":"Who is woken at night","Policies":[{"Name":"shop-readers"}]}""");
    }

    public async ValueTask DisposeAsync()
    {
        await _agent.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    /// <summary>An instance with one check.</summary>
    public Task RegisterAsync(string node, string service, string id, string[] tags, string status) => PutAsync("/v1/catalog/register", JsonContent.Create(new
    {
        Node = node,
        Address = "10.0.0." + node[^1],
        Service = new { ID = id, Service = service, Port = 8080, Tags = tags, Meta = new Dictionary<string, string> { ["external-source"] = "kubernetes" } },
        Checks = new[]
        {
            new
            {
                CheckID = id, Name = "HTTP health", ServiceID = id, Status = status, Type = "http",
                Output = status switch
                {
                    "critical" => "Get \"http://10.0.0.1:8080/health\": dial tcp 10.0.0.1:8080: connect: connection refused",
                    "warning" => "HTTP GET http://10.0.0.2:8080/health: 429 Too Many Requests Output: the index is being rebuilt",
                    _ => "HTTP GET http://10.0.0.3:8080/health: 200 OK Output: {\"status\":\"up\"}",
                },
            },
        },
    }));

    public Task RegisterSidecarAsync(string node, string service, string id, string[] upstreams, string status) =>
        PutAsync("/v1/catalog/register", JsonContent.Create(new
        {
            Node = node,
            SkipNodeUpdate = true,
            Service = new
            {
                Kind = "connect-proxy", ID = id + "-sidecar-proxy", Service = service + "-sidecar-proxy", Port = 20000,
                Proxy = new
                {
                    DestinationServiceName = service, DestinationServiceID = id,
                    Upstreams = upstreams.Select((name, at) => new { DestinationName = name, LocalBindPort = 9000 + at }),
                },
            },
            Check = new { CheckID = id + "-sidecar", Name = "Sidecar listening", ServiceID = id + "-sidecar-proxy", Status = status },
        }));

    /// <summary>Adds the auth method <c>vault</c>, whose user gets the role.</summary>
    public async Task<VaultOidcProvider> AddVaultLoginAsync(VaultServer vault, string role)
    {
        VaultOidcProvider provider = await VaultOidcProvider.CreateAsync(vault, CallbackUrl);
        await PutAsync("/v1/acl/auth-method", $$$"""
            {"Name":"vault","DisplayName":"Vault","Type":"oidc","MaxTokenTTL":"1h","Config":{
              "OIDCDiscoveryURL":"{{{provider.Issuer}}}","OIDCClientID":"{{{provider.ClientId}}}",
              "OIDCClientSecret":"{{{provider.ClientSecret}}}","AllowedRedirectURIs":["{{{CallbackUrl}}}"],
              "ListClaimMappings":{"groups":"groups"},"OIDCScopes":["groups"]}}
            """);
        await PutAsync("/v1/acl/binding-rule", JsonContent.Create(
            new { AuthMethod = "vault", Selector = "engineering in list.groups", BindType = "role", BindName = role }));
        return provider;
    }

    public Task<string> PutAsync(string path, string body) => PutAsync(path, new ByteArrayContent(Encoding.UTF8.GetBytes(body)));

    private async Task<string> PutAsync(string path, HttpContent body)
    {
        using HttpResponseMessage answer = await Http.PutAsync(path, body);
        string text = await answer.Content.ReadAsStringAsync();
        Assert.True(answer.IsSuccessStatusCode, $"{path}: {text}");
        return text;
    }
}
