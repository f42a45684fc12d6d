using System.Net;
using System.Net.Sockets;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;

namespace K8sConsul.Grpc.Net;

/// <summary>Uses <see cref="Dialer"/>, and reports its failures in Go's words.</summary>
public static class GoDialer
{
    /// <summary>Connects to an address of the host. If none accepts, the failure of the first is reported.</summary>
    /// <param name="host">An IP literal (IPv6 without brackets) or a name.</param>
    /// <exception cref="DialException">The name does not resolve or nobody accepts.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="stop"/> was cancelled; deadlines are the caller's.</exception>
    public static ValueTask<Socket> ConnectAsync(string host, int port, CancellationToken stop) => ConnectAsync(host, port, null, stop);

    /// <summary>Connects in the same way, but only to the addresses that a resolver returns. Null stands for the system's.</summary>
    public static async ValueTask<Socket> ConnectAsync(string host, int port, HostResolver? resolver, CancellationToken stop)
    {
        IPAddress[] addresses = await (resolver ?? ResolveAsync)("tcp", host, stop).ConfigureAwait(false);
        try
        {
            return await Dialer.ConnectAsync(addresses, port, stop).ConfigureAwait(false);
        }
        catch (SocketException e)
        {
            var first = new IPEndPoint(addresses[0], port);
            throw new DialException($"dial tcp {first}: connect: {GoNetError.Text(e.SocketErrorCode)}", e.SocketErrorCode, e);
        }
    }

    /// <summary>Addresses of a host; at least one.</summary>
    /// <exception cref="DialException">There are none: <c>dial tcp: lookup x on 10.0.0.1:53: no such host</c>.</exception>
    public static ValueTask<IPAddress[]> ResolveAsync(string network, string host, CancellationToken stop) =>
        ResolveWithAsync(NameResolver.Shared, network, host, stop);

    /// <summary>Resolves in the same way, but with a given resolver.</summary>
    public static async ValueTask<IPAddress[]> ResolveWithAsync(NameResolver resolver, string network, string host, CancellationToken stop)
    {
        if (host.Length == 0)
        {
            // Go reads an empty host as this machine.
            return [IPAddress.Loopback];
        }

        IPAddress[] addresses;
        try
        {
            addresses = await resolver.ResolveAsync(host, stop).ConfigureAwait(false);
        }
        catch (SocketException e)
        {
            throw LookupFailed(network, host, e.SocketErrorCode, e);
        }
        catch (OperationCanceledException e)
        {
            throw new LookupCanceledException(network, host, e);
        }

        // For "::", Go also tries IPv4, because a machine may have no IPv6 loopback.
        return addresses is [var only] && only.Equals(IPAddress.IPv6Any) ? [only, IPAddress.Any] : addresses;
    }

    private static DialException LookupFailed(string network, string host, SocketError error, Exception inner)
    {
        string reason = error == SocketError.TryAgain ? "server misbehaving" : GoNetError.Text(error);
        return new DialException($"dial {network}: lookup {host}{NameServer()}: {reason}", error, inner);
    }

    /// <summary>Go's resolver names the server it asked; the first of resolv.conf is the one it asks first.</summary>
    private static string NameServer()
    {
        try
        {
            foreach (string line in File.ReadLines("/etc/resolv.conf"))
            {
                string[] words = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
                if (words is ["nameserver", string server, ..] && IPAddress.TryParse(server, out IPAddress? address))
                {
                    return $" on {new IPEndPoint(address, 53)}";
                }
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Without the file Go asks 127.0.0.1:53; the text is for people, and the lookup itself has failed already.
            return " on 127.0.0.1:53";
        }

        return " on 127.0.0.1:53";
    }
}
