using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Listening;

/// <summary>For web servers that the ASP.NET Core host builds.</summary>
public static class KestrelTransportSetup
{
    /// <summary>Call after Kestrel was added, which prefers the transport that was registered last.</summary>
    /// <param name="logger">Null for the host's own log.</param>
    public static IServiceCollection AddKestrelTransport(this IServiceCollection services, TimeProvider time, ILogger? logger = null) =>
        services.AddSingleton<IConnectionListenerFactory>(
            provider => new KestrelTransport(time, logger ?? provider.GetRequiredService<ILogger<KestrelTransport>>()));
}
