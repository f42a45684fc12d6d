using System.Net;

namespace K8sConsul.EndToEnd.Tests.Integrations;

[FullTier(Part.Integrations)]
public sealed class TraefikTests(SecuredDatacenter consul) : IClassFixture<SecuredDatacenter>
{
    private const string Rules = """
        service_prefix "" { policy = "read" } service "hidden" { policy = "deny" }
        node_prefix "" { policy = "read" } key_prefix "traefik" { policy = "read" }
        """;

    [Fact]
    public async Task Routes_follow_the_catalog_and_the_keys_that_the_token_may_read()
    {
        // The backend of all services is Traefik's own ping endpoint, on a second port.
        (int frontPort, int backPort) = (Ports.Take(), Ports.Take());
        string token = await consul.CreateTokenAsync("traefik", Rules);
        await consul.RunAsync($"consul services register -name hidden -address 127.0.0.1 -port {backPort} -tag traefik.enable=true");
        await consul.RunAsync("consul kv put traefik/http/routers/alias/service web@consulcatalog");
        string tls = $"{{ ca: {consul.CaFile}, cert: {consul.CertificateFile}, key: {consul.KeyFile} }}";
        await File.WriteAllTextAsync(consul.PathOf("traefik.yaml"), $$"""
            global: { checkNewVersion: false, sendAnonymousUsage: false }
            entryPoints:
              front: { address: "127.0.0.1:{{frontPort}}", asDefault: true }
              back: { address: "127.0.0.1:{{backPort}}" }
            ping: { entryPoint: back }
            providers:
              providersThrottleDuration: 100ms
              consul: { endpoints: ["{{consul.Address}}"], token: "{{token}}", tls: {{tls}} }
              consulCatalog:
                watch: true
                exposedByDefault: false
                endpoint: { address: "{{consul.Address}}", scheme: https, token: "{{token}}", tls: {{tls}} }
            """);
        await using BackgroundProcess traefik = consul.Start(Testbed.Program("traefik"), "--configFile=traefik.yaml");
        using var http = new HttpClient();

        await consul.RunAsync($"consul services register -name web -address 127.0.0.1 -port {backPort} -tag traefik.enable=true");
        await traefik.WaitUntilAsync("the service has a route", async () => await StatusAsync("web") == HttpStatusCode.OK);
        Assert.Equal(HttpStatusCode.NotFound, await StatusAsync("hidden"));

        await consul.RunAsync("consul kv put traefik/http/routers/alias/rule 'Host(`alias`)'");
        await traefik.WaitUntilAsync("the key has made a route", async () => await StatusAsync("alias") == HttpStatusCode.OK);

        await consul.RunAsync("consul maint -enable -service web");
        await traefik.WaitUntilAsync("the route is gone", async () => await StatusAsync("web") == HttpStatusCode.NotFound);

        async Task<HttpStatusCode> StatusAsync(string host)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, $"http://127.0.0.1:{frontPort}/ping") { Headers = { Host = host } };
            using HttpResponseMessage response = await http.SendAsync(request);
            return response.StatusCode;
        }
    }
}
