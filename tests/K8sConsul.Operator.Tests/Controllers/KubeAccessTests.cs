using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography.X509Certificates;
using k8s.Authentication;
using K8sConsul.Controllers.Api;
using K8sConsul.Kubernetes;
using K8sConsul.Kubernetes.Access;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Controllers.Tests;

/// <summary>The server closes each connection, and responds with the credentials that it got, in the place of its version.</summary>
public sealed class KubeAccessTests : IAsyncDisposable
{
    private const string CaFile = "certificate-authority: trusted.pem";

    private readonly TestAuthority _old = new("old");
    private readonly TestAuthority _new = new("new");
    private readonly WebApplication _server;
    private volatile X509Certificate2 _certificate;

    public KubeAccessTests()
    {
        _certificate = CertificateOf(_old);
        Trust(_old);
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen =>
        {
            listen.Protocols = Microsoft.AspNetCore.Server.Kestrel.Core.HttpProtocols.Http1;
            listen.UseHttps(https => https.ServerCertificateSelector = (_, _) => _certificate);
        }));
        _server = builder.Build();
        _server.Run(context =>
        {
            context.Response.Headers.Connection = "close";
            return context.Response.WriteAsync($$"""{"gitVersion": "{{context.Request.Headers.Authorization}}"}""");
        });
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        _old.Dispose();
        _new.Dispose();
    }

    [Fact]
    public async Task A_rotated_CA_is_trusted_once_the_file_has_it_and_the_error_before_says_why()
    {
        using KubeApi api = await ConnectAsync(CaFile, "token: t");
        Assert.Equal("Bearer t", await AskAsync(api));

        _certificate = CertificateOf(_new);
        string error = await ErrorAsync(api);
        Assert.Contains("x509: certificate signed by unknown authority", error, StringComparison.Ordinal);
        Assert.Contains("trusted.pem", error, StringComparison.Ordinal);
        Assert.DoesNotContain("inner exception", error, StringComparison.Ordinal);

        Trust(_old, _new);
        Assert.Equal("Bearer t", await AskAsync(api));
    }

    [Fact]
    public async Task A_CA_that_was_removed_from_the_file_is_no_longer_trusted()
    {
        using KubeApi api = await ConnectAsync(CaFile, "token: t");
        Assert.Equal("Bearer t", await AskAsync(api));

        Trust(_new);

        Assert.Contains("unknown authority", await ErrorAsync(api), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_file_that_is_empty_or_missing_changes_nothing()
    {
        using KubeApi api = await ConnectAsync(CaFile, "token: t");
        Trust();
        Assert.Equal("Bearer t", await AskAsync(api));

        File.Delete(_old.PathOf("trusted.pem"));
        Assert.Equal("Bearer t", await AskAsync(api));

        _certificate = CertificateOf(_new);
        Assert.Contains("no such file", await ErrorAsync(api), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_client_of_agents_and_gateways_trusts_a_rotated_CA_too()
    {
        CancellationToken cancellationToken = TestContext.Current.CancellationToken;
        using KubeApi unused = await ConnectAsync(CaFile, "token: t");
        using var client = new KubernetesClient(
            ClusterAccess.Find(name => name == "KUBECONFIG" ? _old.PathOf("kubeconfig") : null), TimeProvider.System);

        _certificate = CertificateOf(_new);
        await Assert.ThrowsAsync<KubernetesException>(() => client.GetSecretAsync("shop", "tls", cancellationToken));

        Trust(_new);
        Assert.NotNull(await client.GetSecretAsync("shop", "tls", cancellationToken));
    }

    [Fact]
    public async Task A_certificate_without_the_configured_name_is_refused()
    {
        using KubeApi api = await ConnectAsync(CaFile + ", tls-server-name: other", "token: t");

        Assert.Contains("not other", await ErrorAsync(api), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_certificate_with_the_configured_name_is_accepted()
    {
        using KubeApi api = await ConnectAsync(CaFile + ", tls-server-name: server", "token: t");

        Assert.Equal("Bearer t", await AskAsync(api));
    }

    [Fact]
    public async Task A_token_file_takes_precedence_over_a_token_once_it_can_be_read()
    {
        using KubeApi api = await ConnectAsync(CaFile, "token: t, tokenFile: token");
        Assert.Equal("Bearer t", await AskAsync(api));

        Write("token", "secret\n");

        Assert.Equal("Bearer secret", await AskAsync(api));
    }

    [Fact]
    public async Task Requests_share_a_refresh_that_hangs_and_each_can_give_up()
    {
        await _server.StartAsync(TestContext.Current.CancellationToken);
        var plugin = new HangingPlugin();
        var configuration = new k8s.KubernetesClientConfiguration
        {
            Host = _server.Urls.Single(),
            SkipTlsVerify = true,
            TokenProvider = plugin,
        };
        using var api = new KubeApi(configuration, "test", TimeProvider.System);
        using var impatient = new CancellationTokenSource();
        Task<string> first = api.VersionAsync(impatient.Token);
        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);

        Task<string> second = AskAsync(api);
        plugin.Header.SetResult(new AuthenticationHeaderValue("Bearer", "t"));

        Assert.Equal("Bearer t", await second);
        Assert.Equal(1, plugin.Calls);
    }

    [Fact]
    public async Task Every_CA_of_an_embedded_bundle_is_trusted()
    {
        Trust(_new, _old);
        byte[] bundle = await File.ReadAllBytesAsync(_old.PathOf("trusted.pem"), TestContext.Current.CancellationToken);

        using KubeApi api = await ConnectAsync($"certificate-authority-data: {Convert.ToBase64String(bundle)}", "token: t");

        Assert.Equal("Bearer t", await AskAsync(api));
    }

    [Fact]
    public async Task A_token_file_is_read_relative_to_the_kubeconfig_and_may_appear_late()
    {
        using KubeApi api = await ConnectAsync(CaFile, "tokenFile: token");
        Assert.StartsWith("no credentials for the API server: ", await ErrorAsync(api), StringComparison.Ordinal);

        Write("token", "secret\n");

        Assert.Equal("Bearer secret", await AskAsync(api));
    }

    [Fact]
    public async Task Of_several_kubeconfigs_the_first_that_defines_a_name_counts()
    {
        using KubeApi unused = await ConnectAsync(CaFile, "token: second");
        Write("first", "users: [{name: u, user: {token: first}}]");

        using var api = new KubeApi(
            KubeAccess.Read([_old.PathOf("first"), _old.PathOf("kubeconfig")]), "test", TimeProvider.System, caches: false);

        Assert.Equal("Bearer first", await AskAsync(api));
    }

    /// <summary>The token has expired, so the plugin runs for each request.</summary>
    [Fact]
    public async Task A_credential_plugin_that_fails_once_fails_one_request()
    {
        const string Version = "client.authentication.k8s.io/v1";
        const string Credential =
            $$"""{"apiVersion": "{{Version}}", "status": {"token": "t", "expirationTimestamp": "2020-01-01T00:00:00Z"} }""";
        Write("credential", Credential);
        using KubeApi api =
            await ConnectAsync(CaFile, $"exec: {{apiVersion: {Version}, command: cat, args: [{_old.PathOf("credential")}]}}");

        Write("credential", string.Empty);
        string error = await ErrorAsync(api);
        Assert.StartsWith("no credentials for the API server: external exec failed", error, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', error);

        Write("credential", Credential);
        Assert.Equal("Bearer t", await AskAsync(api));
    }

    private static X509Certificate2 CertificateOf(TestAuthority authority)
    {
        authority.Issue("server").Dispose();
        return X509Certificate2.CreateFromPemFile(authority.PathOf("server.pem"), authority.PathOf("server-key.pem"));
    }

    private static Task<string> AskAsync(KubeApi api) => api.VersionAsync(TestContext.Current.CancellationToken);

    private static async Task<string> ErrorAsync(KubeApi api) =>
        (await Assert.ThrowsAsync<HttpRequestException>(() => AskAsync(api))).Message;

    private void Write(string file, string text) => File.WriteAllText(_old.PathOf(file), text);

    private void Trust(params TestAuthority[] authorities) =>
        Write("trusted.pem", string.Concat(authorities.Select(static authority => File.ReadAllText(authority.PathOf("ca.pem")) + "\n")));

    private async Task<KubeApi> ConnectAsync(string cluster, string user)
    {
        await _server.StartAsync(TestContext.Current.CancellationToken);
        Write("kubeconfig", $$"""
            current-context: c
            contexts: [{name: c, context: {cluster: c, user: u} }]
            clusters: [{name: c, cluster: {server: "{{_server.Urls.Single()}}", {{cluster}} } }]
            users: [{name: u, user: { {{user}} } }]
            """);
        return KubeApi.Connect("test", _old.PathOf("kubeconfig"), TimeProvider.System);
    }

    private sealed class HangingPlugin : ITokenProvider
    {
        public TaskCompletionSource<AuthenticationHeaderValue> Header { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Calls { get; private set; }

        public Task<AuthenticationHeaderValue> GetAuthenticationHeaderAsync(CancellationToken cancellationToken)
        {
            Calls++;
            return Header.Task;
        }
    }
}
