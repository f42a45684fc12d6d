using Grpc.Core;
using K8sConsul.Agent.Configuration;
using K8sConsul.Agent.Diagnostics;
using K8sConsul.Agent.Hosting;
using K8sConsul.Agent.Membership;
using K8sConsul.Agent.Tls;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Contracts.Client;
using K8sConsul.Gossip;
using K8sConsul.Grpc;
using K8sConsul.Loops;
using K8sConsul.Metrics;
using K8sConsul.Outcomes;
using K8sConsul.Server;
using K8sConsul.Server.Assessments;
using K8sConsul.Server.Rpc;
using K8sConsul.Server.Settings;
using K8sConsul.Server.Subscriptions.Wire;
using K8sConsul.Timing;

namespace K8sConsul.Agent.Cluster;

/// <summary>
/// Sends a client agent's requests to the servers of its cluster. The first server in the list gets all requests, and a server that
/// fails or has old data moves to the end. Each client has its own preferred server, and returns to it once it is fit, so that clients
/// spread over the servers.
/// </summary>
internal sealed class RpcClusterApi : IClusterApi, IAgentPart
{
    private const int HoldFraction = 16;

    /// <summary>In a large cluster the interval of rebalancing grows, so that at most this many agents move in a second.</summary>
    private const int RebalancesPerSecondMax = 16;

    private static readonly TimeSpan RebalanceIntervalMin = TimeSpan.FromSeconds(45);

    /// <summary>Longer than most elections. A server with older data is cut off from the leader, or cannot keep up with it.</summary>
    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(10);

    /// <summary>
    /// How long a server may take for <c>/v1/status/leader?probe</c>. <c>consul status</c> sends that first, so that a hanging server has
    /// moved to the end of the list before the other requests follow.
    /// </summary>
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromMilliseconds(400);

    /// <summary>
    /// How long a probe is repeated once its error names a cause. That error must reach <c>consul status</c> within its five seconds,
    /// because an agent without a server can verify no token, and so tells it nothing else.
    /// </summary>
    private static readonly TimeSpan ProbeHold = TimeSpan.FromSeconds(3.5);

    /// <summary>An agent calls a server every few seconds, so after this long without a response, a timeout is no accident.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan LeaderTimeout = TimeSpan.FromSeconds(3);

    private readonly RpcPool _pool;
    private readonly ApiForwarder _sender;
    private readonly WatchedForwarder _forwarder;
    private readonly ApiSource _source;
    private readonly Func<RuntimeConfig> _config;
    private readonly AgentTls _tls;
    private readonly GossipPool _lan;
    private readonly ClientCluster _cluster;
    private readonly RateLimiter _rateLimiter;
    private readonly TimeProvider _time;

    private readonly ServerOrder _order = new((ulong)Random.Shared.NextInt64());
    private readonly CancellationTokenSource _stopping = new();
    private readonly Counter _calls;
    private readonly Counter _failures;
    private readonly Counter _exceeded;
    private volatile bool _hasReachedServer;
    private long _reachedAt;
    private Task _rebalancing = Task.CompletedTask;

    public RpcClusterApi(
        ApiSource source,
        Func<RuntimeConfig> config,
        AgentTls tls,
        GossipPool lan,
        ClientCluster cluster,
        RouteSettings routes,
        MemoryBudget memory,
        MetricsRegistry metrics,
        TimeProvider time)
    {
        _source = source;
        _config = config;
        _tls = tls;
        _lan = lan;
        _cluster = cluster;
        _time = time;
        _reachedAt = time.GetTimestamp();
        _pool = new RpcPool(time, tls, source.Datacenter);
        _sender = new ApiForwarder(_pool, memory, _time);
        _forwarder = new WatchedForwarder(_sender, source);
        Router = new ApiRouter(ServerModules.RoutesForClients(routes));
        _rateLimiter = new RateLimiter(_time);
        _calls = metrics.Counter("client.rpc", isHot: true);
        _failures = metrics.Counter("client.rpc.failed");
        _exceeded = metrics.Counter("client.rpc.exceeded");
    }

