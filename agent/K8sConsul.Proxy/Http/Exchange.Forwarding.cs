using System.Buffers;
using System.Net;
using System.Runtime.CompilerServices;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Transport;
using K8sConsul.Proxy.Upstreams;
using K8sConsul.Timing;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Yarp.ReverseProxy.Forwarder;

namespace K8sConsul.Proxy.Http;

/// <summary>How one attempt to forward a request ended.</summary>
internal enum Outcome
{
    /// <summary>The response has gone to the caller, at least in part.</summary>
    Responded,

    /// <summary>The retry policy rejected the response.</summary>
    Discarded,

    /// <summary>No application has received the request.</summary>
    Unprocessed,

    /// <summary>No response arrived, but the application may have received the request.</summary>
    Reset,
    TimedOut,
    CallerFailed,
}

internal sealed partial class Exchange
{
    /// <summary>Never resolved: each pool connects to its own peer, and the request keeps its <c>Host</c>.</summary>
    private const string Origin = "http://localhost";

    private const int SmallBodyBytesMax = 8 * 1024;

    private static readonly UriCreationOptions _verbatim = new() { DangerousDisablePathAndQueryCanonicalization = true };
    private static readonly ForwarderRequestConfig _http1 = new()
    {
        Version = HttpVersion.Version11,
        VersionPolicy = HttpVersionPolicy.RequestVersionExact,
        ActivityTimeout = Timeout.InfiniteTimeSpan,
        AllowResponseBuffering = true,
    };

    private static readonly ForwarderRequestConfig _http2 = _http1 with { Version = HttpVersion.Version20 };

    private Deadline? _deadline;
    private TimeSpan? _idleTimeout;
    private ReplayableBody? _body;
    private RetryPolicy? _retry;
    private Outcome _outcome;
    private EndPoint? _peer;
    private string? _failure;

    /// <summary>Of the last attempt; zero without a response from an application.</summary>
    public int UpstreamStatus { get; private set; }

    /// <summary>Why the token of <see cref="StartTimeouts"/> was cancelled.</summary>
    public LocalReply Cancellation => context.RequestAborted.IsCancellationRequested ? LocalReply.CallerGone : LocalReply.Timeout;

    /// <returns>Cancelled at the total timeout, which covers all attempts, and when the caller goes away.</returns>
    public CancellationToken StartTimeouts(RequestTimeouts timeouts)
    {
        _idleTimeout = timeouts.Idle;
        _deadline = timeouts.Total is { } total ? new Deadline(total, runtime.Time, context.RequestAborted) : null;
        return _deadline?.Token ?? context.RequestAborted;
    }

    public async ValueTask KeepBodyAsync(CancellationToken cancellationToken)
    {
        if (((IHttpRequestBodyDetectionFeature)context.Features).CanHaveBody)
        {
            _body = await ReplayableBody.InstallAsync(context.Request, cancellationToken);
        }
    }

    public bool TryRewind()
    {
        _body?.Rewind();
        return _body?.CanReplay != false;
    }

    /// <param name="retry">Null if the peer is the local application.</param>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<Outcome> SendAsync(ConnectionPool pool, EndPoint? peer, bool http2, RetryPolicy? retry)
    {
        (_peer, _retry, _outcome, _failure, UpstreamStatus) = (peer, retry, Outcome.Responded, null, 0);
        ForwarderRequestConfig config = http2 && !IsUpgrade ? _http2 : _http1;
        config = _idleTimeout is null ? config : config with { ActivityTimeout = _idleTimeout };
        ForwarderError error;
        try
        {
            error = await forwarder.SendAsync(context, Origin, pool.Acquire(), config, this, _deadline?.Token ?? CancellationToken.None);
        }
        finally
        {
            pool.Release();
        }

        if (context.Response.HasStarted || (error == ForwarderError.None && _outcome == Outcome.Responded))
        {
            return Outcome.Responded;
        }

        bool wasIdle = context.Response.StatusCode == StatusCodes.Status408RequestTimeout;
        context.Response.Clear();
        if (error != ForwarderError.None)
        {
            (Exception? ofBody, Exception? cause) = Causes(context.GetForwarderErrorFeature()?.Exception);
            if (cause is ConnectException { NeedsHttp1: true } && http2 && TryRewind())
            {
                return await SendAsync(pool, peer, http2: false, retry);
            }

            (_outcome, _failure, UpstreamStatus) = (Classify(error, wasIdle, ofBody, cause), cause?.Message, 0);
        }

        if (_outcome == Outcome.Unprocessed)
        {
            Metrics?.ConnectFailures.Inc();
        }

        return _outcome;
    }

    /// <summary>The reply after the last attempt; null if it needs none.</summary>
    public LocalReply? ReplyTo(Outcome outcome)
    {
        if (outcome is Outcome.Unprocessed or Outcome.Reset)
        {
            runtime.Logger.RequestFailed(_peer, _failure);
        }

        return outcome switch
        {
            Outcome.Responded => null,
            Outcome.Unprocessed => LocalReply.Unreachable,
            Outcome.TimedOut => LocalReply.Timeout,
            Outcome.CallerFailed => context.RequestAborted.IsCancellationRequested ? LocalReply.CallerGone : LocalReply.BadRequest,
            _ => LocalReply.Reset,
        };
    }

