using System.Net.Sockets;
using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Gateways.Mesh;

/// <summary>The TCP keep-alive that a user has chosen for connections between gateways. Null leaves a value as it is.</summary>
internal sealed record KeepAlivePolicy(bool IsEnabled, int? IdleSeconds, int? IntervalSeconds, int? Probes)
{
    // Linux refuses higher values.
    private const int SecondsMax = short.MaxValue;
    private const int ProbesMax = sbyte.MaxValue;

    /// <returns>Null if nothing differs from the defaults.</returns>
    public static KeepAlivePolicy? Of(GatewaySettings settings) =>
        settings is { KeepsAlive: true, KeepAliveIdleSeconds: null, KeepAliveIntervalSeconds: null, KeepAliveProbes: null }
            ? null
            : new(settings.KeepsAlive, settings.KeepAliveIdleSeconds, settings.KeepAliveIntervalSeconds, settings.KeepAliveProbes);

    public void ApplyTo(Socket socket)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, IsEnabled);
        Set(SocketOptionName.TcpKeepAliveTime, IdleSeconds, SecondsMax);
        Set(SocketOptionName.TcpKeepAliveInterval, IntervalSeconds, SecondsMax);
        Set(SocketOptionName.TcpKeepAliveRetryCount, Probes, ProbesMax);

        void Set(SocketOptionName option, int? value, int max)
        {
            if (value is { } chosen)
            {
                socket.SetSocketOption(SocketOptionLevel.Tcp, option, Math.Min(chosen, max));
            }
        }
    }
}
