using Grpc.Core;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Contracts.Client;
using K8sConsul.Gossip;
using K8sConsul.Grpc;
using K8sConsul.Logging;
using K8sConsul.Outcomes;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Telemetry;
using K8sConsul.Timing;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Datacenters;

/// <summary>Has calls answered by another datacenter: they travel whole to one of its servers, which asks its leader if it must.</summary>
/// <param name="serversOf">The addresses of a datacenter's servers; null when the datacenter is not known.</param>
/// <param name="tls">Null speaks plain.</param>
/// <param name="seed">Decides which server is asked first.</param>
public sealed partial class DatacenterCalls(
    Func<string, IReadOnlyList<string>?> serversOf,
    IRpcTls? tls,
    ulong seed,
    MemoryBudget budget,
    TimeProvider time,
    RpcMetrics metrics,
    ILogger<DatacenterCalls> logger) : IDisposable
{
    /// <summary>The caller learns soon that a datacenter is cut off: no other server is tried after this time.</summary>
    private static readonly TimeSpan LongestSearch = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan _probeTimeout = TimeSpan.FromSeconds(5);

    /// <summary>One for each datacenter that was called lately.</summary>
    private readonly RecentMap<string, Connections> _connections = new(RpcPool.IdleTime, time, StringComparer.Ordinal)
    {
        Forgotten = static (datacenter, connections) => connections.Board.Remove(JobKinds.Datacenter, datacenter),
    };

    /// <summary>Gets a job for each known datacenter, which counts whether requests reach it.</summary>
    public JobBoard Jobs { get; init; } = JobBoard.Unread();

    /// <exception cref="ApiRefusedException">500: the datacenter is not known, or none of its servers can be reached.</exception>
    public async ValueTask<ApiResponse> InvokeAsync(string datacenter, ApiRequest request, bool streamed, CancellationToken cancellationToken)
    {
        IReadOnlyList<string> servers = serversOf(datacenter)
            ?? throw ApiRefusedException.Failed("No path to datacenter", RefusalCode.UnknownDatacenter);
        metrics.CrossDatacenter.Increment();
        Connections connections = _connections.GetOrAdd(datacenter, Connect);
        bool isRead = request.Method is "GET" or "HEAD";
        long started = time.GetTimestamp();
        using JobWork work = connections.Job.BeginRequest(isTimed: !streamed && !request.MayTakeLong, cancellationToken);
        RpcException? failure = null;
        string reason = "none of its servers is alive";
        foreach (string server in connections.Order.Arrange(servers))
        {
            if (failure is not null && time.GetElapsedTime(started) > LongestSearch)
            {
                break;
            }

            try
            {
                ApiResponse response = await connections.Forwarder
                    .SendAsync(server, request, toLeader: false, streamed, cancellationToken).ConfigureAwait(false);
                work.Record(response.Code == RefusalCode.NoLeader ? "it has no leader" : null);
                return response;
            }
            catch (RpcException error)
            {
                failure = error;
                reason = PeerFailure.Describe(error, server);
                LogFailed(datacenter, server, request.Method, request.Path, reason);
                if (ApiForwarder.WasTooLarge(error))
                {
                    break;
                }

                connections.Order.MoveToEnd(server);
                if (request.BodyStream is not null || !(isRead || GrpcFailure.WasNotSent(error)))
                {
                    break; // The server may have done it: a write is not made twice.
                }
            }
        }

        work.Record(reason);

        // Of a write whose connection broke nobody knows whether it was done.
        bool isUnreachable = failure is null || GrpcFailure.WasNotSent(failure) || (isRead && failure.StatusCode == StatusCode.Unavailable);
        throw ApiRefusedException.Failed(
            $"{(isUnreachable ? "Remote DC has no server currently reachable" : "rpc error making call")}: {reason}");
    }

    /// <summary>The same for calls of the server itself: what goes wrong on the way is an answer too.</summary>
    public async ValueTask<ApiResponse> AskAsync(string datacenter, ApiRequest request, CancellationToken cancellationToken)
    {
        try
        {
            return await InvokeAsync(datacenter, request, streamed: false, cancellationToken).ConfigureAwait(false);
        }
        catch (ApiRefusedException refused)
        {
            return refused.ToResponse();
        }
    }

    /// <returns>Whether a server of another datacenter knows a leader; null if it does not respond.</returns>
    public Task<bool?> HasLeaderAsync(ServerParts server, ApiSource source, CancellationToken cancellationToken) =>
        _connections.GetOrAdd(server.Datacenter, Connect).Forwarder
            .HasLeaderAsync(server.RpcAddress.ToString(), source, _probeTimeout, cancellationToken);

    public void Dispose()
    {
        foreach (Connections connections in _connections.Values)
        {
            connections.Pool.Dispose();
        }
    }

    private Connections Connect(string datacenter)
    {
        var pool = new RpcPool(time, tls, datacenter, isFar: true);
        Job job = Jobs.Job(JobKinds.Datacenter, datacenter);
        return new Connections(pool, new ServerOrder(seed), new ApiForwarder(pool, budget, time), job, Jobs);
    }

    [LoggerMessage(
        LogEvents.DatacenterCallFailed,
        LogLevel.Error,
        "RPC failed to server in DC: datacenter={Datacenter} server={Server} method={Method} path={Path} error={Error}")]
    private partial void LogFailed(string datacenter, string server, string method, string path, string error);

    private sealed record Connections(RpcPool Pool, ServerOrder Order, ApiForwarder Forwarder, Job Job, JobBoard Board);
}
