using Microsoft.AspNetCore.Http;

namespace K8sConsul.Proxy.Tests;

internal static class Handlers
{
    /// <summary>A request handler that waits for nothing.</summary>
    public static RequestDelegate Of(Action<HttpContext> handle) => context =>
    {
        handle(context);
        return Task.CompletedTask;
    };
}
