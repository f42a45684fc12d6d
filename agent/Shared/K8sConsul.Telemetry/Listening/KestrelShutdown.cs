using Microsoft.AspNetCore.Hosting.Server;

namespace K8sConsul.Listening;

/// <summary>Stops a web server that runs without the ASP.NET Core host.</summary>
public static class KestrelShutdown
{
    /// <summary>Waits until the server's sockets are closed, and aborts those that are still open after <paramref name="grace"/>.</summary>
    /// <remarks>It uses the system's clock, so that a server also stops when its owner's clock stands still.</remarks>
    public static async Task StopWithinAsync(this IServer server, TimeSpan grace)
    {
        using var limit = new CancellationTokenSource(grace, TimeProvider.System);
        await server.StopAsync(limit.Token).ConfigureAwait(false);
    }
}
