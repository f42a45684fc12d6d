using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace K8sConsul.EndToEnd.Tests.Integrations;

/// <summary>Other programs in our mesh, through a client agent with ACLs and mutual TLS. Each has only its service identity.</summary>
[FullTier(Part.Integrations)]
public sealed class MeshPeerTests(SecuredDatacenter consul) : IClassFixture<SecuredDatacenter>
{
    [Theory]
    [InlineData("builtin", "ours", "tcp")]
    [InlineData("builtin", "ours", "http")]
    [InlineData("ours", "builtin", "tcp")]
    [InlineData("ours", "builtin", "http")]
    public async Task Consuls_built_in_proxy_works_with_ours(string caller, string callee, string protocol)
    {
        (string web, string db) = ($"web-{caller}-{protocol}", $"db-{callee}-{protocol}");
        (int application, int upstream) = (Ports.Take(), Ports.Take());
        await consul.RunAsync($$"""echo '{"Kind":"service-defaults","Name":"{{db}}","Protocol":"{{protocol}}"}' | consul config write -""");
        await using BackgroundProcess backend = StartTraefik(application);
        await using BackgroundProcess inbound = await StartSidecarAsync(callee, db, application);
        await using BackgroundProcess outbound =
            await StartSidecarAsync(caller, web, Ports.Take(), new { destination_name = db, local_bind_port = upstream });

        // The built-in proxy authorizes only new connections, so a later deny does not reach those that ours has pooled.
        string[] actions = callee == "builtin" && protocol == "http" ? ["allow"] : ["allow", "deny", "allow"];
        await AssertIntentionsDecideAsync(web, db, upstream, actions, () => outbound.Log + inbound.Log);
    }

    [Fact]
    public async Task Traefik_calls_a_sidecar_with_its_own_certificate()
    {
        const string Provider = "--providers.consulCatalog.";
        (int application, int front) = (Ports.Take(), Ports.Take());
        await using BackgroundProcess inbound = await StartSidecarAsync("ours", "site", application);
        await using BackgroundProcess traefik = StartTraefik(
            application,
            $"--entryPoints.front.address=127.0.0.1:{front}",
            "--entryPoints.front.asDefault=true",
            Provider + "connectAware=true",
            Provider + "connectByDefault=true",
            Provider + "refreshInterval=200ms",
            Provider + "endpoint.scheme=https",
            Provider + "endpoint.address=" + consul.Address,
            Provider + "endpoint.token=" + await IdentityAsync("traefik"),
            Provider + "endpoint.tls.ca=" + consul.CaFile,
            Provider + "endpoint.tls.cert=" + consul.CertificateFile,
            Provider + "endpoint.tls.key=" + consul.KeyFile);

        await AssertIntentionsDecideAsync("traefik", "site", front, ["allow", "deny", "allow"], () => traefik.Log + inbound.Log);
    }

    private async Task AssertIntentionsDecideAsync(string source, string destination, int port, string[] actions, Func<string> logs)
    {
        foreach (string action in actions)
        {
            await consul.RunAsync($"consul intention create -replace -{action} {source} {destination}");
            await Eventually.TrueAsync(action, async () => await IsReachableAsync(destination, port) == (action == "allow"), logs);
        }
    }

    private static async Task<bool> IsReachableAsync(string host, int port)
    {
        using var http = new HttpClient { DefaultRequestHeaders = { Host = host, ConnectionClose = true } };
        try
        {
            using HttpResponseMessage response = await http.GetAsync($"http://127.0.0.1:{port}/ping");
            return response.StatusCode == HttpStatusCode.OK;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    /// <summary>Its ping endpoint is the application of these tests.</summary>
    private BackgroundProcess StartTraefik(int pingPort, params string[] flags) => consul.Start(
    [
        Testbed.Program("traefik"), "--global.checkNewVersion=false", "--global.sendAnonymousUsage=false",
        $"--entryPoints.back.address=127.0.0.1:{pingPort}", "--ping.entryPoint=back", .. flags,
    ]);

    private async Task<BackgroundProcess> StartSidecarAsync(string program, string name, int port, params object[] upstreams)
    {
        string token = await IdentityAsync(name);
        var sidecar = new { port = Ports.Take(), check = new { ttl = "1h", status = "passing" }, proxy = new { upstreams } };
        var service = new { name, port, address = "127.0.0.1", connect = new { sidecar_service = sidecar } };
        await File.WriteAllTextAsync(consul.PathOf(name + ".json"), JsonSerializer.Serialize(new { service }));
        await consul.RunAsync($"consul services register -token {token} {name}.json");
        string executable = program == "ours" ? AgentProcess.Program : Testbed.Program("consul-real");
        return consul.Start(executable, "connect", "proxy", "-sidecar-for", name, "-token", token);
    }

    private async Task<string> IdentityAsync(string service) =>
        (string)JsonNode.Parse(await consul.RunAsync($"consul acl token create -service-identity {service} -format json"))!["SecretID"]!;
}
