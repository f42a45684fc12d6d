using System.Net.Sockets;
using K8sConsul.Grpc.Net;
using K8sConsul.Timing;

namespace K8sConsul.Server.Joining;

/// <summary>
/// A load balancer is enough to exchange a token, but a member uses the servers' own addresses. A joining machine tests those before
/// it configures an agent that could never work.
/// </summary>
public static class DirectRoute
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(10);

    /// <summary>Opens a TCP connection to each address at the same time, and sends nothing.</summary>
    /// <returns>One line for each address that cannot be reached.</returns>
    public static async Task<string[]> FindFailuresAsync(
        IEnumerable<string> addresses, TimeProvider time, CancellationToken cancellationToken)
    {
        string?[] failures = await Task.WhenAll(addresses.Select(address => FindFailureAsync(address, time, cancellationToken)))
            .ConfigureAwait(false);
        return [.. failures.OfType<string>()];
    }

    private static async Task<string?> FindFailureAsync(string address, TimeProvider time, CancellationToken cancellationToken)
    {
        if (!JoinToken.TrySplitAddress(address, out string host, out ushort port))
        {
            return $"{address}: not a host with a port";
        }

        using var deadline = new Deadline(_timeout, time, cancellationToken);
        try
        {
            using Socket socket = await GoDialer.ConnectAsync(host, port, deadline.Token).ConfigureAwait(false);
            return null;
        }
        catch (DialException failure)
        {
            return failure.Message;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return $"dial tcp {address}: i/o timeout";
        }
    }
}
