using System.Net;
using K8sConsul.Agent.Configuration;
using K8sConsul.Contracts.Client;

namespace K8sConsul.Agent.Watches;

/// <summary>How the agent reaches its own HTTP API.</summary>
public static class OwnApi
{
    /// <summary>By plain HTTP where there is a port for it, else by HTTPS.</summary>
    /// <param name="config">With at least one port for HTTP or HTTPS.</param>
    public static ConsulClientOptions Options(RuntimeConfig config)
    {
        // Unix sockets speak plain HTTP in both lists.
        if (config.Addresses.Http.Concat(config.Addresses.Https.Where(static https => https.IsUnixSocket)).FirstOrDefault() is { } plain)
        {
            return new ConsulClientOptions { Address = plain.Address is { } address ? Reachable(address).ToString() : "unix://" + plain.SocketPath };
        }

        TlsEndpointConfig tls = config.Tls.Https;
        return new ConsulClientOptions
        {
            Address = "https://" + Reachable(config.Addresses.Https[0].Address!),

            // It is our own port, whatever names are in its certificate.
            SkipTlsVerification = true,
            ClientCertFile = tls.CertFile,
            ClientKeyFile = tls.KeyFile,
        };
    }

    private static IPEndPoint Reachable(IPEndPoint listener)
    {
        IPAddress address = listener.Address.Equals(IPAddress.Any) ? IPAddress.Loopback
            : listener.Address.Equals(IPAddress.IPv6Any) ? IPAddress.IPv6Loopback
            : listener.Address;
        return new IPEndPoint(address, listener.Port);
    }
}
