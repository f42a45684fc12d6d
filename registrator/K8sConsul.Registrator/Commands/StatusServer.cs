using System.Net;
using K8sConsul.Controllers.Hosting;
using K8sConsul.Listening;
using K8sConsul.Loops;
using K8sConsul.Registrator.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Registrator.Commands;

/// <summary>Serves <c>/metrics</c>, <c>/livez</c> and <c>/readyz</c> while a command runs.</summary>
internal static class StatusServer
{
    /// <param name="endpoint">Null for none.</param>
    /// <param name="work">What runs until it is cancelled.</param>
    /// <param name="live">Why it should be restarted; null when all is well.</param>
    /// <param name="ready">Why its services are not all registered yet; null when they are.</param>
    /// <param name="loops">Both probes fail while one of its loops is down.</param>
    /// <param name="logger">For failed accepts.</param>
    /// <param name="stop">Ends both.</param>
    /// <exception cref="IOException">Somebody else listens there.</exception>
    public static async Task RunBesideAsync(
        IPEndPoint? endpoint,
        Func<CancellationToken, Task> work,
        Func<string?> live,
        Func<string?> ready,
        LoopOwner loops,
        TimeProvider time,
        ILogger logger,
        CancellationToken stop)
    {
        if (endpoint is null)
        {
            await work(stop).ConfigureAwait(false);
            return;
        }

        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            // Of both families, where the machine has them.
            if (endpoint.Address.Equals(IPAddress.Any))
            {
                kestrel.ListenAnyIP(endpoint.Port);
            }
            else
            {
                kestrel.Listen(endpoint);
            }
        });
        builder.Services.AddKestrelTransport(time, logger);
        await using WebApplication server = builder.Build();
        var routes = new FixedRoutes();
        routes.AddMetrics();
        routes.AddGet("/livez", context => AnswerAsync(context, LoopHealth.Down(loops) ?? live()));
        routes.AddGet("/readyz", context => AnswerAsync(context, LoopHealth.Down(loops) ?? ready()));
        server.Run(routes.RespondAsync);
        await server.StartAsync(stop).ConfigureAwait(false);
        await work(stop).ConfigureAwait(false);
    }

    /// <param name="text"><c>address:port</c>, or <c>:port</c> for all addresses; empty for none.</param>
    /// <param name="endpoint">Null for none.</param>
    /// <returns>False when it is neither.</returns>
    public static bool TryParse(string text, out IPEndPoint? endpoint)
    {
        endpoint = null;
        string full = text.StartsWith(':') ? IPAddress.Any + text : text.Replace("localhost:", IPAddress.Loopback + ":", StringComparison.Ordinal);
        return text.Length == 0 || (IPEndPoint.TryParse(full, out endpoint) && endpoint.Port > 0);
    }

    private static Task AnswerAsync(HttpContext context, string? trouble)
    {
        context.Response.StatusCode = trouble is null ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        return context.Response.WriteAsync((trouble ?? "ok") + "\n", context.RequestAborted);
    }
}
