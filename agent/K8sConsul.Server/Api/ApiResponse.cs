using System.Globalization;
using System.Text;
using K8sConsul.Acl;
using K8sConsul.Api.Json;
using K8sConsul.Api.Memory;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Api;

/// <summary>The response to an <see cref="ApiRequest"/>. It owns its buffer, so the code that sends it must dispose it.</summary>
public sealed class ApiResponse : IDisposable
{
    public const string JsonType = "application/json";
    public const string TextType = "text/plain; charset=utf-8";
    public const string FilteredByAclsHeader = "X-Consul-Results-Filtered-By-ACLs";

    private PooledBuffer? _body;
    private JsonBody? _json;
    private ApiResponse? _unshared;
    private List<KeyValuePair<string, string>>? _headers;
    private bool _omitsMetaHeaders;

    public int Status { get; init; } = 200;

    /// <summary>Why the request was refused. Callers decide on this, not on the text. It travels over RPC, but not over HTTP.</summary>
    public RefusalCode Code { get; init; }

    /// <summary>Null for a response without a body, such as that of a successful write to the agent.</summary>
    public string? ContentType { get; init; }

    public IReadOnlyList<KeyValuePair<string, string>> Headers => _headers ?? (IReadOnlyList<KeyValuePair<string, string>>)[];

    /// <summary>The whole body. Reading it encodes all of a long list; <see cref="TryGetBody"/> has a limit.</summary>
    public ReadOnlyMemory<byte> Body
    {
        get
        {
            if (Unshared is { } own)
            {
                return own.Body;
            }

            _json?.Fill(int.MaxValue);
            return EncodedBody;
        }
    }

    /// <summary>Whether the body is in memory as a whole.</summary>
    public bool IsComplete => Stream is null && Shared is not { IsLarge: true } && _json is null or { IsComplete: true };

    /// <summary>Whether the response is sent at once. Any other is sent by a <see cref="ResponseTransfer"/>.</summary>
    public bool IsSmall => IsComplete && EncodedBody.Length <= MemoryBudget.SmallBytesMax;

    /// <summary>The memory that the response keeps alive until it is sent, unless the budget counts it already.</summary>
    public long HeldBytes =>
        Resource is MemoryLease ? 0 : SourceBytes + (Unshared?.HeldBytes ?? _json?.HeldBytes ?? _body?.Length ?? 0);

    /// <summary>The memory behind <see cref="FixedBody"/> or <see cref="Stream"/> that no other response shares.</summary>
    public long SourceBytes { get; init; }

    /// <summary>A body whose memory the response does not own, such as a cached one.</summary>
    public ReadOnlyMemory<byte> FixedBody { get; init; }

    /// <summary>The records that the body would have shown, if the request <see cref="ApiRequest.AcceptsResult"/>.</summary>
    public object? Result { get; init; }

    /// <summary>The memory from which the rest of a JSON body will be copied, if other responses may use it too.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>>? Borrowed { get; set; }

    /// <summary>Whether it refuses a forwarded request that has not begun, for lack of memory. The sender may repeat the request.</summary>
    public bool IsBusy { get; set; }

    /// <summary>Not null if other responses have the same body.</summary>
    public SharedResponse? Shared { get; internal init; }

    /// <summary>Writes a body of unknown length as it is produced. When this is set, <see cref="Body"/> is empty.</summary>
    public Func<Stream, CancellationToken, Task>? Stream { get; set; }

    /// <summary>Whether <see cref="Stream"/> is endless. It holds little memory, and is outside of the memory budget.</summary>
    public bool IsEndless { get; init; }

    /// <summary>Whether an endless body ends normally when the agent stops.</summary>
    public bool EndsWithAgent { get; init; }

    /// <summary>
    /// The source that <see cref="Stream"/> reads from. It is disposed with the response, even if the body was never sent.
    /// </summary>
    public IDisposable? Resource { get; init; }

    /// <summary>Not null if the handler did nothing, and the dispatcher must forward the request to this datacenter.</summary>
    public string? ForwardDatacenter { get; private init; }

    /// <summary>The index and freshness of a read that this server performed; null for other responses.</summary>
    public ReadMeta? Meta { get; private set; }

    /// <summary>The token that the request has created or changed, for the audit log. It travels over RPC, but not over HTTP.</summary>
    public TokenIdentity? Token { get; private set; }

    /// <summary>How stale the data may be: the age of the server's state.</summary>
    public TimeSpan LastContact => Meta?.LastContact ?? TimeSpan.Zero;

    /// <summary>A large shared body, rendered for a reader that does not take the shared pieces. Null for all other bodies.</summary>
    private ApiResponse? Unshared => Shared is { IsLarge: true } shared ? _unshared ??= shared.Render() : null;

    private ReadOnlyMemory<byte> EncodedBody => _json?.Memory ?? _body?.Memory ?? FixedBody;

    /// <summary>200 with neither body nor Content-Type.</summary>
    public static ApiResponse Empty() => new();

    public static ApiResponse EmptyWithStatus(int status) => new() { Status = status };

    /// <summary>A plain-text response. Errors have this form.</summary>
    public static ApiResponse Text(int status, string text) => Refusal(status, text, RefusalCode.None);

