using System.Globalization;
using K8sConsul.Raft;

namespace K8sConsul.Api;

/// <summary>
/// An endpoint: a path, and its methods with their permissions and handlers. A path that ends in a slash matches everything below it, and
/// an asterisk matches any part of a path.
/// </summary>
public sealed class ApiRoute(string path, params ApiOperation[] operations)
{
    public string Path { get; } = path;

    public IReadOnlyList<ApiOperation> Operations => operations;

    /// <summary>The value of the <c>Allow</c> header: OPTIONS, then the route's methods in order.</summary>
    public string Allow { get; } = "OPTIONS," + string.Join(',', operations.Select(o => o.Method));

    /// <summary>
    /// Whether Consul's handler for this route checks the method itself. It then responds to OPTIONS with an empty JSON object, and omits
    /// OPTIONS from <c>Allow</c> when it refuses a method.
    /// </summary>
    public bool HandlerChecksMethod { get; init; }

    /// <summary>The value of the <c>Allow</c> header in the response to an unsupported method.</summary>
    public string AllowOnWrongMethod => HandlerChecksMethod ? string.Join(',', operations.Select(o => o.Method)) : Allow;

    /// <summary>Larger bodies are refused before they are read.</summary>
    public long BodyBytesMax { get; init; } = DefaultBodyBytesMax;

    /// <summary>Creates the response to a body whose chunked encoding is truncated or malformed, given Go's error text.</summary>
    public Func<string, ApiResponse> BodyUnreadable { get; init; } = static reason => ApiResponse.Text(400, "Request decode failed: " + reason);

    /// <summary>
    /// Creates the response to a body that is too large, given its size if the request declared it. When this is null,
    /// <see cref="RefuseBody"/> uses a default text.
    /// </summary>
    public Func<long?, ApiResponse>? BodyTooLarge { get; init; }

    /// <summary>Whether the handler gets the body as a stream, so that it is never held in memory.</summary>
    public bool StreamsBody { get; init; }

    /// <summary>Whether the handler can set <see cref="ApiRequest.WaitsForGossip"/>, which a server that forwards cannot see.</summary>
    public bool MayWaitForGossip { get; init; }

    /// <summary>Whether only agents call this route, over RPC. It does not exist on the HTTP port.</summary>
    public bool IsInternal { get; init; }

    /// <summary>Whether the route belongs to the ACL system. It responds with 401 while ACLs are disabled.</summary>
    public bool NeedsAcls { get; init; }

    /// <summary>Whether the route belongs to cluster peering. It responds with 400 while peering is disabled.</summary>
    public bool NeedsPeering { get; init; }

    /// <summary>Which of the route's requests are forwarded to the primary datacenter.</summary>
    public PrimaryForwarding Primary { get; init; }

    /// <summary>What a secondary datacenter must copy before it can read a write of this route that it has passed to the primary.</summary>
    public ReplicatedData Replicated { get; init; }

    /// <summary>
    /// Says why the agent's configuration turns this route off, or returns null. The HTTP port then responds with status 401.
    /// </summary>
    public Func<string?>? DisabledReason { get; init; }

    /// <summary>
    /// For a route whose handler never responds with 404: the release that added it. The HTTP port then explains the empty 404 of an older
    /// server.
    /// </summary>
    public string? AddedInRelease { get; init; }

    /// <summary>
    /// For a route of the agent's own services or checks: whether it has one with this ID. The HTTP port then takes the path as it is, also
    /// if it has <c>//</c> or an unprintable character.
    /// </summary>
    public Func<string, bool>? HasName { get; init; }

    /// <summary>Whether the route ignores <c>?dc</c>.</summary>
    public bool IgnoresDatacenter { get; init; }

    /// <summary>Whether a failed read still carries the headers of a read, with placeholder values. False for KV reads.</summary>
    public bool HasMetaOnFailure { get; init; } = true;

    /// <summary>
    /// The most that an RPC between agents can carry. The limit is this high because Consul has none outside KV and transactions: it
    /// accepts a check's output of any length, and truncates it itself.
    /// </summary>
    public const long DefaultBodyBytesMax = 2 * RaftLimits.EntryBytesMax;

    /// <summary>The response to a body that is larger than <see cref="BodyBytesMax"/>.</summary>
    /// <param name="bytes">The size of the body, if the request declared it.</param>
    public ApiResponse RefuseBody(long? bytes) => BodyTooLarge?.Invoke(bytes) ?? ApiResponse.Text(413, string.Create(
        CultureInfo.InvariantCulture,
        $"Request body{(bytes is { } announced ? $" ({announced} bytes)" : string.Empty)} too large, max size: {BodyBytesMax} bytes"));

    /// <returns>Null when the route does not support the method.</returns>
    public ApiOperation? Find(string method)
    {
        foreach (ApiOperation operation in operations)
        {
            if (string.Equals(operation.Method, method, StringComparison.Ordinal))
            {
                return operation;
            }
        }

        return null;
    }
}
