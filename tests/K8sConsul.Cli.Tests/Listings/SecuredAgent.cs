namespace K8sConsul.Cli.Tests.Listings;

/// <summary>An agent whose ACLs deny by default, with one or more of everything that commands list.</summary>
public class SecuredAgent : DevAgentFixture
{
    public const string Management = "11111111-0000-0000-0000-000000000001";

    /// <summary>A valid token without any permission.</summary>
    public const string Powerless = "11111111-0000-0000-0000-000000000002";

    public override async ValueTask InitializeAsync()
    {
        Http.DefaultRequestHeaders.Add("X-Consul-Token", Management);
        await StartAsync($$"""-hcl=acl { enabled = true default_policy = "deny" tokens { initial_management = "{{Management}}" } }""");
        await Eventually.GetAsync<string>("ACLs are ready", async () => await Http.GetStringAsync("/v1/acl/token/self"));
        await Eventually.GetAsync<string>("the CA is ready", async () => await Http.GetStringAsync("/v1/discovery-chain/web"));
        await PutAsync("acl/token", $$"""{"SecretID":"{{Powerless}}"}""");
        await PutAsync("kv/app/limit", "5");
        await PutAsync("kv/app/a;b", "6");
        await RegisterAsync("web-1", "passing", "ok");
        await RegisterAsync("web-2", "critical", @"refused\n\u001b[2Jtwice");
        await RegisterAsync("web-3", "warning", "slow");
        await RegisterAsync("web-4", "critical", "planned", "_service_maintenance:web-4");
        await PutAsync("session/create", """{"Name":"backup","Node":"app","NodeChecks":[]}""");
        await PutAsync("config", """{"Kind":"service-intentions","Name":"web","Sources":[{"Name":"api","Action":"allow"}]}""");
        using var query = new StringContent("""{"Name":"nearest","Service":{"Service":"web"}}""");
        using HttpResponseMessage created = await Http.PostAsync("/v1/query", query);
        created.EnsureSuccessStatusCode();
    }

    private Task RegisterAsync(string id, string status, string output, string? check = null) => PutAsync("catalog/register", $$$"""
        {"Node":"app","Address":"10.0.0.1","Service":{"ID":"{{{id}}}","Service":"web","Port":80,"Tags":["{{{status}}}"]},
         "Check":{"CheckID":"{{{check ?? id}}}","Name":"http","ServiceID":"{{{id}}}","Status":"{{{status}}}","Output":"{{{output}}}"}}
        """);
}
