using System.Net.Sockets;
using K8sConsul.Mesh;
using K8sConsul.Posix;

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
        SetSeconds(SocketOptionName.TcpKeepAliveTime, IdleSeconds);
        SetSeconds(SocketOptionName.TcpKeepAliveInterval, IntervalSeconds);
        if (Probes is { } probes)
        {
            SocketOptions.SetKeepAliveProbes(socket, Math.Min(probes, ProbesMax));
        }

        void SetSeconds(SocketOptionName option, int? value)
        {
            if (value is { } chosen)
            {
                socket.SetSocketOption(SocketOptionLevel.Tcp, option, Math.Min(chosen, SecondsMax));
            }
        }
    }
}
