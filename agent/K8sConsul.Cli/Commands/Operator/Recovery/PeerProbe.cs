using System.Net;
using System.Net.Sockets;
using System.Text;
using Grpc.Core;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Server.Rpc;

namespace K8sConsul.Cli.Commands.Operator.Recovery;

/// <summary>Asks other servers for their leader at their RPC ports. Those are the only addresses that a server's data holds.</summary>
/// <param name="tls">The stopped server's; null for none.</param>
internal sealed class PeerProbe(IRpcTls? tls, ApiSource source, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);

    private readonly RpcPool _pool = new(tls, source.Datacenter);

    /// <returns>The detail is the leader's address, or the error.</returns>
    public async Task<(PeerCondition Condition, string Detail)> AskAsync(string address)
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

            return (text.Length == 0 ? PeerCondition.RunsWithoutLeader : PeerCondition.HasLeader, text);
        }
        catch (RpcException failure)
        {
            return (PeerCondition.Undetermined, failure.Status.Detail);
        }
    }

    public void Dispose() => _pool.Dispose();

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