    public override async ValueTask TransformRequestAsync(
        HttpContext httpContext, HttpRequestMessage proxyRequest, string destinationPrefix, CancellationToken cancellationToken)
    {
        // YARP turns every upgrade request into a GET.
        if (proxyRequest.Method.Method != _method)
        {
            throw new InvalidOperationException($"{_method} cannot be forwarded as {proxyRequest.Method}");
        }

        await base.TransformRequestAsync(httpContext, proxyRequest, destinationPrefix, cancellationToken);
        proxyRequest.RequestUri = new Uri(Origin + _target, in _verbatim);
        PropagateTrace(proxyRequest);
    }

    public override async ValueTask<bool> TransformResponseAsync(
        HttpContext httpContext, HttpResponseMessage? proxyResponse, CancellationToken cancellationToken)
    {
        if (proxyResponse is null)
        {
            return false;
        }

        if (proxyResponse.Headers.Remove(LocalReply.UnprocessedHeader) && _retry is not null)
        {
            (_outcome, _failure) = (Outcome.Unprocessed, "the proxy cannot reach its application");
            return false;
        }

        UpstreamStatus = (int)proxyResponse.StatusCode;
        if (_retry is { Count: > 0 } && _body?.CanReplay != false && _retry.On(proxyResponse))
        {
            _outcome = Outcome.Discarded;
            return false;
        }

        await base.TransformResponseAsync(httpContext, proxyResponse, cancellationToken);
        HttpResponse response = httpContext.Response;
        Modify(response.Headers, ResponseHeaders);
        if (UpstreamStatus == StatusCodes.Status200OK && response.ContentLength is > 0 and < SmallBodyBytesMax
            && proxyResponse.RequestMessage is { Content: null } && HttpMethods.IsGet(_method) && _idleTimeout is null)
        {
            await CopySmallBodyAsync(proxyResponse, cancellationToken);
            return false;
        }

        if (UpstreamStatus == StatusCodes.Status101SwitchingProtocols)
        {
            _deadline?.StopTimer();
        }
        else if (UpstreamStatus == StatusCodes.Status200OK && response.ContentLength is null && response.Headers.GrpcStatus.Count == 0)
        {
            // YARP holds the headers back until the first byte of the body, but the client of a stream may wait for them.
            await response.Body.FlushAsync(cancellationToken);
        }

        return true;
    }

    /// <summary>Unlike YARP's copy this does not flush, so headers, body and the end of the stream leave in one write.</summary>
    private async ValueTask CopySmallBodyAsync(HttpResponseMessage source, CancellationToken cancellationToken)
    {
        byte[] buffer = ArrayPool<byte>.Shared.Rent(SmallBodyBytesMax);
        try
        {
            Stream body = await source.Content.ReadAsStreamAsync(cancellationToken);
            int count = await body.ReadAtLeastAsync(buffer, SmallBodyBytesMax, throwOnEndOfStream: false, cancellationToken);
            if (count != context.Response.ContentLength)
            {
                throw new IOException("the body differs from its Content-Length");
            }

            if (source.Version.Major == 2)
            {
                await TransformResponseTrailersAsync(context, source, cancellationToken);
            }

            await context.Response.StartAsync(CancellationToken.None);
            context.Response.BodyWriter.Write(buffer.AsSpan(0, count));
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>If the copy of the body has failed too, YARP reports both exceptions, that of the body first.</summary>
    private static (Exception? OfBody, Exception? OfRequest) Causes(Exception? reported) =>
        reported is AggregateException { InnerExceptions: [var ofBody, var ofRequest] }
            ? (ofBody, ofRequest.GetBaseException())
            : (null, reported?.GetBaseException());

    /// <param name="wasIdle">The caller's body has stalled. YARP tells that only by the status that it sets.</param>
    private Outcome Classify(ForwarderError error, bool wasIdle, Exception? ofBody, Exception? cause) => error switch
    {
        _ when context.RequestAborted.IsCancellationRequested => Outcome.CallerFailed,
        _ when _deadline?.Token.IsCancellationRequested == true => Outcome.TimedOut,
        ForwarderError.RequestCreation => Outcome.CallerFailed,

        // A peer that resets its stream cancels the read of the body, which is no fault of the caller.
        ForwarderError.RequestBodyClient when wasIdle || ofBody is not OperationCanceledException => Outcome.CallerFailed,
        ForwarderError.RequestTimedOut or ForwarderError.ResponseBodyCanceled => Outcome.TimedOut,

        // The client repeats a request that GOAWAY or REFUSED_STREAM has proved unprocessed, but YARP yields a body only once.
        _ when cause is ConnectException or InvalidOperationException { Message: "Stream was already consumed." } => Outcome.Unprocessed,
        _ => Outcome.Reset,
    };
}
