using K8sConsul.Agent.Audit;
using K8sConsul.Api;

namespace K8sConsul.Agent.Http;

/// <summary>The audit targets of a request. A change of keys gets the one of a transaction, so that one query finds them all.</summary>
internal static class RequestTargets
{
    private const string KeyRoute = "/v1/kv/";
    private const string TtlRoute = KvPaths.Family + "ttl/";

    public static AuditTargets Of(ApiRequest request) =>
        OfPath(request) is { } keys ? new AuditTargets([keys], 0) : AuditTargets.Of(request.Path, request.Body.Span);

    /// <returns>Null if the path does not name keys that the request changes.</returns>
    private static AuditTarget? OfPath(ApiRequest request)
    {
        if (request is { Method: "PUT", Path: "/v1/snapshot" or "/v1/operator/migration/state" })
        {
            return new AuditTarget("restore", "prefix", string.Empty);
        }

        if (request.Method is not ("PUT" or "DELETE") || KeyOf(request.Path) is not { } key)
        {
            return null;
        }

        // The key is a part of the path, so it must lose the same secrets.
        return AuditTarget.OfKey(VerbOf(request), AuditedRequest.Hide(LoggedUrl.WithoutMistypedToken(key), request.Token));
    }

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
