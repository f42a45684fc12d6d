using System.Diagnostics;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Text;
using Grpc.Core;
using K8sConsul.Acl;
using K8sConsul.Agent.Acl;
using K8sConsul.Agent.Audit;
using K8sConsul.Agent.Proxies;
using K8sConsul.Agent.Telemetry;
using K8sConsul.Api;
using K8sConsul.Api.Memory;
using K8sConsul.Go;
using K8sConsul.Grpc.Net;
using K8sConsul.Listening;
using K8sConsul.Logging;
using K8sConsul.Posix;
using K8sConsul.Server.Telemetry;
using K8sConsul.State.Acl;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Http;

/// <summary>
/// Serves the HTTP and HTTPS ports. It uses Kestrel without hosting, routing or dependency injection: each HTTP request becomes one
/// <see cref="ApiRequest"/> and gets one <see cref="ApiResponse"/>.
/// </summary>
public sealed partial class HttpApiServer : IHttpApplication<HttpExchange>, IAsyncDisposable
{
    /// <summary>IPPROTO_TCP and TCP_NOTSENT_LOWAT of Linux, for which .NET has no names.</summary>
    private const int IpProtocolTcp = 6;
    private const int TcpUnsentBytesMax = 25;

    private const int HeaderCountMax = 100_000;

    /// <summary>A proxy keeps its connection after a head of up to this <see cref="HeadSize"/>, which is about 1,500 targets.</summary>
    private const int KeptProxyHeadBytesMax = 2 * 1024 * 1024;

    /// <summary>The limit of HTTP/2 streams per connection, the same as Go's. Each watch of a client occupies one stream.</summary>
    private const int StreamsPerConnectionMax = 250;

    private readonly ApiRouter _router;
    private readonly IClusterApi _cluster;
    private readonly AgentAuthorizers _authorizers;
    private readonly Func<ApiSource> _source;
    private readonly ILoggerFactory _loggers;
    private readonly ILogger _logger;
    private readonly HttpMetrics _metrics;
    private readonly MemoryBudget _budget;
    private readonly ResponseWriter _responses;
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _stopping = new();
    private KestrelServer? _kestrel;

    /// <param name="router">All routes. The agent's own have handlers; the cluster's supply only their methods and limits.</param>
    /// <param name="source">Returns this agent's identity, which requests carry as their origin.</param>
    internal HttpApiServer(
        HttpApiOptions options,
        ApiRouter router,
        IClusterApi cluster,
        AgentAuthorizers authorizers,
        Func<ApiSource> source,
        ILoggerFactory loggers,
        HttpMetrics metrics,
        MemoryBudget budget,
        TimeProvider time)
    {
        Options = options;
        _router = router;
        _cluster = cluster;
        _authorizers = authorizers;
        _source = source;
        _loggers = loggers;
        _metrics = metrics;
        _budget = budget;
        _responses = new ResponseWriter(budget, _stopping.Token);
        _time = time;
        _logger = loggers.CreateLogger("agent.http");
    }

    /// <summary>Replaced by a reload. A request keeps the options that were current when it began.</summary>
    public HttpApiOptions Options { get; set; }

    internal LimitRefusals? Refusals { get; init; }

    internal FailingCallers? Callers { get; init; }

    /// <summary>Null if the agent has no audit log.</summary>
    internal AuditLog? Audit { get; init; }

