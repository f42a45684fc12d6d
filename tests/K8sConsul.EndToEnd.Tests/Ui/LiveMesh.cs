using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Ui.Tests;

/// <summary>
/// An agent with real proxies. The service web and the gateway edge call api, whose subset v2 gets the paths below /beta, and responds to
/// three in ten requests with status 500.
/// </summary>
public sealed class LiveMesh : IAsyncLifetime
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("k8sconsul-ui-mesh-");
    private readonly List<IAsyncDisposable> _parts = [];
    private readonly HttpClient _http = new();
    private readonly int _upstreamPort = Ports.Take();
    private readonly AgentProcess _agent;
    private int _betaRequests;

    public LiveMesh() =>
        _agent = new AgentProcess("server-1", _folder.FullName, "-server", "-bootstrap", "-ui", "-hcl=connect { enabled = true }");

    public Uri Address => _agent.Http.BaseAddress!;

    public int GatewayPort { get; } = Ports.Take();

    public DateTimeOffset CertificateExpiry { get; } = DateTimeOffset.UtcNow.AddDays(90);

    public async ValueTask InitializeAsync()
    {
        _parts.Add(_agent);
        await _agent.StartWithLeaderAsync();
        await WriteCertificateAsync();
        foreach (string entry in Entries())
        {
            await _agent.PutAsync("config", entry);
        }

        await StartInstanceAsync("api", "v1", await StartApplicationAsync(static () => false));
        await StartInstanceAsync("api", "v2", await StartApplicationAsync(() => Interlocked.Increment(ref _betaRequests) % 10 >= 7));
        await StartInstanceAsync("web", "v1", await StartApplicationAsync(static () => false));
        await StartProxyAsync("edge", "-gateway=api", "-register", "-service=edge", "-tls-dir=" + _folder.FullName);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (IAsyncDisposable part in Enumerable.Reverse(_parts))
        {
            await part.DisposeAsync();
        }

        _http.Dispose();
        _folder.Delete(recursive: true);
    }

    /// <summary>Makes the same calls ten times, so that their shares of errors are exact, and are the same after every round.</summary>
    public async Task CallAsync()
    {
        string upstream = $"http://127.0.0.1:{_upstreamPort}/";
        string[] urls = [upstream, upstream + "beta", $"http://127.0.0.1:{GatewayPort}/"];
        foreach (string url in urls.SelectMany(static url => Enumerable.Repeat(url, 10)))
        {
            using HttpResponseMessage response = await _http.GetAsync(url);
            Assert.True(response.StatusCode is HttpStatusCode.OK or HttpStatusCode.InternalServerError, $"{url}: {response.StatusCode}");
        }
    }

    private string[] Entries() =>
    [
        """{"Kind":"proxy-defaults","Name":"global","Config":{"protocol":"http"}}""",
        """
        {"Kind":"service-resolver","Name":"api","DefaultSubset":"v1",
         "Subsets":{"v1":{"Filter":"Service.Meta.version == v1"},"v2":{"Filter":"Service.Meta.version == v2"}}}
        """,
        """
        {"Kind":"service-router","Name":"api","Routes":[{"Match":{"HTTP":{"PathPrefix":"/beta"}},"Destination":{"ServiceSubset":"v2"}}]}
        """,
        $$"""
        {"Kind":"file-system-certificate","Name":"shop","Certificate":"{{_folder}}/shop.crt","PrivateKey":"{{_folder}}/shop.key"}
        """,
        $$$"""
        {"Kind":"api-gateway","Name":"edge","Listeners":[{"Name":"plain","Port":{{{GatewayPort}}},"Protocol":"http"},
          {"Name":"secure","Port":{{{Ports.Take()}}},"Protocol":"http","Hostname":"shop.example",
           "TLS":{"Certificates":[{"Kind":"file-system-certificate","Name":"shop"}]}}]}
        """,
        """{"Kind":"http-route","Name":"store","Parents":[{"Kind":"api-gateway","Name":"edge"}],"Rules":[{"Services":[{"Name":"api"}]}]}""",
        """
        {"Kind":"http-route","Name":"admin","Parents":[{"Kind":"api-gateway","Name":"edge","SectionName":"internal"}],
         "Rules":[{"Matches":[{"Path":{"Match":"prefix","Value":"/admin"}}],"Services":[{"Name":"api"}]}]}
        """,
    ];

    private async Task WriteCertificateAsync()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=shop.example", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), CertificateExpiry);
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "shop.crt"), certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "shop.key"), key.ExportPkcs8PrivateKeyPem());
    }

    private async Task<int> StartApplicationAsync(Func<bool> fails)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(static kestrel => kestrel.Listen(IPAddress.Loopback, port: 0));
        WebApplication application = builder.Build();
        _parts.Add(application);
        application.Run(context =>
        {
            context.Response.StatusCode = fails() ? StatusCodes.Status500InternalServerError : StatusCodes.Status200OK;
            return Task.CompletedTask;
        });
        await application.StartAsync();
        return new Uri(application.Urls.Single()).Port;
    }

    private async Task StartInstanceAsync(string service, string version, int port)
    {
        string id = $"{service}-{version}";
        string upstreams = service == "web" ? $$"""{"DestinationName":"api","LocalBindPort":{{_upstreamPort}}}""" : string.Empty;
        await _agent.PutAsync("agent/service/register", $$"""
            {"Name":"{{service}}","ID":"{{id}}","Port":{{port}},"Meta":{"version":"{{version}}"},
             "Connect":{"SidecarService":{"Port":{{Ports.Take()}},"Proxy":{"Upstreams":[{{upstreams}}] } } } }
            """);
        await StartProxyAsync(id + "-sidecar-proxy", "-sidecar-for=" + id);
    }

    private async Task StartProxyAsync(string id, params string[] arguments)
    {
        var proxy = new BackgroundProcess(AgentProcess.Program, ["connect", "proxy", "-http-addr=" + Address.Authority, .. arguments]);
        _parts.Add(proxy);
        string passing = "/v1/health/state/passing?filter=" + Uri.EscapeDataString($"ServiceID == \"{id}\" and Type != \"alias\"");
        await proxy.WaitUntilAsync($"{id} passes its check", async () => await _agent.Http.GetStringAsync(passing) != "[]");
    }
}
