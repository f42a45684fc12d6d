using K8sConsul.Api;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Server.Relaying;

/// <summary>What the relay must know of a request beyond its route.</summary>
internal static class RequestRules
{
    private const string TxnPath = "/v1/txn";

    /// <summary>A renewal stores nothing, and must not wait for a hold, because its session would expire.</summary>
    public static bool IsRenewal(ApiRequest request) => request.Path.StartsWith("/v1/session/renew/", StringComparison.Ordinal);

    /// <summary>Whether the request may change the data. In doubt it may.</summary>
    public static bool IsWrite(ApiRequest request, ApiOperation operation)
    {
        if (request.Path == TxnPath)
        {
            List<GoJsonValue> verbs = FieldsOfOperations(request, "Verb");
            return verbs.Count == 0 || !verbs.TrueForAll(static verb => IsReadVerb(verb.Text));
        }

        bool isRead = operation.Method == "GET" || operation.Scope == ApiScope.Read || request.Path == "/v1/internal/acl/authorize";
        return !isRead && !IsRenewal(request);
    }

    /// <returns>The feature for which a request on a relayed route must be refused, or null.</returns>
    public static string? FindUnrelayable(ApiRequest request) => request switch
    {
        // A snapshot of ours can crash their servers.
        { Method: "PUT", Path: "/v1/snapshot" } => "Restoring a snapshot",

        // They would ignore the field, and keep the key for ever.
        { Path: TxnPath } when FieldsOfOperations(request, "TTL").Exists(static ttl => ttl.Text.Length > 0) => "The TTL of a key",
        _ => null,
    };

    private static bool IsReadVerb(string verb) =>
        verb is "get" or "get-tree" or "get-or-empty" or "check-index" or "check-session" or "check-not-exists";

    /// <summary>All values of one field in a transaction, in any spelling that Go's decoder takes. A malformed body has none.</summary>
    private static List<GoJsonValue> FieldsOfOperations(ApiRequest request, string name)
    {
        try
        {
            return
            [
                .. GoJsonParser.ParseRequest(request.Body.Span).Items
                    .SelectMany(static operation => operation.Members)
                    .SelectMany(static kind => kind.Value.Members)
                    .Where(field => field.Key.Equals(name, StringComparison.OrdinalIgnoreCase))
                    .Select(static field => field.Value),
            ];
        }
        catch (GoJsonException)
        {
            return [];
        }
    }
}
