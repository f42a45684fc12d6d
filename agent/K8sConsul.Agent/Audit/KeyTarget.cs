using K8sConsul.Agent.Http;
using K8sConsul.Api;

namespace K8sConsul.Agent.Audit;

/// <summary>Gives each request that changes keys the target that a transaction would have, so that one query finds them all.</summary>
internal static class KeyTarget
{
    private const string KeyRoute = "/v1/kv/";
    private const string TtlRoute = KvPaths.Family + "ttl/";

    /// <returns>Null if the path does not name keys that the request changes.</returns>
    public static AuditTarget? Of(ApiRequest request)
    {
        if (request is { Method: "PUT", Path: "/v1/snapshot" })
        {
            return new AuditTarget("restore", "prefix", string.Empty);
        }

        if (request.Method is not ("PUT" or "DELETE") || KeyOf(request.Path) is not { } key)
        {
            return null;
        }

        // The key is a part of the path, so it must lose the same secrets.
        return Of(VerbOf(request), AuditedRequest.Hide(LoggedUrl.WithoutMistypedToken(key), request.Token));
    }

    /// <param name="verb">That of a transaction.</param>
    public static AuditTarget Of(string verb, string key) =>
        new(verb, verb.Contains("-tree", StringComparison.Ordinal) ? "prefix" : "key", key);

    private static string? KeyOf(string path)
    {
        if (path.StartsWith(KeyRoute, StringComparison.Ordinal))
        {
            return path[KeyRoute.Length..];
        }

        return path.StartsWith(TtlRoute, StringComparison.Ordinal) ? path[TtlRoute.Length..] : null;
    }

    private static string VerbOf(ApiRequest request) => request.Method switch
    {
        "DELETE" when request.Query.Has("recurse") => "delete-tree",
        "DELETE" when request.Query.Has("cas") => "delete-cas",
        "DELETE" => "delete",
        _ when request.Query.Has("cas") => "cas",
        _ when request.Query.Has("acquire") => "lock",
        _ when request.Query.Has("release") => "unlock",
        _ => "set",
    };
}
