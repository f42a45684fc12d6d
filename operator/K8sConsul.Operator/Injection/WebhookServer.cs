using System.Net.Security;
using System.Security.Authentication;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Contracts.Client;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities.Injection;
using K8sConsul.Listening;
using K8sConsul.Operator.Objects;
using K8sConsul.Registrator.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace K8sConsul.Operator.Injection;

/// <summary>The webhook's HTTPS server. Every replica runs it, with the certificate that the leader keeps in a Secret.</summary>
internal sealed class WebhookServer(KubeApi api, PodAdmission admission, TimeProvider time)
{
    public const string InjectPath = "/inject";
    public const string DefaultPath = "/inject-by-default";
    public const string ReadinessGatePath = "/readiness-gate";
    public const string UninstallPath = "/uninstall";

    /// <summary>The API server accepts objects of up to 3 MiB.</summary>
    private const int RequestBytesMax = 4 * 1024 * 1024;

    /// <summary>Bounds how often handshakes read the Secret.</summary>
    private static readonly TimeSpan CacheTime = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private Task<SslStreamCertificateContext>? _certificate;
    private long _loadedAt;

    public async Task<WebApplication> StartAsync(WebhookEndpoint endpoint, ILoggerProvider log, CancellationToken cancellation)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Logging.AddProvider(log).AddFilter("Microsoft", LogLevel.Warning);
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
        builder.Services.AddKestrelTransport(time);
        var routes = new FixedRoutes();
        routes.AddPost(InjectPath, Review((request, token) => admission.InjectAsync(request, byDefault: false, token)));
        routes.AddPost(DefaultPath, Review((request, token) => admission.InjectAsync(request, byDefault: true, token)));
        routes.AddPost(ReadinessGatePath, Review((request, _) => Task.FromResult(PodAdmission.AddReadinessGate(request))));
        routes.AddPost(UninstallPath, Review((request, _) => Task.FromResult(admission.CheckUninstall(request))));
        WebApplication web = builder.Build();
        web.Run(routes.RespondAsync);
        await web.StartAsync(cancellation);
        return web;
    }

    private void UseTls(ListenOptions listener) => listener.UseHttps(new TlsHandshakeCallbackOptions
    {
        OnConnection = async handshake => new SslServerAuthenticationOptions
        {
            ServerCertificateContext = await CertificateAsync().WaitAsync(handshake.CancellationToken),
        },
    });

    private Task<SslStreamCertificateContext> CertificateAsync()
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
    private async Task<SslStreamCertificateContext> LoadAsync()
    {
        V1Secret secret = await api.GetAsync(KubeResources.Secrets, api.Namespace, WebhookCertificate.SecretName, CancellationToken.None)
            ?? throw new AuthenticationException("the webhook has no certificate until a cluster has a mesh");
        IssuedCertificate pair = WebhookCertificate.Of(secret).Pair;
        return TlsIdentity.TryLoad(new PemText(pair.Certificate), new PemText(pair.Key), out string error)
            ?? throw new AuthenticationException($"the webhook's certificate cannot be used: {error}");
    }

    private static RequestDelegate Review(Func<JsonObject, CancellationToken, Task<InjectionResult?>> decide) =>
        context => ReviewAsync(context, decide);

    /// <summary>Answers an AdmissionReview. A decision refuses by throwing <see cref="InjectionException"/>.</summary>
    private static async Task ReviewAsync(HttpContext context, Func<JsonObject, CancellationToken, Task<InjectionResult?>> decide)
    {
        try
        {
            JsonNode? review = await JsonNode.ParseAsync(context.Request.Body, cancellationToken: context.RequestAborted);
            JsonObject request = (review as JsonObject)?["request"] as JsonObject ?? throw new JsonException("expected an AdmissionReview");
            JsonObject response = await ResponseAsync(() => decide(request, context.RequestAborted));
            response["uid"] = request["uid"]?.DeepClone();
            var result = new JsonObject { ["apiVersion"] = "admission.k8s.io/v1", ["kind"] = "AdmissionReview", ["response"] = response };
            context.Response.ContentType = "application/json";
            await context.Response.WriteAsync(result.ToJsonString(), context.RequestAborted);
        }
        catch (JsonException invalid)
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            await context.Response.WriteAsync(invalid.Message, context.RequestAborted);
        }
    }

    private static async Task<JsonObject> ResponseAsync(Func<Task<InjectionResult?>> decide)
    {
        var response = new JsonObject { ["allowed"] = true };
        try
        {
            if (await decide() is { } result)
            {
                response["patchType"] = "JSONPatch";
                response["patch"] = Convert.ToBase64String(Encoding.UTF8.GetBytes(result.Patch));
                response["warnings"] = new JsonArray([.. result.Warnings.Select(warning => (JsonNode)warning)]);
            }
        }
        catch (InjectionException refusal)
        {
            response["allowed"] = false;
            response["status"] = new JsonObject { ["code"] = StatusCodes.Status400BadRequest, ["message"] = refusal.Message };
        }

        return response;
    }
}