    /// <exception cref="IOException">An address is in use. The message is the same as Go's.</exception>
    public async Task StartAsync(IReadOnlyList<HttpEndpoint> listeners, CancellationToken cancellationToken)
    {
        // For Go's server, a # in a target is an ordinary character. Kestrel has no option for this, only a switch.
        AppContext.SetSwitch("Microsoft.AspNetCore.Server.Kestrel.AllowFragmentInRequestTarget", isEnabled: true);
        var options = new KestrelServerOptions { AddServerHeader = false, AllowSynchronousIO = false };
        options.Limits.MaxRequestBodySize = null;
        options.Limits.MinRequestBodyDataRate = null;
        options.Limits.MinResponseDataRate = null;
        options.Limits.MaxRequestLineSize = ExactPaths.RequestLineBytesMax;
        options.Limits.MaxRequestHeadersTotalSize = Options.HeaderBytesMax;
        options.Limits.MaxRequestBufferSize = Math.Max(2 * 1024 * 1024, 2L * Options.HeaderBytesMax);
        // Match Go: it limits the size of headers but not their number, accepts any bytes in them, and accepts a full URL (as sent to a
        // proxy) in place of the path.
        options.Limits.MaxRequestHeaderCount = HeaderCountMax;
        options.RequestHeaderEncodingSelector = static _ => Encoding.Latin1;
        options.AllowHostHeaderOverride = true;
        options.Limits.Http2.MaxRequestHeaderFieldSize = Options.HeaderBytesMax;
        options.Limits.Http2.MaxStreamsPerConnection = StreamsPerConnectionMax;
        options.Limits.KeepAliveTimeout = Options.Timeouts.Idle;
        options.Limits.RequestHeadersTimeout = Options.Timeouts.ReadHeader;
        var connections = new ConnectionsPerClient(() => Options.ConnectionsPerClientMax, "http_max_conns_per_client", _time, _logger)
        {
            Allowance = new ConnectionAllowance(() => Options.ProxyConnectionsMax),
        };
        var refusals = new KestrelRefusals(_loggers, _time, _logger);
        foreach (HttpEndpoint listener in listeners)
        {
            Action<ListenOptions> configure = listen =>
            {
                listen.Use(connections.Guard);
                listen.Use(ConnectionMemory.Guard(_budget.Pressure, _time));
                if (listener.Tls is not { } tls)
                {
                    listen.Protocols = HttpProtocols.Http1;
                }
                else
                {
                    // HTTP/1 and HTTP/2 are the default. If they are set explicitly, Kestrel warns, because it does not know that the
                    // middleware below provides TLS.
                    listen.Use(new SilentConnections(Options.HandshakeTimeout, _time).Guard);
                    listen.Use(PlainHttp.Refuse);
                    listen.Use(new TlsConnections(tls, Options.HandshakeTimeout, _time, _logger) { AlertsWithoutCertificate = true }.Guard);
                }

                if (listener.RefusesGrpc)
                {
                    listen.Protocols = HttpProtocols.Http1;
                    listen.Use(new GrpcRefusal(_time).Guard);
                }

                listen.Use(ArrivingHeads.Guard(_budget, refusals, _time));
            };
            if (listener.EndPoint is UnixDomainSocketEndPoint unix)
            {
                options.ListenUnixSocket(unix.ToString()!, configure);
            }
            else
            {
                options.Listen((IPEndPoint)listener.EndPoint, configure);
            }
        }

        // The default would read up to 1 MiB of each body that waits for memory.
        var transport = new SocketTransportOptions { CreateBoundListenSocket = Bind, MaxReadBufferSize = MemoryBudget.SmallBytesMax };
        _kestrel = new KestrelServer(
            Microsoft.Extensions.Options.Options.Create(options),
            new KestrelTransport(transport, _time, _logger) { WaitForRoom = new AcceptPace(_budget.Pressure, _time).WaitAsync },
            refusals);
        try
        {
            await _kestrel.StartAsync(this, cancellationToken).ConfigureAwait(false);
        }
        catch (IOException failure) when (failure.InnerException is AddressInUseException)
        {
            // Kestrel reports the address only in the text of the message.
            HttpEndpoint taken = listeners.FirstOrDefault(l => failure.Message.Contains(l.EndPoint.ToString()!, StringComparison.Ordinal)) ?? listeners[0];
            throw new IOException(GoNetError.Listen(taken.Network, taken.EndPoint, SocketError.AddressAlreadyInUse), failure);
        }
        catch (SocketException failure)
        {
            throw new IOException(GoNetError.Listen(listeners[0].Network, listeners[0].EndPoint, failure.SocketErrorCode), failure);
        }
    }

