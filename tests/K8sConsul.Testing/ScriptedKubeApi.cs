using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Testing;

/// <summary>An API server over TLS that answers what a test tells it, and remembers what it was asked.</summary>
public sealed class ScriptedKubeApi : IAsyncDisposable
{
    private readonly WebApplication _server;

    private ScriptedKubeApi(WebApplication server, X509Certificate2 certificate)
    {
        _server = server;
        Certificate = certificate;
    }

    /// <summary>Signed by itself.</summary>
    public X509Certificate2 Certificate { get; }

    public Uri Address => new(_server.Urls.Single());

    public List<string> Requests { get; } = [];

    public static async Task<ScriptedKubeApi> StartAsync(Func<HttpRequest, (int Status, string Body)> answer)
    {
        X509Certificate2 certificate = SelfSigned();
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseKestrelHttpsConfiguration().ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(certificate)));
        WebApplication application = builder.Build();
        var server = new ScriptedKubeApi(application, certificate);
        application.Run(async context =>
        {
            server.Requests.Add($"{context.Request.Headers.Authorization} {context.Request.Path}{Uri.UnescapeDataString(context.Request.QueryString.Value!)}".TrimStart());
            (context.Response.StatusCode, string body) = answer(context.Request);
            await context.Response.WriteAsync(body);
        });
        await application.StartAsync();
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        Certificate.Dispose();
    }

    private static X509Certificate2 SelfSigned()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=kube-apiserver", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        names.AddDnsName("kubernetes.default.svc");
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, hasPathLengthConstraint: false, 0, critical: true));
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }
}
