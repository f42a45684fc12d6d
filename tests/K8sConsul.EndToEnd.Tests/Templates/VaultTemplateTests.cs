using System.Buffers.Text;
using System.IO.Compression;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Templates;

/// <summary><c>consul template</c> with a real Vault, whose leases last seconds.</summary>
[FullTier(Part.Integrations)]
public sealed class VaultTemplateTests(VaultFixture peers) : IClassFixture<VaultFixture>, IDisposable
{
    private const string AllRules = """path "*" { capabilities = ["create", "read", "update", "list"] }""";
    private const string Renewed = "renewed the lease";

    private readonly Shell _shell = new(AgentProcess.Program, new(StringComparer.Ordinal)
    {
        ["CONSUL_HTTP_ADDR"] = peers.AgentAddress,
        ["VAULT_ADDR"] = peers.Vault.Address,
        ["VAULT_TOKEN"] = VaultServer.RootToken,
    });

    private VaultServer Vault => peers.Vault;

    public void Dispose() => _shell.Dispose();

    [Fact]
    public async Task Short_leases_and_the_token_are_renewed_without_rendering_again()
    {
        await CreateRoleAsync("short", ttl: "4s");
        const string Leased = """{{ with secret "consul/creds/short" }}{{ .Data.token }}{{ end }}""";
        const string Created = """{{ with secret "auth/token/create" "ttl=4s" }}{{ .Auth.ClientToken }}{{ end }}""";
        string token = await Vault.CreateTokenAsync(AllRules, ttl: "10s");
        await using TemplateProcess runner = Start($"token = \"{token}\"", ("a", Leased), ("b", Leased), ("c", Created));

        // Seven renewals take longer than the first lease of the runner's own token.
        await runner.SaysAsync("(consul/creds/short): " + Renewed, times: 7);

        Assert.Equal(3, runner.Log.Split("(runner) rendered").Length - 1);
        Assert.Equal(Read("a"), Read("b"));
        Assert.True(await IsValidAsync(Read("a")));
        await Vault.WriteAsync("auth/token/lookup", new { token = Read("c") });
        Assert.All([token, Read("a"), Read("c")], secret => Assert.DoesNotContain(secret, runner.Log, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_lease_at_its_maximum_and_a_revoked_lease_are_replaced()
    {
        await CreateRoleAsync("ending", ttl: "4s", maxTtl: "6s");
        await CreateRoleAsync("revoked", ttl: "4s");
        await using TemplateProcess runner = Start(
            RootToken,
            ("ending", """{{ with secret "consul/creds/ending" }}{{ .Data.token }}{{ end }}"""),
            ("revoked", """{{ with secret "consul/creds/revoked" }}{{ .LeaseID }}{{ end }}"""));
        await runner.SaysAsync("all templates rendered");
        (string ending, string revoked) = (Read("ending"), Read("revoked"));

        await Vault.WriteAsync("sys/leases/revoke", new { lease_id = revoked, sync = true });

        await UntilAsync(runner, () => Read("ending") != ending && Read("revoked") != revoked);
        Assert.DoesNotContain("ending): the lease cannot be renewed", runner.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restart_issues_no_certificate_unless_the_names_have_changed()
    {
        const string Call = """{{ with pkiCert "pki/issue/web" (print "common_name=" (key "name")) "alt_names=NAME" }}""";
        async Task<string> RenderAsync(string name)
        {
            string call = Call.Replace("NAME", name, StringComparison.Ordinal);
            await using TemplateProcess runner = Start(
                RootToken,
                ["-once"],
                ("cert", """{{ range service "db" }}{{ end }}""" + call + "{{ .Cert }}{{ .CA }}{{ end }}"),
                ("key", call + "{{ .Key }}{{ end }}"));
            Assert.True(await runner.EndAsync() == 0, runner.Log);
            using var pair = X509Certificate2.CreateFromPem(Read("cert"), Read("key"));
            return Read("cert") + Read("key");
        }

        int before = await CountCertificatesAsync();
        string first = await RenderAsync("a");
        Assert.Equal(first, await RenderAsync("a"));
        Assert.Equal(before + 1, await CountCertificatesAsync());
        Assert.NotEqual(first, await RenderAsync("b"));
    }

    [Fact]
    public async Task A_reload_and_a_restart_keep_a_certificate_whose_key_is_written_by_writeToFile()
    {
        const string Template = """{{ with pkiCert "pki/issue/web" "common_name=kept" }}{{ .Cert }}"""
            + """{{ .Key | writeToFile (print "web" ".key") "" "" "0600" }}{{ end }}""";
        string first;
        await using (TemplateProcess runner = Start(RootToken, ("cert", Template)))
        {
            await runner.SaysAsync("all templates rendered");
            first = Read("cert") + Read("web.key");
            await runner.SendAsync("HUP");
            await runner.SaysAsync("all templates rendered", times: 2);
            Assert.Equal(first, Read("cert") + Read("web.key"));
        }

        await using TemplateProcess next = Start(RootToken, ["-once"], ("cert", Template));

        Assert.True(await next.EndAsync() == 0, next.Log);
        Assert.Equal(first, Read("cert") + Read("web.key"));
    }

    [Fact]
    public async Task A_short_certificate_is_replaced_once_in_each_lifetime()
    {
        await using TemplateProcess runner =
            Start(RootToken, ("cert", """{{ with pkiCert "pki/issue/web" "common_name=short" "ttl=3s" }}{{ .Cert }}{{ end }}"""));
        await runner.SaysAsync("all templates rendered");
        string first = Read("cert");

        await UntilAsync(runner, () => Read("cert") != first);

        using var old = X509Certificate2.CreateFromPem(first);
        using var next = X509Certificate2.CreateFromPem(Read("cert"));
        Assert.True(next.NotAfter - old.NotAfter >= TimeSpan.FromSeconds(1));
    }

    [Fact]
    public async Task A_sealed_Vault_leaves_the_files_and_secrets_stay_out_of_logs_and_Consul()
    {
        await Vault.WriteAsync("secret/data/sealed", new { data = new { v = "first-secret" } });
        await using TemplateProcess runner = Start(
            RootToken + """ default_lease_duration = "1s" retry { attempts = 0 max_backoff = "1s" }""",
            ["-dedup"],
            ("out", """{{ key "name" }} {{ with secret "secret/sealed" }}{{ .Data.data.v }}{{ end }}"""));
        await runner.SaysAsync("all templates rendered");

        await Vault.SealAsync();
        try
        {
            await runner.SaysAsync("Vault is sealed (retry attempt 3 after \"1s\")");
            Assert.Equal("web first-secret", Read("out"));
        }
        finally
        {
            await Vault.UnsealAsync();
        }

        await Vault.WriteAsync("secret/data/sealed", new { data = new { v = "second-secret" } });
        await UntilAsync(runner, () => Read("out") == "web second-secret");
        string shared = await ReadSharedDataAsync();
        Assert.Contains("kv.block(name)", shared, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", shared, StringComparison.Ordinal);
        Assert.DoesNotContain("-secret", runner.Log, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{{ secret "secret/none" }}""", "vault.read(secret/none): no secret exists at secret/data/none")]
    [InlineData("""{{ secret "secret/deleted" }}""", "no secret exists")]
    [InlineData("""{{ pkiCert "pki/issue/web" "common_name=a" "ip_sans=hunter2" }}""", "<hidden>")]
    public async Task A_refused_request_ends_the_run_after_its_retries(string template, string message)
    {
        await Vault.WriteAsync("secret/data/deleted", new { data = new { v = "a" } });
        await Vault.DeleteAsync("secret/data/deleted");
        await using TemplateProcess runner = Start(RootToken + " retry { attempts = 1 }", ("out", template));

        Assert.Equal(14, await runner.EndAsync());
        Assert.Contains(message, runner.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", runner.Log, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_wrapped_token_in_a_file_survives_a_reload_and_a_new_one_replaces_the_leases()
    {
        await CreateRoleAsync("long", ttl: "1h");
        await WriteWrappedTokenAsync();
        await using TemplateProcess runner = Start(
            """vault_agent_token_file = "token" unwrap_token = true""",
            ("out", """{{ with secret "consul/creds/long" }}{{ .LeaseID }}{{ end }}"""));
        await runner.SaysAsync("all templates rendered");
        await runner.SendAsync("HUP");
        await runner.SaysAsync("all templates rendered", times: 2);
        string lease = Read("out");

        await WriteWrappedTokenAsync();

        await UntilAsync(runner, () => Read("out") != lease);
    }

    /// <summary>Vault's auth method is real. The API server that reviews the service account's token is not.</summary>
    [Fact]
    public async Task The_Kubernetes_login_sends_the_token_of_the_service_account()
    {
        using var apiServer = new HttpListener();
        string host = $"http://127.0.0.1:{Ports.Take()}";
        apiServer.Prefixes.Add(host + "/");
        apiServer.Start();
        await Vault.WriteAsync("sys/auth/cluster", new { type = "kubernetes" });
        string ca = (string)(await Vault.ReadAsync("pki/cert/ca"))["data"]!["certificate"]!;
        await Vault.WriteAsync("auth/cluster/config", new { kubernetes_host = host, kubernetes_ca_cert = ca, disable_local_ca_jwt = true });
        await Vault.WriteAsync(
            "auth/cluster/role/app", new { bound_service_account_names = "web", bound_service_account_namespaces = "shop" });
        byte[] claims = """{"kubernetes.io":{"namespace":"shop","serviceaccount":{"name":"web","uid":"1"}}}"""u8.ToArray();
        string jwt = $"{Base64Url.EncodeToString("""{"alg":"RS256"}"""u8)}.{Base64Url.EncodeToString(claims)}.AAAA";
        await File.WriteAllTextAsync(Path.Combine(_shell.Directory, "jwt"), jwt);

        await using TemplateProcess runner = Start(
            """k8s_auth_role_name = "app" k8s_service_mount_path = "cluster" k8s_service_account_token_path = "jwt" """,
            ("out", """{{ with secret "auth/token/lookup-self" }}{{ .Data.meta.service_account_name }}{{ end }}"""));
        HttpListenerContext review = await apiServer.GetContextAsync().InTimeAsync();
        Assert.Equal(jwt, (string?)(await JsonNode.ParseAsync(review.Request.InputStream))!["spec"]!["token"]);
        review.Response.Close(
            """{"status":{"authenticated":true,"user":{"username":"system:serviceaccount:shop:web","uid":"1"}}}"""u8.ToArray(),
            willBlock: true);

        await runner.SaysAsync("all templates rendered");
        Assert.Equal("web", Read("out"));
    }

    [Fact]
    public async Task The_commands_of_the_guide_print_what_it_shows()
    {
        const string Page = "docs/guides/vault-templates.md";
        foreach (string file in Readme.BlocksOf(Page, "hcl"))
        {
            await File.WriteAllTextAsync(Path.Combine(_shell.Directory, file.Split('\n')[0][2..]), file);
        }

        IReadOnlyList<ConsoleStep> steps = ConsoleStep.Parse(string.Concat(Readme.BlocksOf(Page, "console")));
        Assert.NotEmpty(steps);
        foreach (ConsoleStep step in steps)
        {
            await step.ExpectAsync(_shell, () => string.Empty);
        }
    }

    private static string RootToken => $"token = \"{VaultServer.RootToken}\"";

    private static Task UntilAsync(TemplateProcess runner, Func<bool> condition) =>
        Eventually.TrueAsync("the files change", () => Task.FromResult(condition()), () => runner.Log);

    private TemplateProcess Start(string vault, params (string File, string Text)[] templates) => Start(vault, flags: [], templates);

    private TemplateProcess Start(string vault, string[] flags, params (string File, string Text)[] templates)
    {
        IEnumerable<string> blocks = templates.Select(static template =>
            $$"""template { destination = "{{template.File}}" contents = {{JsonSerializer.Serialize(template.Text)}} }""");
        File.WriteAllLines(
            Path.Combine(_shell.Directory, "config.hcl"), [$$"""vault { address = "{{Vault.Address}}" {{vault}} }""", .. blocks]);
        return TemplateProcess.Start(_shell.Directory, peers.AgentAddress, ["-config=config.hcl", .. flags], ("VAULT_TOKEN", string.Empty));
    }

    private string Read(string name) => File.ReadAllText(Path.Combine(_shell.Directory, name));

    private Task<JsonNode> CreateRoleAsync(string name, string ttl, string maxTtl = "1h") =>
        Vault.WriteAsync("consul/roles/" + name, new { consul_policies = "global-management", ttl, max_ttl = maxTtl });

    private async Task<int> CountCertificatesAsync() => (await Vault.ReadAsync("pki/certs?list=true"))["data"]!["keys"]!.AsArray().Count;

    private async Task<bool> IsValidAsync(string consulToken) =>
        (await _shell.RunAsync("consul acl token read -self", ("CONSUL_HTTP_TOKEN", consulToken))).ExitCode == 0;

    /// <summary>Writes the JSON object that Vault Agent's sinks write.</summary>
    private async Task WriteWrappedTokenAsync()
    {
        ShellResult created = await _shell.RunAsync("vault token create -wrap-ttl=5m -format=json");
        await File.WriteAllTextAsync(Path.Combine(_shell.Directory, "new"), JsonNode.Parse(created.Output)!["wrap_info"]!.ToJsonString());
        File.Move(Path.Combine(_shell.Directory, "new"), Path.Combine(_shell.Directory, "token"), overwrite: true);
    }

    private async Task<string> ReadSharedDataAsync()
    {
        JsonNode keys = JsonNode.Parse(await peers.Agent.Http.GetStringAsync("/v1/kv/consul-template/?recurse"))!;
        byte[] value = Convert.FromBase64String((string)Assert.Single(keys.AsArray())!["Value"]!);
        using var text = new StreamReader(new GZipStream(new MemoryStream(value), CompressionMode.Decompress));
        return await text.ReadToEndAsync();
    }
}