    private Socket Bind(EndPoint endPoint)
    {
        if (endPoint is UnixDomainSocketEndPoint)
        {
            return UnixSocketFile.Bind(endPoint.ToString()!, Options.UnixSockets);
        }

        Socket socket = SocketTransportOptions.CreateDefaultBoundListenSocket(endPoint);
        try
        {
            // The kernel would queue megabytes for each stalled reader, and charge them to the container. Connections inherit this.
            if (HostSystem.UsesLinuxCalls)
            {
                socket.SetRawSocketOption(IpProtocolTcp, TcpUnsentBytesMax, BitConverter.GetBytes(ResponseTransfer.OnePieceBytesMax));
            }
        }
        catch (SocketException failure)
        {
            // Sandboxes that emulate Linux lack some options.
            LogUnboundedSockets(failure.Message);
        }

        return socket;
    }

    HttpExchange IHttpApplication<HttpExchange>.CreateContext(IFeatureCollection contextFeatures) => HttpExchange.Of(contextFeatures);

    void IHttpApplication<HttpExchange>.DisposeContext(HttpExchange context, Exception? exception) => context.Audited = null;

    async Task IHttpApplication<HttpExchange>.ProcessRequestAsync(HttpExchange context)
    {
        if (context.Http1Heads is null)
        {
            context.Request.RawTarget = HeadRepair.EncodeTarget(context.Request.RawTarget);
        }

        IHttpResponseFeature response = context.Response;
        using RequestDeadlines? deadlines = RequestDeadlines.Start(context, Options.Timeouts, _time);
        context.Audited = Audit is null ? null : BeginAudit(Audit, context);
        bool mustAbort = false;
        try
        {
            await HandleAsync(context).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (IsAborted(context) || deadlines is { HasExpired: true })
        {
            // The client has disconnected, a deadline has passed or the agent is stopping, so no response is sent.
            mustAbort = true;
        }
        catch (ConnectionResetException)
        {
            // The client has disconnected in the middle of its body. Kestrel may not have marked the request as aborted yet.
            mustAbort = true;
        }
        catch (ReaderStalledException ended) when (ended.GaveWay)
        {
            // The owner of the memory pressure logs one line for all that it ends together.
            mustAbort = true;
        }
        catch (ReaderStalledException)
        {
            LogStalled(SafePath(context), context.ClientAddress);
            mustAbort = true;
        }
        catch (RpcException broken) when (response.HasStarted)
        {
            LogBrokenOff(SafePath(context), broken.Status.Detail);
            mustAbort = true;
        }
        catch (Exception failure)
        {
            // The top-level handler: an unexpected exception fails this request, not the agent.
            LogFailed(context.Request.Method, SafePath(context), failure);
            if (!response.HasStarted)
            {
                // The text of an I/O error, such as a full disk, helps the caller. Other texts might quote data.
                string reason = failure is IOException or UnauthorizedAccessException
                    ? failure.Message
                    : "internal error: " + failure.GetType().Name;
                using ApiResponse apiResponse = ApiResponse.Text(500, reason);
                await _responses.WriteAsync(context, apiResponse, Options, wrapped: true).ConfigureAwait(false);
            }
            else
            {
                mustAbort = true;
            }
        }
        finally
        {
            if (context.Audited is { } audited)
            {
                HttpAudit.Complete(audited, response, mustAbort);
            }
        }

        if (mustAbort)
        {
            context.Lifetime.Abort();
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_kestrel is not null)
        {
            // Cancel blocking queries, which would delay the shutdown for minutes.
            await _stopping.CancelAsync().ConfigureAwait(false);
            await _kestrel.StopWithinAsync(TimeSpan.FromSeconds(1)).ConfigureAwait(false);
            _kestrel.Dispose();
        }

        _stopping.Dispose();
    }

    /// <summary>
    /// Handles one request. The order is Consul's: path, blocked endpoints, method, networks that may write, and then the handler.
    /// </summary>
    /// <remarks>
    /// The frames that every waiting request has are pooled. Those of plain tasks are all resumed by one interface call in the runtime,
    /// which in native code remembers only the first 64 types that it sees, and looks up each further one at every call.
    /// </remarks>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask HandleAsync(HttpExchange context)
    {
        HttpApiOptions options = Options;
        IHttpRequestFeature request = context.Request;
        using var memory = new RequestMemory(_budget);
        if (await AdmitHeadAsync(context, memory).ConfigureAwait(false) is { } unadmitted)
        {
            using ApiResponse noMemory = unadmitted.ToResponse();
            Refusals?.CountUnrouted(unadmitted);
            await _responses.WriteAsync(context, noMemory, options, wrapped: true).ConfigureAwait(false);
            return;
        }

        (string rawPath, string rawQuery) = SplitTarget(request.RawTarget);
        if (RefuseUnsupported(request, rawPath) is { } refusal)
        {
            await _responses.WriteAsync(context, refusal, options, wrapped: false).ConfigureAwait(false);
            return;
        }

        bool wantsExactPath = ExactPaths.TakeFlag(request.Method, rawPath, ref rawQuery);
        string? path = ExactPaths.Decode(rawPath, wantsExactPath);
        if (path is null)
        {
            // Go's server treats this as a malformed request line, and closes the connection.
            using ApiResponse unread = ApiResponse.Text(400, "400 Bad Request").WithHeader("Connection", "close");
            await _responses.WriteAsync(context, unread, options, wrapped: false).ConfigureAwait(false);
            return;
        }

        // Clients of Consul do not know the flag, so the ID of one of the agent's own services or checks needs none.
        ApiRoute? route = _router.Find(path, out string argument);
        bool isExact = argument.Length > 0 && (wantsExactPath || route?.HasName?.Invoke(argument) == true);
        if (!isExact && !options.AllowUnprintable && GoPath.HasUnprintable(path))
        {
            await _responses.WriteAsync(context, ApiResponse.EmptyWithStatus(400), options, wrapped: false).ConfigureAwait(false);
            return;
        }

        string clean = isExact ? path : GoPath.Clean(path);
        if (_router.IsFolder(clean))
        {
            clean += "/";
        }

        if (!ReferenceEquals(clean, path))
        {
            await RedirectAsync(context, GoPath.Encode(clean) + (rawQuery.Length > 0 ? "?" + rawQuery : string.Empty), options).ConfigureAwait(false);
            return;
        }

        if (route is null)
        {
            using ApiResponse? page = options.Page is null
                ? null
                : await options.Page.AnswerAsync(path, rawPath, request, CancellationToken.None).ConfigureAwait(false);
            using ApiResponse other = page ?? (path == "/" ? ApiResponse.Text(200, options.RootText) : ApiResponse.EmptyWithStatus(404));
            await _responses.WriteAsync(context, other, options, wrapped: page is not null).ConfigureAwait(false);
            return;
        }

        long started = _time.GetTimestamp();
        using Activity? span = Spans.Http(route.Find(request.Method)?.Method ?? "HTTP", route.Path, request.Headers.TraceParent);
        using ApiResponse apiResponse = await DispatchAsync(context, request, route, path, argument, rawQuery, memory, options)
            .ConfigureAwait(false);
        Refusals?.Count(route, apiResponse);
        Callers?.Count(request.Method, route.Path, argument, rawQuery, context.ClientAddress, apiResponse);
        int status = await _responses.WriteAsync(context, apiResponse, options, wrapped: true).ConfigureAwait(false);
        span?.SetTag("http.response.status_code", status);
        _metrics.Served(route, request.Method, started, status);
        if (_logger.IsEnabled(LogLevel.Debug))
        {
            string url = LoggedUrl.Of(path, rawQuery);
            string from = context.ClientAddress;
            string latency = GoDuration.Format(_time.GetElapsedTime(started));
            LogFinished(request.Method, url, from, latency);
        }
    }

    /// <summary>Admits the URL and the headers, before anything is parsed or copied.</summary>
    /// <returns>Null if they are admitted.</returns>
    private ValueTask<ApiRefusedException?> AdmitHeadAsync(HttpExchange context, RequestMemory memory)
    {
        long bytes = RequestReader.HeadBytes(context.Request);
        if (bytes > HeadMemory.FreeBytes)
        {
            return AdmitLongHeadAsync(context, memory, bytes);
        }

        context.Http1Heads?.EndHead(context.Request, isFromProxy: false);
        memory.AdmitHead(bytes);
        return ValueTask.FromResult<ApiRefusedException?>(null);
    }

    private async ValueTask<ApiRefusedException?> AdmitLongHeadAsync(HttpExchange context, RequestMemory memory, long bytes)
    {
        ArrivingHeads? http1 = context.Http1Heads;
        bool isFromProxy = await IsWatchOfProxyAsync(context.Request).ConfigureAwait(false);
        http1?.EndHead(context.Request, isFromProxy);
        if (isFromProxy)
        {
            memory.SwitchTo(_budget.ProxyWatches);
        }

        if (bytes > (isFromProxy ? KeptProxyHeadBytesMax : HeadMemory.LargeBytes) && http1 is not null)
        {
            // An idle connection would keep the strings of its last head, because Kestrel reuses them.
            context.Response.Headers.Connection = "close";
        }

        try
        {
            // The wait is short, so it need not end when the caller disconnects.
            await memory.AdmitHeadAsync(bytes, CancellationToken.None).ConfigureAwait(false);
            return null;
        }
        catch (ApiRefusedException refused)
        {
            return refused;
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<ApiResponse> DispatchAsync(
        HttpExchange context,
        IHttpRequestFeature request,
        ApiRoute route,
        string path,
        string argument,
        string rawQuery,
        RequestMemory memory,
        HttpApiOptions options)
    {
        if (RefuseIfBlocked(path, options) is { } blocked)
        {
            return blocked;
        }

        if (string.Equals(request.Method, "OPTIONS", StringComparison.Ordinal))
        {
            bool isPretty = options.AlwaysPretty || ApiQuery.Parse(rawQuery)?.Has("pretty") == true;
            return (route.HandlerChecksMethod ? ApiResponse.Bytes(200, ApiResponse.JsonType, isPretty ? "{}\n"u8 : "{}"u8) : ApiResponse.Empty()).WithHeader("Allow", route.Allow);
        }

        if (route.Find(request.Method) is not { } operation)
        {
            return ApiResponse.Text(405, $"method {request.Method} not allowed").WithHeader("Allow", route.AllowOnWrongMethod);
        }

        if (!IsWriteAllowed(context, request.Method, options))
        {
            return ApiResponse.Text(403, "Access is restricted");
        }

        if (ApiQuery.Parse(rawQuery) is not { } query)
        {
            return ApiResponse.EmptyWithStatus(500);
        }

        if (route.DisabledReason?.Invoke() is { } disabled)
        {
            return ApiResponse.Text(401, disabled);
        }

        query = DiscoveryAge.Apply(query, path, options.DiscoveryMaxStale);
        if (NamespaceRule.Refuse(path, query, request.Headers) is { } refused)
        {
            return ApiResponse.Text(400, refused);
        }

        if (operation.ValidateArgument?.Invoke(argument) is { } invalid)
        {
            return ApiResponse.Text(400, invalid);
        }

        CancellationToken aborted = context.Lifetime.RequestAborted;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(aborted, _stopping.Token);
        long? announcedBytes = request.Headers.ContentLength;
        using RequestBody? body = !route.StreamsBody && context.HasBody ? new RequestBody(_budget, path, announcedBytes ?? 0) : null;
        bool isBodyRead = false;
        try
        {
            if (body is not null)
            {
                PipeReader input = context.RequestBody.Reader;
                isBodyRead = await body.TryReadAsync(input, route.BodyBytesMax, stop.Token).ConfigureAwait(false);
                if (!isBodyRead)
                {
                    return route.RefuseBody(announcedBytes).WithHeader("Connection", "close");
                }
            }

            string presentedToken = RequestReader.Token(query, request, fallback: string.Empty);
            AuditEntry? audited = context.Audited;
            var apiRequest = new ApiRequest
            {
                Method = request.Method,
                Path = path,
                Argument = argument,
                Query = query,
                Body = body?.Memory ?? ReadOnlyMemory<byte>.Empty,
                BodyStream = route.StreamsBody ? request.Body : null,
                Token = presentedToken.Length > 0 ? presentedToken : options.DefaultToken,
                AcceptsStream = true,
                Pretty = options.AlwaysPretty || query.Has("pretty"),
                Source = _source() with
                {
                    ClientAddress = context.ClientAddress,
                    TranslatesAddresses = options.TranslatesAddresses,
                    UserAgent = AuditJson.Bounded(request.Headers.UserAgent.ToString()),
                },
                Headers = RequestReader.Headers(request, path, query),
                IsAudited = audited is not null,
                Memory = memory,
            };
            audited?.Targets = RequestTargets.Of(apiRequest);
            if (NamespaceRule.RefuseWrite(apiRequest, route, operation, request.Headers) is { } otherTenant)
            {
                return ApiResponse.Text(400, otherTenant);
            }

            if (AdmitIfBlocking(apiRequest, memory, body) is { } noMemory)
            {
                return noMemory;
            }

            if (IsFromProxy(path, rawQuery))
            {
                ClaimAllowance(context, apiRequest.Token);
            }

            ApiResponse response;
            using MemoryHold? hold = memory.IsBlocking ? memory.HoldBlocking(apiRequest, stop) : null;
            try
            {
                response = hold is null || await memory.MayBeginAsync(hold).ConfigureAwait(false)
                    ? await InvokeAsync(route, operation, apiRequest, stop.Token).ConfigureAwait(false)
                    : MemoryHold.Refusal().ToResponse();
            }
            catch (OperationCanceledException) when (hold is { HasGivenWay: true })
            {
                response = MemoryHold.Refusal().ToResponse();
            }

            audited?.NoteResponse(response);
            if (route.AddedInRelease is { } release && response is { Status: 404, Body.IsEmpty: true })
            {
                response.Dispose();
                return ApiResponse.Text(404, $"The server that got this request lacks the endpoint. Upgrade it to {release} or later");
            }

            // With this header, anyone could spell out hidden names by trying prefixes. It is removed here, so that caches, views and
            // older servers are covered too.
            bool hasNoToken = presentedToken is "" or TokenRecord.AnonymousSecret;
            return hasNoToken ? response.WithoutHeader(ApiResponse.FilteredByAclsHeader) : response;
        }
        catch (Microsoft.AspNetCore.Http.BadHttpRequestException) when (!isBodyRead)
        {
            return route.BodyUnreadable("invalid byte in chunk length").WithHeader("Connection", "close");
        }
        catch (IOException failure) when (!isBodyRead && failure.InnerException is OverflowException)
        {
            // This is how Kestrel reports that the length of a chunk overflows.
            return route.BodyUnreadable("http chunk length too large").WithHeader("Connection", "close");
        }
        catch (IOException failure) when (body is not null && !isBodyRead)
        {
            // For a reset HTTP/2 stream, Kestrel throws the same type as a handler does for a full disk.
            throw new ConnectionResetException(failure.Message, failure);
        }
        catch (ApiRefusedException unadmitted) when (!isBodyRead)
        {
            // Kestrel discards the rest of the body, and keeps the connection. A sender that stalls would not deliver that rest.
            ApiResponse refusal = unadmitted.ToResponse();
            return unadmitted.Status == StatusCodes.Status408RequestTimeout ? refusal.WithHeader("Connection", "close") : refusal;
        }
    }

    private static ApiResponse? RefuseIfBlocked(string path, HttpApiOptions options)
    {
        foreach (string blocked in options.BlockEndpoints)
        {
            if (path.StartsWith(blocked, StringComparison.Ordinal) || KvPaths.AsKeyPath(path).StartsWith(blocked, StringComparison.Ordinal))
            {
                return ApiResponse.Text(403, "Endpoint is blocked by agent configuration");
            }
        }

        return null;
    }

    /// <summary>Serves a read that is a part of another request, under the rules that would apply if its caller sent it.</summary>
    internal async ValueTask<ApiResponse> ReadOnBehalfAsync(
        ApiRequest caller, string path, ApiQuery query, CancellationToken cancellationToken)
    {
        ApiRoute route = _router.Find(path, out string argument) ?? throw new ArgumentException("there is no such route", nameof(path));
        if (RefuseIfBlocked(path, Options) is { } blocked)
        {
            return blocked;
        }

        var request = new ApiRequest
        {
            Method = "GET",
            Path = path,
            Argument = argument,
            Query = query,
            Token = caller.Token,
            Source = caller.Source,
            IsAudited = caller.IsAudited,
            AcceptsStream = true,
        };
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _stopping.Token);
        ApiResponse response = await InvokeAsync(route, route.Find(request.Method)!, request, stop.Token).ConfigureAwait(false);
        bool hasNoToken = caller.Token is "" or TokenRecord.AnonymousSecret || caller.Token == Options.DefaultToken;
        return hasNoToken ? response.WithoutHeader(ApiResponse.FilteredByAclsHeader) : response;
    }

    /// <returns>The refusal, or null if the request may go on.</returns>
    private static ApiResponse? AdmitIfBlocking(ApiRequest request, RequestMemory memory, RequestBody? body)
    {
        try
        {
            if (memory.AdmitIfBlocking(request))
            {
                body?.ReleaseLease();
            }

            return null;
        }
        catch (ApiRefusedException refused)
        {
            return refused.ToResponse();
        }
    }

    /// <summary>Handles the requests that Go's server responds to before any handler runs, but that Kestrel passes on to us.</summary>
    private static ApiResponse? RefuseUnsupported(IHttpRequestFeature request, string rawPath)
    {
        if (rawPath == "*")
        {
            return ApiResponse.Empty();
        }

        if (request.Headers.TransferEncoding is { Count: > 0 } encoding && !string.Equals(encoding.ToString(), "chunked", StringComparison.OrdinalIgnoreCase))
        {
            return ApiResponse.Bytes(501, "text/plain; charset=utf-8", "Unsupported transfer encoding"u8.ToArray()).WithHeader("Connection", "close");
        }

        return request.Headers.Expect is { Count: > 0 } expect && !string.Equals(expect.ToString(), "100-continue", StringComparison.OrdinalIgnoreCase)
            ? ApiResponse.EmptyWithStatus(417).WithHeader("Connection", "close")
            : null;
    }

    private ValueTask<ApiResponse> InvokeAsync(
        ApiRoute route, ApiOperation operation, ApiRequest apiRequest, CancellationToken cancellationToken) =>
        operation.Scope == ApiScope.Agent
            ? InvokeLocalAsync(route, operation, apiRequest, cancellationToken)
            : _cluster.InvokeAsync(apiRequest, cancellationToken);

    private async ValueTask<ApiResponse> InvokeLocalAsync(
        ApiRoute route, ApiOperation operation, ApiRequest apiRequest, CancellationToken cancellationToken)
    {
        try
        {
            return await _authorizers.RunAsync(route, operation, apiRequest, cancellationToken).ConfigureAwait(false);
        }
        catch (ApiRefusedException refused)
        {
            return refused.ToResponse();
        }
    }

    private async ValueTask RedirectAsync(HttpExchange context, string location, HttpApiOptions options)
    {
        string method = context.Request.Method;
        using ApiResponse apiResponse = method is "GET" or "HEAD"
            ? ApiResponse.Bytes(301, "text/html; charset=utf-8", Encoding.UTF8.GetBytes($"<a href=\"{System.Net.WebUtility.HtmlEncode(location)}\">Moved Permanently</a>.\n\n"))
            : ApiResponse.EmptyWithStatus(301);
        apiResponse.WithHeader("Location", location);
        await _responses.WriteAsync(context, apiResponse, options, wrapped: false).ConfigureAwait(false);
    }

    private AuditEntry? BeginAudit(AuditLog log, HttpExchange context) =>
        HttpAudit.Begin(log, context, SplitTarget(context.Request.RawTarget), Options.DefaultToken);

    private static (string Path, string Query) SplitTarget(string target)
    {
        int question = target.IndexOf('?', StringComparison.Ordinal);
        string path = question < 0 ? target : target[..question];
        if (!path.StartsWith('/') && Uri.TryCreate(target, UriKind.Absolute, out Uri? absolute))
        {
            path = absolute.AbsolutePath;
        }

        return (path, question < 0 ? string.Empty : target[(question + 1)..]);
    }

    /// <summary>The watches and polls for which a proxy of any release keeps a connection open.</summary>
    private static bool IsFromProxy(string path, string rawQuery) =>
        path.StartsWith("/v1/agent/connect/", StringComparison.Ordinal)
        || (path.StartsWith("/v1/query/", StringComparison.Ordinal) && rawQuery.Contains("connect=true", StringComparison.Ordinal));

    /// <summary>The request does not wait for this, because an open route needs no server to look up its token.</summary>
    private void ClaimAllowance(HttpExchange context, string token) =>
        _ = ConnectionAllowance.ClaimAsync(context.Features, async () => await HasProxyRightsAsync(token).ConfigureAwait(false));

    /// <summary>Decides before the URL is parsed, so a token in the query is not seen. Proxies send theirs in a header.</summary>
    private async ValueTask<bool> IsWatchOfProxyAsync(IHttpRequestFeature request) =>
        request.RawTarget.StartsWith("/v1/agent/connect/proxy-", StringComparison.Ordinal)
        && await HasProxyRightsAsync(RequestReader.Token(ApiQuery.Of([]), request, Options.DefaultToken)).ConfigureAwait(false) == true;

    /// <returns>Null if the token cannot be looked up.</returns>
    private async Task<bool?> HasProxyRightsAsync(string token)
    {
        // If the lookup fails, a request that needs the token reports that.
        Task<Authorizer?> lookup = _authorizers.ResolveAsync(token, CancellationToken.None).AsTask();
        await ((Task)lookup).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!lookup.IsCompletedSuccessfully)
        {
            return null;
        }

        return await lookup.ConfigureAwait(false) is { } found && ProxyRights.AreGrantedBy(found);
    }

    private static bool IsWriteAllowed(HttpExchange context, string method, HttpApiOptions options)
    {
        if (options.AllowWriteFrom.Count == 0 || method is "GET" or "HEAD" or "OPTIONS")
        {
            return true;
        }

        return context.Client is { } client && options.AllowWriteFrom.Any(network => network.Contains(client.Address));
    }

    private bool IsAborted(HttpExchange context) =>
        _stopping.IsCancellationRequested || context.Lifetime.RequestAborted.IsCancellationRequested;

    /// <summary>The path for the log. It omits the query, which may contain a token.</summary>
    private static string SafePath(HttpExchange context) => LoggedUrl.Of(context.Request.Path, "");

    [LoggerMessage(LogEvents.HttpRequestFailed, LogLevel.Error, "Request error: method={Method} url={Path}")]
    private partial void LogFailed(string method, string path, Exception error);

    [LoggerMessage(2005, LogLevel.Warning, "A server has not completed a forwarded response: url={Path} error={Error}")]
    private partial void LogBrokenOff(string path, string error);

    [LoggerMessage(2002, LogLevel.Debug, "Request finished: method={Method} url={Url} from={From} latency={Latency}")]
    private partial void LogFinished(string method, string url, string from, string latency);

    [LoggerMessage(2003, LogLevel.Warning, "Ended a response whose reader has stalled: url={Path} from={From}")]
    private partial void LogStalled(string path, string from);

    [LoggerMessage(2004, LogLevel.Debug, "Cannot limit the unsent data of connections: error={Error}")]
    private partial void LogUnboundedSockets(string error);
}