    public string Name => "connections to servers";

    /// <summary>Counts whether requests get a response from a server in time, whatever it is.</summary>
    public required Job Job { get; init; }

    /// <summary>Why the agent's last attempt to join has failed; empty if it has not.</summary>
    public Func<string> JoinError { get; init; } = static () => string.Empty;

    /// <summary>The number of servers that requests can be sent to now.</summary>
    public int KnownServers => Servers().Count;

    /// <summary>The routes that servers handle, without their handlers.</summary>
    public ApiRouter Router { get; }

    public async ValueTask<ApiResponse> InvokeAsync(ApiRequest request, CancellationToken cancellationToken)
    {
        bool streamed = Router.Find(request.Path, out _) is { StreamsBody: true };
        bool isRead = string.Equals(request.Method, "GET", StringComparison.Ordinal);
        long started = _time.GetTimestamp();
        RuntimeConfig config = _config();
        request.BeginWait(_time);
        TimeSpan holdTimeout = config.Server.RpcHoldTimeout;
        var backoff = new ExponentialBackoff(holdTimeout / HoldFraction, holdTimeout);
        int retries = 0;
        string failure = "No known Consul servers";
        bool mayBeBusy = false;

        // Reports must not use up the applications' limit, and must get through when it is exceeded.
        if (!request.Path.StartsWith(ReportSchedule.Path, StringComparison.Ordinal) && !TryStartCall())
        {
            return ApiResponse.EmptyWithStatus(429);
        }

        bool isTimed = _hasReachedServer && !streamed && !request.MayTakeLong && IsForOwnDatacenter(request, _source.Datacenter);
        using JobWork work = Job.BeginRequest(isTimed, cancellationToken);
        while (true)
        {
            // Without a certificate the servers would refuse the connection, and the outcome of a write could be unknown.
            bool mustWait = _tls.AwaitsCertificate;
            ClientChoice choice = _cluster.Current;
            IReadOnlyList<string> servers = mustWait ? [] : _order.Arrange(choice.Addresses);
            failure = mustWait && choice.Addresses.Count > 0 ? WhyNoCertificate() : failure;
            foreach (string server in servers)
            {
                try
                {
                    ApiResponse response = await _forwarder.SendAsync(server, request, toLeader: false, streamed, cancellationToken, TimeoutFor(request, config)).ConfigureAwait(false);
                    if (ShowsOutdatedServer(request, response, _source.Datacenter))
                    {
                        _order.MoveToEnd(server);
                    }

                    NoteReached(work);
                    return response;
                }
                catch (RpcException error) when (ApiForwarder.WasTooLarge(error))
                {
                    _failures.Increment();
                    return ApiResponse.Text(500, ErrorOf(error, server));
                }
                catch (RpcException error) when (request.BodyStream is null && (isRead || GrpcFailure.WasNotSent(error)))
                {
                    _failures.Increment();
                    failure = ErrorOf(error, server);
                    mayBeBusy |= error.StatusCode == StatusCode.DeadlineExceeded
                        && _time.GetElapsedTime(Volatile.Read(ref _reachedAt)) < SilenceMax;
                    _order.MoveToEnd(server);
                    if (choice.InUse is null || choice.InUse == _cluster.Current.InUse)
                    {
                        continue;
                    }

                    // The index of a blocking query means nothing in another cluster.
                    if (request.Query.Has("index"))
                    {
                        return ApiResponse.Text(500, "rpc error making call: the agent has moved to another cluster");
                    }

                    break;
                }
                catch (RpcException error)
                {
                    // The server may have executed the request, so it is not sent again.
                    _failures.Increment();
                    _order.MoveToEnd(server);
                    return Unreached(ErrorOf(error, server));
                }
            }

            TimeSpan wait = backoff.Pause(retries++);
            TimeSpan nextAttempt = _time.GetElapsedTime(started) + wait;
            string? ownFault = FindOwnFault(request);
            bool isHopeless = (servers.Count == 0 && !mustWait) || (ownFault is not null && !mayBeBusy);
            if (isHopeless || nextAttempt > HoldOf(request, holdTimeout, mayBeBusy))
            {
                string? cause = KnownServers == 0 ? WhyNoServers(request) : ownFault;
                return Unreached(cause is null ? failure : $"{failure}: {cause}");
            }

            await Task.Delay(wait, _time, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Counts a request against <c>limits.rpc_rate</c>.</summary>
    /// <returns>False when the limit is exceeded.</returns>
    public bool TryStartCall()
    {
        _calls.Increment();
        if (_rateLimiter.TryTake(_config().Limits.RpcRate, _config().Limits.RpcBurstMax))
        {
            return true;
        }

        _exceeded.Increment();
        return false;
    }

    /// <summary>Probes a server. If it is silent, its requests fail or move on, and it goes to the end of the list.</summary>
    /// <returns>Whether the server is silent.</returns>
    public async Task<bool> AbandonIfSilentAsync(string server, CancellationToken cancellationToken)
    {
        bool isSilent = await _forwarder.AbandonIfSilentAsync(server, cancellationToken).ConfigureAwait(false);
        if (isSilent)
        {
            _order.MoveToEnd(server);
        }

        return isSilent;
    }

    /// <summary>Ends the requests that wait for the servers of a cluster that the agent no longer uses.</summary>
    public Task AbandonFormerServersAsync() => _forwarder.AbandonAllExceptAsync(_cluster.Current.Addresses);

    /// <returns>Whether a server of any cluster knows a leader; null if it does not respond.</returns>
    public Task<bool?> HasLeaderAsync(string server, CancellationToken cancellationToken) =>
        _sender.HasLeaderAsync(server, _source, LeaderTimeout, cancellationToken);

    /// <summary>The connection to one of <see cref="Servers"/>.</summary>
    public ChannelBase Channel(string server) => _pool.Channel(server);

    /// <returns>The node name of one of <see cref="Servers"/>; null if gossip no longer lists it as alive.</returns>
    public string? NameOf(string server) =>
        _cluster.Current.Servers.FirstOrDefault(known => known.RpcAddress.ToString() == server)?.Name;

    public required LoopOwner Loops { get; init; }

    /// <summary>Starts the rebalancing. A connection is opened by the first request that needs it.</summary>
    public Task StartAsync(CancellationToken cancellationToken)
    {
        _rebalancing = Loops.RunAsync(new Loop("rebalancing", RebalanceAsync), _stopping.Token);
        return Task.CompletedTask;
    }

    public async Task StopAsync()
    {
        await _stopping.CancelAsync().ConfigureAwait(false);
        await _rebalancing.ConfigureAwait(false);
        _pool.Dispose();
    }

    private string ErrorOf(RpcException failure, string server) =>
        $"rpc error making call: {PeerFailure.Describe(failure, server, NameOf(server))}";

    private void NoteReached(in JobWork work)
    {
        work.Succeeded();
        _hasReachedServer = true;
        Volatile.Write(ref _reachedAt, _time.GetTimestamp());
    }

    /// <summary>Requests fail until an agent has joined, which is no fault. If it never does, its syncs and reports show that.</summary>
    private ApiResponse Unreached(string error)
    {
        if (_hasReachedServer)
        {
            Job.Failed(error);
        }

        return ApiResponse.Text(500, error);
    }

    private async Task RebalanceAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            double seconds = Math.Max(RebalanceIntervalMin.TotalSeconds, (double)_lan.Members.Count / RebalancesPerSecondMax);
            TimeSpan pause = TimeSpan.FromSeconds(seconds * (1 + Random.Shared.NextDouble()));
            await Task.Delay(pause, _time, cancellationToken).ConfigureAwait(false);

            // An idle agent may not have put a server that has returned into its order yet.
            _ = Servers();
            await _order.RebalanceAsync(server => IsFitAsync(server, cancellationToken)).ConfigureAwait(false);
        }
    }

    /// <summary>Only a probe is told the agent's state, because programs compare the plain error with Consul's.</summary>
    private string? WhyNoServers(ApiRequest request)
    {
        string? cause = _lan.ForeignServers?.LastFound ?? _cluster.Current.WhyNoServers;
        if (cause is not null || !IsProbe(request))
        {
            return cause;
        }

        IEnumerable<Member> others = _lan.Members.All.Where(member => member.Name != _lan.LocalMember.Name);
        return JoinStates.Describe(JoinError(), [.. others.Select(static member => (ServerParts.TryParse(member, out _), member.Status))]);
    }

    /// <summary>A server that refuses the agent's certificate does not say why.</summary>
    private string? FindOwnFault(ApiRequest request)
    {
        if (!IsProbe(request) || _tls.AwaitsCertificate)
        {
            return null;
        }

        DateTimeOffset now = _time.GetUtcNow();
        if (!_tls.IsValidForRpc(now))
        {
            return JoinStates.TextOf(ErrorKind.OwnExpiredCertificate);
        }

        return _tls.FindDistrust(now) is null ? null : JoinStates.TextOf(ErrorKind.OwnCertificate);
    }

    /// <summary>A token is to blame only if a server has seen it.</summary>
    private string WhyNoCertificate() => _tls.SignerError is { Length: > 0 } error
        ? $"this agent cannot ask a server for its certificate: {error}"
        : "no server has given this agent a certificate yet (auto_encrypt)";

    private async Task<bool> IsFitAsync(string server, CancellationToken cancellationToken)
    {
        var subscriber = new Subscriber.SubscriberClient(Channel(server));
        Status? problem = await ServerProbe.FindProblemAsync(subscriber, _time, cancellationToken).ConfigureAwait(false);

        // A server without streaming that is behind passes the requests that need fresh data on.
        return problem is { StatusCode: StatusCode.Unimplemented }
            ? await HasLeaderAsync(server, cancellationToken).ConfigureAwait(false) == true
            : problem is null;
    }

    /// <summary>
    /// Whether the server has old data or no leader. A response from another datacenter or a peer says nothing about the server that
    /// passed it on.
    /// </summary>
    internal static bool ShowsOutdatedServer(ApiRequest request, ApiResponse response, string localDatacenter) =>
        (response.Code == RefusalCode.NoLeader || ResponseAge.Of(response) > AgeMax) && IsForOwnDatacenter(request, localDatacenter);

    /// <summary>How long a request is repeated. A server that misses the short timeout of a probe may only be busy.</summary>
    internal static TimeSpan HoldOf(ApiRequest request, TimeSpan configured, bool mayBeBusy) =>
        IsProbe(request) && !mayBeBusy && configured > ProbeHold ? ProbeHold : configured;

    private static bool IsProbe(ApiRequest request) =>
        request.Path == "/v1/status/leader" && request.Query.Has("probe") && !request.Query.Has("dc");

    private static bool IsForOwnDatacenter(ApiRequest request, string localDatacenter) =>
        !request.Query.Has("peer") && (request.Query["dc"] is not { Length: > 0 } datacenter || datacenter == localDatacenter);

    /// <summary>
    /// How long a server may take to respond; null for no limit. A blocking query also gets <c>max_query_time</c> and the jitter of up to
    /// one sixteenth that servers add.
    /// </summary>
    private static TimeSpan? TimeoutFor(ApiRequest request, RuntimeConfig config)
    {
        if (IsProbe(request))
        {
            return ProbeTimeout;
        }

        TimeSpan timeout = config.Limits.RpcClientTimeout;
        return timeout <= TimeSpan.Zero ? null
            : request.MayBlock ? timeout + (config.Queries.MaxQueryTime * 17 / 16)
            : timeout;
    }

    /// <summary>The RPC addresses of the live servers, in the order in which they are tried.</summary>
    public IReadOnlyList<string> Servers() => _order.Arrange(_cluster.Current.Addresses);
}
