using System.Globalization;
using K8sConsul.Raft;

namespace K8sConsul.Api;

/// <summary>An endpoint: a path (everything below it when it ends in a slash; an asterisk is any part), its methods with their permissions and handlers.</summary>
public sealed class ApiRoute(string path, params ApiOperation[] operations)
{
    public string Path { get; } = path;

    public IReadOnlyList<ApiOperation> Operations => operations;

    /// <summary>The methods in the order in which <c>Allow</c> lists them, after OPTIONS.</summary>
    public string Allow { get; } = "OPTIONS," + string.Join(',', operations.Select(o => o.Method));

    /// <summary>
    /// Consul's handler looks at the method itself here: it answers OPTIONS with an empty object, and does not name it when it refuses a method.
    /// </summary>
    public bool JudgesMethods { get; init; }

    /// <summary>The methods that the answer to a wrong one lists.</summary>
    public string AllowInstead => JudgesMethods ? string.Join(',', operations.Select(o => o.Method)) : Allow;

    /// <summary>Bodies beyond this are refused before they are read.</summary>
    public long BodyBytesMax { get; init; } = DefaultBodyBytesMax;

    /// <summary>The answer to a body that ends in the middle of a chunk or is badly cut into chunks, given Go's reason.</summary>
    public Func<string, ApiResponse> BodyUnreadable { get; init; } = static reason => ApiResponse.Text(400, "Request decode failed: " + reason);

    /// <summary>The answer to a body that is too large, given its size where it was announced; null: <see cref="RefuseBody"/> has a text.</summary>
    public Func<long?, ApiResponse>? BodyTooLarge { get; init; }

    /// <summary>The body is handed over as a stream and never held in memory.</summary>
    public bool StreamsBody { get; init; }

    /// <summary>Agents ask it of servers; to the HTTP port it does not exist.</summary>
    public bool IsInternal { get; init; }

    /// <summary>It is about access control itself: where that is off, the answer says so.</summary>
    public bool NeedsAcls { get; init; }

    /// <summary>It is about peers: where they are switched off, the answer says so.</summary>
    public bool NeedsPeering { get; init; }

    /// <summary>What of it the datacenter does that manages access control.</summary>
    public PrimaryShare Primary { get; init; }

    /// <summary><c>?dc</c> means nothing to it.</summary>
    public bool IgnoresDatacenter { get; init; }

    /// <summary>A read that failed carries the headers of a read that knows nothing; key/value reads do not.</summary>
    public bool TellsFailedReads { get; init; } = true;

    /// <summary>
    /// Consul has no bound outside KV and transactions, and cuts the output of a check, however long, itself. This is what a call between
    /// agents can carry.
    /// </summary>
    public const long DefaultBodyBytesMax = 2 * RaftLimits.EntryBytesMax;

    /// <summary>The answer to a body beyond <see cref="BodyBytesMax"/>.</summary>
    /// <param name="bytes">Its size, where it was announced.</param>
    public ApiResponse RefuseBody(long? bytes) => BodyTooLarge?.Invoke(bytes) ?? ApiResponse.Text(413, string.Create(
        CultureInfo.InvariantCulture,
        $"Request body{(bytes is { } announced ? $" ({announced} bytes)" : string.Empty)} too large, max size: {BodyBytesMax} bytes"));

    /// <returns>Null when the endpoint does not know the method.</returns>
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
