using Grpc.Core;
using K8sConsul.Api;

namespace K8sConsul.Server.Rpc;

/// <summary>The request for the leader's address. Servers of every release respond to it themselves, and need no token for it.</summary>
public static class LeaderRequest
{
    public static ApiRequest Create(ApiSource source, ApiQuery? query = null) =>
        new() { Method = "GET", Path = "/v1/status/leader", Query = query ?? ApiQuery.Empty, Source = source };

    /// <summary>The body is an address in quotes, which is empty without a leader.</summary>
    public static bool NamesLeader(ApiResponse response) => response.Status == 200 && response.Body.Span.Contains((byte)':');

    /// <returns>Whether the server at the address knows a leader; null if it does not respond.</returns>
    public static async Task<bool?> HasLeaderAsync(
        this ApiForwarder forwarder, string address, ApiSource source, TimeSpan timeout, CancellationToken cancellationToken)
    {
        try
        {
            using ApiResponse response = await forwarder
                .SendAsync(address, Create(source), toLeader: false, streamed: false, cancellationToken, timeout).ConfigureAwait(false);
            return NamesLeader(response);
        }
        catch (RpcException)
        {
            return null;
        }
        catch (ApiRefusedException)
        {
            // This agent lacks the memory for the response, which does not make the server silent.
            return false;
        }
    }
}
