using K8sConsul.Acl;
using K8sConsul.Api.Memory;
using K8sConsul.Go;
using K8sConsul.State;
using K8sConsul.State.Watching;

namespace K8sConsul.Api;

/// <summary>The agent that first received a request. It supplies the default node, also for sorting by distance.</summary>
public sealed record ApiSource(string Node, string Datacenter, string ClientAddress)
{
    /// <summary>Whether responses from other datacenters should contain WAN addresses (<c>translate_wan_addrs</c>).</summary>
    public bool TranslatesAddresses { get; init; }

    /// <summary>The caller's <c>User-Agent</c>, for the audit log of a server. The agent has truncated it.</summary>
    public string UserAgent { get; init; } = string.Empty;
}

/// <summary>
/// An API request, independent of the transport. The HTTP server creates it, and agents forward it unchanged when another server must
/// handle it.
/// </summary>
public sealed class ApiRequest
{
    private Authorizer? _authorizer;
    private WaitDeadline? _deadline;
    private ApiQuery _query = ApiQuery.Empty;

    public required string Method { get; init; }

    /// <summary>The decoded path, e.g. <c>/v1/kv/a/b</c>.</summary>
    public required string Path { get; init; }

    public ApiQuery Query { get => _query; init => _query = value; }

    /// <summary>The whole body. It is valid only while the request is being handled; a handler that keeps it must copy it.</summary>
    public ReadOnlyMemory<byte> Body { get; init; }

    /// <summary>Whether the body is stored or passed on as it is. It is not decoded, even if it is JSON.</summary>
    public bool HasOpaqueBody =>
        Path.StartsWith("/v1/kv/", StringComparison.Ordinal)
        || Path.StartsWith("/v1/kv-ttl/", StringComparison.Ordinal)
        || Path.StartsWith("/v1/event/", StringComparison.Ordinal);

    /// <summary>The body of a request that is too large to hold in memory, such as a snapshot; null for all other requests.</summary>
    public Stream? BodyStream { get; init; }

    /// <summary>The secret of the caller's token; empty for the anonymous token. Never logged.</summary>
    public string Token { get; init; } = string.Empty;

    /// <summary>What <see cref="Token"/> grants. It is set when the agent resolves the token, before any handler runs.</summary>
    public Authorizer Authorizer
    {
        get
        {
            IsPermissionCheckDue = false;
            return _authorizer ?? throw new InvalidOperationException($"nobody has looked up the token of {Method} {Path}");
        }

        set => _authorizer = value;
    }

    /// <summary>
    /// Whose token this agent has resolved for the request; <see cref="TokenIdentity.None"/> before that. Reading it is no check of a
    /// permission.
    /// </summary>
    public TokenIdentity Identity => _authorizer?.Identity ?? TokenIdentity.None;

    /// <summary>True while a handler that must check the permission itself has not read <see cref="Authorizer"/> yet.</summary>
    public bool IsPermissionCheckDue { get; set; }

    /// <summary>
    /// For a request from a peered cluster, computes its authorizer from the state; null for all other requests. A peer may see only what
    /// is exported to it. The exports are part of the state, so the function also returns their index.
    /// </summary>
    public Func<StateSnapshot, WatchSet?, (ulong Index, Authorizer Authorizer)>? Grants { get; init; }

    /// <summary>
    /// Whether the caller passes the response on, and so takes a body that is still arriving from another agent. All other callers get a
    /// complete <see cref="ApiResponse.Body"/>.
    /// </summary>
    public bool AcceptsStream { get; init; }

    /// <summary>
    /// Whether the caller is a part of this agent, and takes an <see cref="ApiResponse.Result"/> in place of the body. This is not
    /// forwarded, so such a caller must be able to read the body too.
    /// </summary>
    public bool AcceptsResult { get; init; }

    /// <summary>Counts what the request holds. It is null for the requests that an agent makes for itself.</summary>
    public RequestMemory? Memory { get; set; }

    /// <summary>Whether to indent the JSON of the response.</summary>
    public bool Pretty { get; init; }

    public required ApiSource Source { get; init; }

    /// <summary>Whether another server forwarded the request here, to the presumed leader. It is not forwarded again.</summary>
    public bool Forwarded { get; init; }

    /// <summary>Whether this agent's audit log has the request. The leader does not log it again when a server forwards it.</summary>
    public bool IsAudited { get; set; }

    /// <summary>The values of the headers that some endpoints use, by lower-case name.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = NoHeaders;

    /// <summary>Whether the handler may wait for gossip before it writes. The duration then says nothing about the commit.</summary>
    public bool WaitsForGossip { get; set; }

    /// <summary>Whether the caller is in another datacenter.</summary>
    public bool IsFromRemoteDatacenter { get; set; }

