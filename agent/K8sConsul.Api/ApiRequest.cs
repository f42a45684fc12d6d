using K8sConsul.Acl;
using K8sConsul.State;
using K8sConsul.State.Watching;

namespace K8sConsul.Api;

/// <summary>The agent that a request came in at: defaults for nodes and for sorting by distance.</summary>
public sealed record ApiSource(string Node, string Datacenter, string ClientAddress)
{
    /// <summary>What other datacenters answer is to tell the addresses by which this one reaches them (<c>translate_wan_addrs</c>).</summary>
    public bool TranslatesAddresses { get; init; }
}

/// <summary>
/// An API call, free of sockets: the HTTP edge makes it, and it travels as it is between agents when another server must
/// answer.
/// </summary>
public sealed class ApiRequest
{
    private Authorizer? _authorizer;
    private ApiQuery _query = ApiQuery.Empty;

    public required string Method { get; init; }

    /// <summary>The decoded path, e.g. <c>/v1/kv/a/b</c>.</summary>
    public required string Path { get; init; }

    public ApiQuery Query { get => _query; init => _query = value; }

    /// <summary>The whole body. Valid while the call is being handled; a handler that keeps it copies it.</summary>
    public ReadOnlyMemory<byte> Body { get; init; }

    /// <summary>The body of calls that are too large to stand in memory, such as a snapshot; null for all others.</summary>
    public Stream? BodyStream { get; init; }

    /// <summary>The caller's secret; empty for the anonymous one. Never logged.</summary>
    public string Token { get; init; } = string.Empty;

    /// <summary>What <see cref="Token"/> grants. Known from the moment when an agent has looked the token up, which it does before any handler runs.</summary>
    public Authorizer Authorizer
    {
        get
        {
            IsPermissionCheckDue = false;
            return _authorizer ?? throw new InvalidOperationException($"nobody has looked up the token of {Method} {Path}");
        }

        set => _authorizer = value;
    }

    /// <summary>The route leaves the permission to the handler, which has not consulted <see cref="Authorizer"/> yet.</summary>
    public bool IsPermissionCheckDue { get; set; }

    /// <summary>Of another cluster, which may see what is exported to it: a part of the state, with an index of its own. Null for all others.</summary>
    public Func<StateSnapshot, WatchSet?, (ulong Index, Authorizer Authorizer)>? Grants { get; init; }

    /// <summary>Indent the answer.</summary>
    public bool Pretty { get; init; }

    public required ApiSource Source { get; init; }

    /// <summary>The call was forwarded here because this server is thought to lead; it is not forwarded again.</summary>
    public bool Forwarded { get; init; }

    /// <summary>Header values that some endpoints look at, by lower-case name.</summary>
    public IReadOnlyDictionary<string, string> Headers { get; init; } = NoHeaders;

    /// <summary>The asker is in another datacenter.</summary>
    public bool IsFromRemoteDatacenter { get; set; }

    /// <summary>The asker reaches nodes and services by their WAN addresses.</summary>
    public bool WantsWanAddresses => IsFromRemoteDatacenter && Source.TranslatesAddresses;

    /// <summary>What follows the route's path.</summary>
    public string Argument { get; set; } = string.Empty;

    /// <summary>Kept by <see cref="ReadOptions.Parse"/>: the gate asks for them before the read does.</summary>
    public ReadOptions? Options { get; set; }

    /// <summary>How many datacenters have passed the call on.</summary>
    public int Hops { get; init; }

    public bool MayBlock => Query.Has("index") || Query.Has("hash");

    /// <exception cref="ApiRefusedException">400 with the text <paramref name="missing"/>: nothing follows the route's path.</exception>
    public string RequireArgument(string missing) => Argument.Length > 0 ? Argument : throw ApiRefusedException.BadRequest(missing);

    /// <summary>The same read, answered at once.</summary>
    internal ApiRequest WithoutBlocking()
    {
        var copy = (ApiRequest)MemberwiseClone();
        copy._query = ApiQuery.Of(Query.Parameters.Where(static parameter => parameter.Key is not ("index" or "hash")));
        copy.Options = Options is { } options ? options with { MinIndex = 0 } : null;
        return copy;
    }

    /// <summary>The same call for another datacenter.</summary>
    /// <param name="keepsToken">False for a token that only the own one knows.</param>
    public ApiRequest Onward(bool keepsToken) => new()
    {
        Method = Method,
        Path = Path,
        Query = Query,
        Body = Body,
        BodyStream = BodyStream,
        Token = keepsToken ? Token : string.Empty,
        Pretty = Pretty,
        Source = Source,
        Headers = Headers,
        Hops = Hops + 1,
    };

    private static readonly IReadOnlyDictionary<string, string> NoHeaders = new Dictionary<string, string>(StringComparer.Ordinal);
}
