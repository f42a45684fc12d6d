using System.Net;
using System.Net.Sockets;
using System.Text;
using Grpc.Core;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Grpc;
using K8sConsul.Raft;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Rpc.Wire;

namespace K8sConsul.Cli.Commands.Operator.Recovery;

/// <summary>
/// Asks other servers for their leader and their identity at their RPC ports. Those are the only addresses that a server's data holds.
/// </summary>
/// <param name="tls">The stopped server's; null for none.</param>
internal sealed class PeerProbe(IRpcTls? tls, ApiSource source, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    private readonly RpcPool _pool = new(time, tls, source.Datacenter);

    /// <param name="expected">The server that should be at the address.</param>
    /// <returns>The detail is the leader's address, or the error.</returns>
    public async Task<(PeerCondition Condition, string Detail)> AskAsync(ServerId expected, string address)
    {
        if (!await AcceptsConnectionsAsync(address, time).ConfigureAwait(false))
        {
            return (PeerCondition.Unreachable, string.Empty);
        }

        try
        {
            ApiRequest request = LeaderRequest.Create(source);
            using ApiResponse response = await new ApiForwarder(_pool, MemoryBudget.OfProcess(time), time)
                .SendAsync(address, request, toLeader: false, streamed: false, CancellationToken.None, CallTimeout).ConfigureAwait(false);
            string text = Encoding.UTF8.GetString(response.Body.Span).Trim().Trim('"');
            if (response.Status != 200)
            {
                return (PeerCondition.Undetermined, text);
            }

            StatsReply stats = await _pool.StatsAsync(address, new StatsRequest(), CallTimeout, CancellationToken.None)
                .ConfigureAwait(false);
            return (ConditionOf(expected, stats, hasLeader: text.Length > 0), text);
        }
        catch (RpcException failure)
        {
            return (PeerCondition.Undetermined, PeerFailure.Describe(failure, address));
        }
    }

    public void Dispose() => _pool.Dispose();

    public static PeerCondition ConditionOf(ServerId expected, StatsReply stats, bool hasLeader)
    {
        bool isExpected = StatsQueries.MayBeFrom(expected, stats);
        if (hasLeader)
        {
            return isExpected ? PeerCondition.HasLeader : PeerCondition.OtherServerHasLeader;
        }

        if (stats.LastIndex == 0)
        {
            return PeerCondition.Empty;
        }

        return isExpected ? PeerCondition.RunsWithoutLeader : PeerCondition.OtherServer;
    }

    public static async Task<bool> AcceptsConnectionsAsync(string address, TimeProvider time)
    {
        if (!IPEndPoint.TryParse(address, out IPEndPoint? endPoint))
        {
            return false;
        }

        using var timeout = new CancellationTokenSource(ConnectTimeout, time);
        try
        {
            using var socket = new Socket(endPoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(endPoint, timeout.Token).ConfigureAwait(false);
            return true;
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            return false;
        }
    }
}
