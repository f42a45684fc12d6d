using System.Net;
using System.Net.Sockets;
using K8sConsul.Gossip;
using K8sConsul.Server.Rpc;
using K8sConsul.Timing;

namespace K8sConsul.Server.Overview;

/// <summary>
/// Gossip knows only that a member has stopped answering. A connection to its port tells a process that has ended from one that hangs,
/// and both from a machine that is cut off. Nothing is sent, so the member logs nothing.
/// </summary>
public static class MemberProbes
{
    /// <summary>The machine responds, but nothing listens on the port.</summary>
    public const string Refused = "refused";

    /// <summary>A process has the port open. The kernel accepts connections also while that process is frozen.</summary>
    public const string Accepted = "accepted";

    /// <summary>The machine does not respond, or no route leads to it.</summary>
    public const string Unreachable = "unreachable";

    internal const int MembersMax = 16;

    private static readonly TimeSpan _timeout = TimeSpan.FromMilliseconds(500);

    /// <param name="lost">The members that have failed or are suspected. Servers are probed first.</param>
    /// <returns>By name, one of the constants. A member is missing if this machine could not try.</returns>
    internal static async Task<Dictionary<string, string>> RunAsync(
        IEnumerable<Member> lost, TimeProvider time, CancellationToken cancellationToken)
    {
        Member[] probed = [.. lost.OrderByDescending(static member => ServerParts.TryParse(member, out _)).Take(MembersMax)];
        string?[] results =
            await Task.WhenAll(probed.Select(member => ConnectAsync(member.Address, time, cancellationToken))).ConfigureAwait(false);
        return probed.Zip(results)
            .Where(static pair => pair.Second is not null)
            .ToDictionary(static pair => pair.First.Name, static pair => pair.Second!, StringComparer.Ordinal);
    }

    private static async Task<string?> ConnectAsync(MemberAddress address, TimeProvider time, CancellationToken cancellationToken)
    {
        IPAddress ip = address.Ip.IsIPv4MappedToIPv6 ? address.Ip.MapToIPv4() : address.Ip;
        using var deadline = new Deadline(_timeout, time, cancellationToken);
        try
        {
            using var socket = new Socket(ip.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(ip, address.Port, deadline.Token).ConfigureAwait(false);
            return Accepted;
        }
        catch (SocketException failure)
        {
            return failure.SocketErrorCode switch
            {
                SocketError.ConnectionRefused => Refused,
                SocketError error when SocketErrors.IsUnreachable(error) => Unreachable,
                _ => null,
            };
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return Unreachable;
        }
    }
}
