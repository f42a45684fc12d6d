using Grpc.Core;
using K8sConsul.Raft;
using K8sConsul.Server.Rpc.Wire;

namespace K8sConsul.Server.Rpc;

/// <summary>Asks a server for its stats, for callers that go on without a server that is silent. Autopilot reports such a server.</summary>
public sealed class StatsQueries(RpcPool pool)
{
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(2);

    /// <summary>False if the reply names another server. Releases before 2.3 do not name themselves.</summary>
    public static bool MayBeFrom(ServerId server, StatsReply reply) => reply.ServerId.Length == 0 || new ServerId(reply.ServerId) == server;

    /// <returns>Null if the server does not respond, or if another one has taken over its address.</returns>
    public Task<StatsReply?> AskAsync(ServerId server, string address, CancellationToken cancellationToken) =>
        AskAsync(server, address, new StatsRequest(), cancellationToken);

    /// <inheritdoc cref="AskAsync(ServerId, string, CancellationToken)"/>
    public async Task<StatsReply?> AskAsync(ServerId server, string address, StatsRequest request, CancellationToken cancellationToken)
    {
        try
        {
            StatsReply reply = await pool.StatsAsync(address, request, _timeout, cancellationToken).ConfigureAwait(false);
            return MayBeFrom(server, reply) ? reply : null;
        }
        catch (RpcException)
        {
            return null;
        }
    }
}
