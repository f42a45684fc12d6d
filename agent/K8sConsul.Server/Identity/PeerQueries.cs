using Grpc.Core;
using K8sConsul.Gossip;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;

namespace K8sConsul.Server.Identity;

/// <summary>Asks a server for its Raft configuration. Servers of every release respond.</summary>
/// <exception cref="RpcException">The server does not respond in time, or refuses.</exception>
public delegate Task<PeersReply> PeerQuery(ServerParts server, CancellationToken cancellationToken);

/// <summary>The <see cref="PeerQuery"/> over the network.</summary>
internal sealed class PeerQueries(RpcPool pool)
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(3);

    public Task<PeersReply> AskAsync(ServerParts server, CancellationToken cancellationToken) => pool.CallAsync(
        server.RpcAddress.ToString(),
        static (client, token) => client.PeersAsync(new PeersRequest(), cancellationToken: token),
        _timeout,
        cancellationToken);

    public async Task<bool> RespondsAsync(ServerParts server, CancellationToken cancellationToken)
    {
        try
        {
            await AskAsync(server, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (RpcException)
        {
            return false;
        }
    }
}
