using System.Net;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Context;
using K8sConsul.Proxy.Http;
using K8sConsul.Proxy.Http2;
using K8sConsul.Proxy.Jwt;
using K8sConsul.Proxy.Messages;
using K8sConsul.Proxy.Telemetry;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Serving;

/// <summary>One request of a caller, from its head to the end of its response. An <see cref="Attempt"/> forwards it once.</summary>
/// <remarks>
/// One loop at a time works on it, and waits only for <see cref="Signal"/>. Other threads may call <see cref="Interrupt"/>.
/// It releases the headers of both messages at its end, so whatever outlasts it needs a <see cref="MessageHead.Copy"/>.
/// </remarks>
internal sealed partial class Exchange(Connection connection, HttpStream caller, MessageHead request, Signal signal, ProxyRuntime runtime)
    : IDisposable
{
    /// <summary>
    /// How long a request may make no progress after a half-close that could not be passed on. Its caller is probably gone.
    /// </summary>
    public static readonly TimeSpan HalfCloseGrace = TimeSpan.FromSeconds(5);

    private readonly long _started = runtime.Time.GetTimestamp();
    private Alarm? _alarm;
    private RequestTimeouts _timeouts;
    private long _progressAt;
    private TimeSpan? _deadline;
    private long? _attemptedAt;

    /// <summary>Null while the timeout for the response headers does not run.</summary>
    private long? _headAwaitedAt;
    private long? _halfClosedAt;
    private volatile LocalReply? _interruption;
    private JwtVerifiers? _verifiers;
    private string[] _identityHeaders = [];
    private Http2Error _resetCode = Http2Error.InternalError;

    public Connection Connection => connection;

    /// <summary>The connection's peer, unless a trusted proxy has named another. Null if it is unknown.</summary>
    public IPEndPoint? Client { get; set; } = connection.Remote;

    /// <inheritdoc cref="Client"/>
    public IPAddress? ClientAddress => Client?.Address;

    /// <summary>What a trusted proxy has said of the client's scheme; null if none has.</summary>
    public bool? IsForwardedHttps { get; set; }

    public HttpStream Caller => caller;

    public MessageHead Request => request;

    public RequestView View => new(request);

    public ReplayableBody Body { get; } = new(caller);

    /// <summary>Is woken by both streams and by the timeouts.</summary>
    public Signal Signal => signal;

    public Alarm Alarm => _alarm ??= runtime.Alarms.Rent(signal);

    public TimeProvider Time => runtime.Time;

    public TimeSpan? IdleTimeout => _timeouts.Idle;

    public HeaderChanges[] ResponseHeaders { get; set; } = [];

    /// <summary>They apply last, and also to the proxy's own responses, so that a script can read why its request failed.</summary>
    public CorsHeaders? Cors { get; set; }

    /// <summary>The <c>Set-Cookie</c> lines of the services that have admitted the request. Its response gets them.</summary>
    public HeaderList? Cookies { get; set; }

    /// <summary>The proxy has derived it from a client's request. It has no line of its own in the access log.</summary>
    public bool IsCopy => caller is CopyStream;

    /// <summary>Null for a client's request.</summary>
    public DryRun? DryRun { get; init; }

    /// <summary>Null unless a load balancer has chosen the callee of the current attempt.</summary>
    public IAttemptOwner? Owner { get; private set; }

    /// <summary>The time since <see cref="StartAttempt"/>.</summary>
    public TimeSpan AttemptAge => runtime.Time.GetElapsedTime(_attemptedAt!.Value);

    /// <summary>Null unless the request has passed <see cref="JwtStep"/>.</summary>
    public VerifiedTokens? Tokens { get; set; }

    /// <summary>The final head that went to the caller; null until then.</summary>
    public MessageHead? Response { get; private set; }

    public bool HasResponseEnded { get; private set; }

    /// <summary>Whether the current attempt has told its callee of the caller's half-close.</summary>
    public bool HasPassedHalfClose { get; set; }

    /// <summary>How often the request was sent again to a peer that had refused it unseen.</summary>
    public int Repeats { get; set; }

    /// <summary>Whether trailers with an underscore in their name are dropped. It is too late to refuse the request for them.</summary>
    public bool DropsUnderscores { get; private set; }

    /// <summary>Whether the request has passed <see cref="Normalize"/>.</summary>
    public bool IsNormalized { get; private set; }

    /// <summary>
    /// Whether <see cref="Interrupt"/> was called. A loop asks between reading a part of a message and forwarding it, so that nothing
    /// passes that has arrived after that call.
    /// </summary>
    public bool IsInterrupted => _interruption is not null;

    private TimeSpan Age => runtime.Time.GetElapsedTime(_started);

    /// <inheritdoc cref="RequestRules.Normalize"/>
    public LocalReply? Normalize(RequestNormalization? options)
    {
        DropsUnderscores = options?.HeadersWithUnderscoresAction is "DROP_HEADER" or "REJECT_REQUEST";
        LocalReply? refusal = RequestRules.Normalize(request, options);
        IsNormalized = refusal is null;
        return refusal;
    }

    /// <summary>Changes the headers of the request, or of a copy of it.</summary>
    public void ModifyRequest(MessageHead head, HeaderChanges[] all)
    {
        foreach (HeaderChanges changes in all)
        {
            changes.Apply(head.Headers, changes.UsesVariables ? Describe(response: null, Age) : null, isRequest: true);
        }
    }

    /// <summary>Another exchange for the same client. It may outlast this one and their connection.</summary>
    /// <param name="head">A copy of the normalized request.</param>
    public Exchange Copy(MessageHead head, CopyStream stream) => new(connection, stream, head, new Signal(), runtime)
    {
        Client = Client,
        IsForwardedHttps = IsForwardedHttps,
        DropsUnderscores = DropsUnderscores,
        IsNormalized = true,
        _verifiers = _verifiers,
        _identityHeaders = _identityHeaders,
    };

    /// <summary>Removes the providers' payload headers from the request, and later from its trailers.</summary>
    public void DropPayloadHeaders(JwtVerifiers verifiers)
    {
        _verifiers = verifiers;
        verifiers.DropPayloadHeaders(request.Headers);
    }

    /// <summary>Removes headers that only an authorization service may set from the request, and later from its trailers.</summary>
    public void DropIdentityHeaders(string[] names)
    {
        _identityHeaders = [.. _identityHeaders, .. names];
        Array.ForEach(names, request.Headers.RemoveAllSpellings);
    }

    /// <summary>Some servers merge a request's trailers into its headers, so what only a proxy may set is dropped here too.</summary>
    public void SanitizeTrailers(HeaderList trailers)
    {
        RequestRules.SanitizeHeaders(trailers, DropsUnderscores ? "DROP_HEADER" : null);
        TrustedForwarding.DropFromTrailers(trailers);
        _verifiers?.DropPayloadHeaders(trailers);
        Array.ForEach(_identityHeaders, trailers.RemoveAllSpellings);
    }

    /// <summary>The total timeout covers all attempts.</summary>
    public void StartTimeouts(RequestTimeouts timeouts)
    {
        _timeouts = timeouts;
        _progressAt = _started;
    }

    /// <summary>Gives up the call when its client's <c>grpc-timeout</c> expires, unless the total timeout passes first.</summary>
    public void StartDeadline() =>
        _deadline = GrpcFields.TimeoutOf(request) is { } limit && (_timeouts.Total is null || limit < _timeouts.Total) ? limit : null;

    public void StopTotalTimeout() => _timeouts = _timeouts with { Total = null, Attempt = null };

    public void StartAttempt(IAttemptOwner owner)
    {
        Owner = owner;
        _attemptedAt = runtime.Time.GetTimestamp();
        _headAwaitedAt = _attemptedAt;
    }

    /// <summary>The time that a caller takes to send its body does not count against the callee's response headers.</summary>
    public void NoteUpload(bool waitsForCaller, bool hasMoved)
    {
        if (waitsForCaller)
        {
            _headAwaitedAt = null;
        }
        else if (_timeouts.ResponseHeader is not null && (hasMoved || _headAwaitedAt is null))
        {
            _headAwaitedAt = runtime.Time.GetTimestamp();
            signal.Wake();
        }
    }

    public void StopResponseHeaderTimeout() => _headAwaitedAt = null;

    public void EndAttempt()
    {
        _attemptedAt = null;
        _headAwaitedAt = null;
    }

    public void NoteProgress()
    {
        if (_timeouts.Idle is not null || _halfClosedAt is not null)
        {
            _progressAt = runtime.Time.GetTimestamp();
        }
    }

    /// <summary>Ends the exchange from outside.</summary>
    public void Interrupt(LocalReply reason)
    {
        _interruption = reason;
        signal.Wake();
    }

    /// <summary>Why the exchange must end now; null if it goes on. Every loop asks this before it waits.</summary>
    public LocalReply? Interruption()
    {
        if (caller.IsSendClosed || (caller.IsHalfClosed && !HasPassedHalfClose && IsHalfCloseGraceOver()))
        {
            return LocalReply.CallerGone;
        }

        if (_deadline is { } deadline && Alarm.HasPassed(_started, deadline))
        {
            return LocalReply.DeadlineExpired;
        }

        if (_timeouts.Total is { } total && Alarm.HasPassed(_started, total))
        {
            return LocalReply.Timeout.Because($"the request timeout of {total.TotalMilliseconds} ms has passed");
        }

        if (_timeouts.Attempt is { } limit && _attemptedAt is { } since && Alarm.HasPassed(since, limit))
        {
            return LocalReply.AttemptTimeout;
        }

        if (_timeouts.ResponseHeader is { } patience && _headAwaitedAt is { } awaited && Alarm.HasPassed(awaited, patience))
        {
            return LocalReply.ResponseHeaderTimeout;
        }

        if (_timeouts.Idle is { } idle && Alarm.HasPassed(_progressAt, idle))
        {
            return LocalReply.IdleTimeoutOf(idle);
        }

        return _interruption;
    }

    /// <summary>Waits for a place, a connection or a pause, and meanwhile watches the caller and the timeouts.</summary>
    /// <exception cref="InterruptedException">There was an <see cref="Interruption"/> first.</exception>
    public async Task<T> WaitAsync<T>(Func<CancellationToken, Task<T>> start)
    {
        using var cancellation = new CancellationTokenSource();
        LocalReply? interruption = Interruption();
        Task<T> task = interruption is null ? start(cancellation.Token) : throw new InterruptedException(interruption);
        if (!task.IsCompleted)
        {
            task.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(signal.Wake);
        }

        while (!task.IsCompleted && (interruption = Interruption()) is null)
        {
            await signal.WaitAsync();
        }

        try
        {
            if (interruption is not null)
            {
                await cancellation.CancelAsync();
            }

            return await task;
        }
        catch (OperationCanceledException) when (interruption is not null)
        {
            throw new InterruptedException(interruption);
        }
    }

    public void RespondInterim(MessageHead response)
    {
        HideProxyStatus(response.Headers);
        caller.SendHead(response);
    }

    /// <summary>Forwards the final head of the callee's response.</summary>
    public void Respond(MessageHead response)
    {
        ModifyResponse(response);
        HideProxyStatus(response.Headers);
        Body.StopKeeping();
        SendHead(response);
    }

    public void EndResponse(HeaderList? trailers)
    {
        GrpcStatus = GrpcFields.StatusOf(trailers) ?? GrpcStatus;
        HasResponseEnded = true;
        HideProxyStatus(trailers);
        caller.SendEnd(trailers);
        trailers?.Release();
    }

    /// <summary>Sends the proxy's own response, or breaks off the one that has begun.</summary>
    public async ValueTask ReplyAsync(LocalReply reply, HttpListenerHandler handler)
    {
        Metrics ??= handler.TrafficOf(connection);
        _reply = reply;
        _isAbandoned = Response is not null && reply.Status == LocalReply.CallerGone.Status;
        Report(reply);
        if (caller.IsSendClosed || HasResponseEnded)
        {
            return;
        }

        if (reply.ResetCode is { } code && caller is Http2Stream)
        {
            _resetCode = code;
        }
        else if (Response is null)
        {
            await SendAsync(reply, handler.ServesOutsiders);
        }
        else if (Response is { IsGrpc: true, ContentLength: null } && request.Version == MessageVersion.Http2)
        {
            // A reset would reach the application as CANCELLED or INTERNAL, which clients do not retry.
            var trailers = new HeaderList();
            reply.AddGrpcStatus(trailers);
            if (reply.Flag == ResponseFlag.StreamIdleTimeout && connection.Caller is { IsOwnProxy: true })
            {
                trailers.Add(LocalReply.ProxyStatusHeader, reply.ProxyStatus(Metrics));
            }

            EndResponse(trailers);
        }
        else if (reply.IsOwnDecision && connection.Caller is { IsOwnProxy: true })
        {
            // The calling proxy does not hold this code against the instance.
            _resetCode = Http2Error.Cancel;
        }
    }

    /// <summary>The last bytes are flushed only here, so whoever has the whole response also finds the request counted.</summary>
    public void Dispose()
    {
        try
        {
            Record();
        }
        finally
        {
            ReturnAlarm();
            Body.Release();
            request.Headers.Release();
            Response?.Headers.Release();
            caller.Close(_resetCode);
        }
    }

    private void ReturnAlarm()
    {
        if (_alarm is { } alarm)
        {
            _alarm = null;
            runtime.Alarms.Return(alarm);
        }
    }

    private void ModifyResponse(MessageHead response)
    {
        foreach (HeaderChanges changes in ResponseHeaders)
        {
            changes.Apply(response.Headers, changes.UsesVariables ? Describe(response, Age) : null);
        }
    }

    private void HideProxyStatus(HeaderList? fields)
    {
        if (connection.IsFromOutsider)
        {
            fields?.Remove(LocalReply.ProxyStatusHeader);
        }
    }

    private bool IsHalfCloseGraceOver()
    {
        _halfClosedAt ??= runtime.Time.GetTimestamp();
        return Alarm.HasPassed(Math.Max(_halfClosedAt.Value, _progressAt), HalfCloseGrace);
    }

    private void SendHead(MessageHead response)
    {
        Cors?.Apply(response.Headers);
        if (Cookies is { } cookies)
        {
            response.Headers.AddFrom(cookies);
        }

        Response = response;
        GrpcStatus = GrpcFields.StatusOf(response.Headers);
        HasResponseEnded = !response.HasBody;
        caller.SendHead(response);
    }
}

/// <summary>An exchange had to end while it waited for something else than its streams.</summary>
internal sealed class InterruptedException(LocalReply reply) : Exception(reply.Text)
{
    public LocalReply Reply => reply;
}
