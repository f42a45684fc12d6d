namespace K8sConsul.Api;

/// <summary>
/// Lets the server that shares a large response compress it for the agents that pass it on, which would each compress every copy. It uses
/// the headers of HTTP, which older agents pass on and older servers ignore.
/// </summary>
public static class RelayedGzip
{
    /// <summary>In <see cref="ApiRequest.Headers"/>, with the value <see cref="Gzip"/>.</summary>
    public const string RequestHeader = "accept-encoding";

    public const string ResponseHeader = "Content-Encoding";
    public const string Gzip = "gzip";

    /// <summary>Only watchers of keys ask for it, because no agent on the way reads the bodies of their responses.</summary>
    public static bool IsOffered(string path, ApiQuery query) =>
        (query.Has("index") || query.Has("wait")) && KvPaths.AsKeyPath(path).StartsWith("/v1/kv/", StringComparison.Ordinal);

    public static bool IsCompressed(ApiResponse response) => response.Headers.Any(static header => header.Key == ResponseHeader);
}