    /// <summary>Whether the caller reaches nodes and services by their WAN addresses.</summary>
    public bool WantsWanAddresses => IsFromRemoteDatacenter && Source.TranslatesAddresses;

    /// <summary>The part of the path that follows the route's path, such as the key in <c>/v1/kv/a/b</c>.</summary>
    public string Argument { get; set; } = string.Empty;

    /// <summary>Cached by <see cref="ReadOptions.Parse"/>, because the dispatcher needs the options first, and the handler again.</summary>
    public ReadOptions? Options { get; set; }

    /// <summary>How many times the request has been forwarded from one datacenter to another.</summary>
    public int Hops { get; init; }

    public bool MayBlock => Query.Has("index") || Query.Has("hash") || WaitsAtCursor;

    /// <summary>The time since <see cref="BeginWait"/>; zero for a request without a deadline.</summary>
    public TimeSpan Waited => _deadline?.Elapsed ?? TimeSpan.Zero;

    /// <summary>A request for changes needs its cursor also when it does not wait, so only <c>wait</c> makes it block.</summary>
    private bool WaitsAtCursor => Query.Has("wait") && Path.StartsWith(KvPaths.Changes, StringComparison.Ordinal);

    /// <summary>
    /// Whether a late response is no sign of a fault. Besides blocking queries, those are operations on the keyring, which wait for every
    /// member, and the POST requests, most of which call an identity provider or a peer.
    /// </summary>
    public bool MayTakeLong => MayBlock || Method == "POST" || Path == "/v1/operator/keyring";

    /// <exception cref="ApiRefusedException">400 with the text <paramref name="missing"/>: nothing follows the route's path.</exception>
    public string RequireArgument(string missing) => Argument.Length > 0 ? Argument : throw ApiRefusedException.BadRequest(missing);

    /// <summary>
    /// Fixes the deadline of a blocking query, unless it has one. Call it where a request arrives, before anything can delay it. Other
    /// requests are left alone, and so is an invalid <c>wait</c>, which the handler refuses.
    /// </summary>
    public void BeginWait(TimeProvider time)
    {
        if (_deadline is not null || Method is not ("GET" or "HEAD") || !MayBlock)
        {
            return;
        }

        TimeSpan wait = TimeSpan.Zero;
        if (Query["wait"] is { Length: > 0 } text && !GoDuration.TryParse(text, out wait, out _))
        {
            return;
        }

        // At a cursor, a wait of zero does not mean the default.
        if (wait > TimeSpan.Zero || !WaitsAtCursor)
        {
            _deadline = new WaitDeadline(wait, time);
        }
    }

    /// <summary>The parameters for another agent, with a shorter <c>wait</c> if the query has already waited.</summary>
    public ApiQuery QueryToForward()
    {
        if (_deadline?.WaitToForward() is not { } wait)
        {
            return Query;
        }

        return ApiQuery.Of(
            [.. Query.Parameters.Where(static parameter => parameter.Key != "wait"), new("wait", GoDuration.Format(wait))]);
    }

    /// <summary>A copy of this read that does not block.</summary>
    public ApiRequest WithoutBlocking()
    {
        var copy = (ApiRequest)MemberwiseClone();
        string[] blocking = WaitsAtCursor ? ["wait"] : ["index", "hash"];
        copy._query = ApiQuery.Of(Query.Parameters.Where(parameter => Array.IndexOf(blocking, parameter.Key) < 0));
        copy._deadline = null;
        copy.Options = Options is { } options ? options with { MinIndex = 0 } : null;
        return copy;
    }

    /// <summary>A copy with one parameter set, which must not be one of the <see cref="Options"/>.</summary>
    internal ApiRequest WithParameter(string name, string value)
    {
        var copy = (ApiRequest)MemberwiseClone();
        copy._query = ApiQuery.Of([.. Query.Parameters.Where(parameter => parameter.Key != name), new(name, value)]);
        return copy;
    }

    /// <summary>A copy of this request to forward to another datacenter.</summary>
    /// <param name="keepsToken">False for a local token, which only this datacenter knows.</param>
    public ApiRequest ForRemoteDatacenter(bool keepsToken) => new()
    {
        Method = Method,
        Path = Path,
        Query = Query,
        Body = Body,
        BodyStream = BodyStream,
        Token = keepsToken ? Token : string.Empty,
        AcceptsStream = AcceptsStream,
        Pretty = Pretty,
        Source = Source,
        Headers = Headers,
        Hops = Hops + 1,
        _deadline = _deadline,
    };

    private static readonly IReadOnlyDictionary<string, string> NoHeaders = new Dictionary<string, string>(StringComparer.Ordinal);
}
