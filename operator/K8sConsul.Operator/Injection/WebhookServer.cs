using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Controllers.Api;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace K8sConsul.Operator.Injection;

/// <summary>The webhook's HTTPS server. Every replica runs it, with the certificate that the leader keeps in a Secret.</summary>
internal sealed class WebhookServer(KubeApi api, PodAdmission admission, TimeProvider time)
{
    public const string Path = "/inject";

    /// <summary>The API server accepts objects of up to 3 MiB.</summary>
    private const int RequestBytesMax = 4 * 1024 * 1024;

    /// <summary>Bounds how often handshakes read the Secret.</summary>
    private static readonly TimeSpan CacheTime = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private Task<X509Certificate2>? _certificate;
    private long _loadedAt;

    public async Task<WebApplication> StartAsync(WebhookEndpoint endpoint, CancellationToken cancellation)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Logging.AddSimpleConsole(console => console.SingleLine = true).AddFilter("Microsoft", LogLevel.Warning);
        builder.Services.AddRoutingCore();
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.MaxRequestBodySize = RequestBytesMax;
            if (endpoint.Address is { } address)
            {
                kestrel.Listen(address, UseTls);
            }
            else
            {
                kestrel.ListenAnyIP(WebhookEndpoint.Port, UseTls);
            }
        });
        WebApplication web = builder.Build();
        web.MapPost(Path, new RequestDelegate(HandleAsync));
        await web.StartAsync(cancellation);
        return web;
    }

    private void UseTls(ListenOptions listener) => listener.UseHttps(new TlsHandshakeCallbackOptions
    {
        OnConnection = async handshake =>
            new SslServerAuthenticationOptions { ServerCertificate = await CertificateAsync().WaitAsync(handshake.CancellationToken) },
    });

    private Task<X509Certificate2> CertificateAsync()
    {
        lock (_lock)
        {
            if (_certificate is null || time.GetElapsedTime(_loadedAt) >= CacheTime)
            {
                (_certificate, _loadedAt) = (LoadAsync(), time.GetTimestamp());
            }

            return _certificate;
        }
    }

    /// <summary>Handshakes share the result, so none of them cancels the request or disposes the certificate.</summary>
    private async Task<X509Certificate2> LoadAsync()
    {
        V1Secret secret = await api.GetAsync(KubeResources.Secrets, api.Namespace, WebhookCertificate.SecretName, CancellationToken.None)
            ?? throw new AuthenticationException("the webhook has no certificate until a cluster has a mesh");
        IssuedCertificate pair = WebhookCertificate.Of(secret).Pair;
        return X509Certificate2.CreateFromPem(pair.Certificate, pair.Key);
    }

    private async Task HandleAsync(HttpContext context)
    {
        try
        {
            JsonNode? review = await JsonNode.ParseAsync(context.Request.Body, cancellationToken: context.RequestAborted);
            JsonObject response = await admission.ReviewAsync(review, context.RequestAborted);
            context.Response.ContentType = "application/json";
            await context.Response.WriteAsync(response.ToJsonString(), context.RequestAborted);
        }
        catch (JsonException invalid)
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            await context.Response.WriteAsync(invalid.Message, context.RequestAborted);
        }
    }
}