    /// <summary>An error that callers can tell from others by its <see cref="Code"/>.</summary>
    public static ApiResponse Refusal(int status, string text, RefusalCode code)
    {
        var body = new PooledBuffer();
        Encoding.UTF8.GetBytes(text, body);
        return new ApiResponse { Status = status, Code = code, ContentType = TextType, _body = body };
    }

    /// <summary>The result of a server's handler that finds out that another datacenter must answer the request.</summary>
    /// <remarks>
    /// The dispatcher replaces it with that datacenter's response. Its status is an error, so that no code on the way mistakes it
    /// for a success, and so that the handler may return it before it checks permissions.
    /// </remarks>
    public static ApiResponse ForwardTo(string datacenter) => new() { Status = 500, ForwardDatacenter = datacenter };

    /// <summary>A JSON response whose body <paramref name="write"/> produces.</summary>
    public static ApiResponse Json(ApiRequest request, Action<GoJsonWriter> write, int status = 200, string contentType = JsonType)
    {
        var body = new JsonBody();
        var writer = new GoJsonWriter(body, request.Pretty);
        write(writer);
        writer.EndDocument();
        body.EndComposing();
        return new ApiResponse { Status = status, ContentType = contentType, _json = body };
    }

    public static ApiResponse Json(ApiRequest request, bool value) => Json(request, writer => writer.Bool(value));

    public static ApiResponse Bytes(int status, string? contentType, ReadOnlySpan<byte> bytes)
    {
        var body = new PooledBuffer(Math.Max(bytes.Length, 1));
        bytes.CopyTo(body.GetSpan(bytes.Length));
        body.Advance(bytes.Length);
        return new ApiResponse { Status = status, ContentType = contentType, _body = body };
    }

    /// <summary>Gets the whole body unless it is a stream or exceeds a size. A long list is encoded only up to that size.</summary>
    public bool TryGetBody(int bytesMax, out ReadOnlyMemory<byte> body)
    {
        if (bytesMax > SharedResponse.WholeBytesMax && Unshared is { } own)
        {
            return own.TryGetBody(bytesMax, out body);
        }

        _json?.Fill(bytesMax);
        bool fits = IsComplete && EncodedBody.Length <= bytesMax;
        body = fits ? EncodedBody : default;
        return fits;
    }

    /// <summary>Writes the body, in whichever form the response has it. This can be done once.</summary>
    public Task WriteBodyAsync(Stream output, CancellationToken cancellationToken) =>
        Stream?.Invoke(output, cancellationToken)
        ?? Unshared?.WriteBodyAsync(output, cancellationToken)
        ?? _json?.WriteToAsync(output, cancellationToken)
        ?? output.WriteAsync(EncodedBody, cancellationToken).AsTask();

    public ApiResponse WithHeader(string name, string value)
    {
        (_headers ??= new(4)).Add(new(name, value));
        return this;
    }

    public ApiResponse WithToken(TokenIdentity token)
    {
        Token = token;
        return this;
    }

    public ApiResponse WithoutHeader(string name)
    {
        _headers?.RemoveAll(header => header.Key == name);
        return this;
    }

    /// <summary>Suppresses the headers that <c>WithMeta</c> adds. A few reads must respond without them.</summary>
    public ApiResponse WithoutMeta()
    {
        _omitsMetaHeaders = true;
        return this;
    }

    /// <summary>Records the metadata of a read, and adds the headers that every read carries.</summary>
    public ApiResponse WithMeta(in ReadMeta meta)
    {
        Meta = meta;
        if (_omitsMetaHeaders)
        {
            return this;
        }

        WithHeader("X-Consul-Index", Math.Max(meta.Index, 1).ToString(CultureInfo.InvariantCulture));
        WithHeader("X-Consul-Knownleader", meta.KnownLeader ? "true" : "false");
        WithHeader("X-Consul-Lastcontact", ((long)meta.LastContact.TotalMilliseconds).ToString(CultureInfo.InvariantCulture));
        if (meta.IsFilteredByAcls)
        {
            WithHeader(FilteredByAclsHeader, "true");
        }

        return meta.Consistency is null ? this : WithHeader("X-Consul-Effective-Consistency", meta.Consistency);
    }

    /// <summary>A response with the same status and headers, which owns <paramref name="body"/> and its lease.</summary>
    internal ApiResponse WithBody(PooledBuffer body, MemoryLease? lease) => new()
    {
        Status = Status,
        Code = Code,
        ContentType = ContentType,
        Meta = Meta,
        Token = Token,
        Resource = lease,
        _headers = _headers,
        _body = body,
    };

    public void Dispose()
    {
        _json?.Dispose();
        _json = null;
        _body?.Dispose();
        _body = null;
        _unshared?.Dispose();
        _unshared = null;
        Resource?.Dispose();
    }
}

/// <summary>The index and freshness of a read, as its response headers report them.</summary>
/// <param name="Consistency"><c>leader</c>, <c>consistent</c> or <c>stale</c>; null on endpoints that do not report it.</param>
public readonly record struct ReadMeta(ulong Index, bool KnownLeader, TimeSpan LastContact, string? Consistency)
{
    /// <summary>Whether ACLs removed something from the result.</summary>
    public bool IsFilteredByAcls { get; init; }

    /// <summary>How often the state had been replaced by a restore. After a restore, the same index may refer to different data.</summary>
    public int Restores { get; init; }
}
