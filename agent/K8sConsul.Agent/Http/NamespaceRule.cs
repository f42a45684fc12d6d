using K8sConsul.Api;
using K8sConsul.Mesh;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace K8sConsul.Agent.Http;

/// <summary>Refuses requests that name a namespace or a partition, which belong to Consul Enterprise.</summary>
/// <remarks>
/// Only the HTTP port applies this rule. What agents send to servers, such as a saved registration, and what a secondary datacenter copies
/// was accepted earlier, and must keep working.
/// </remarks>
internal static class NamespaceRule
{
    private const string NamespaceHeader = "X-Consul-Namespace";
    private const string PartitionHeader = "X-Consul-Partition";

    /// <summary>Consul's own rule: some endpoints refuse any namespace, also the default one, and also in a read.</summary>
    /// <returns>The text of the refusal, or null.</returns>
    public static string? Refuse(string path, ApiQuery query, IHeaderDictionary headers)
    {
        bool byHeader = headers[NamespaceHeader].ToString().Length > 0;
        if ((!byHeader && query["ns"].Length == 0) || !KnowsNamespaces(path))
        {
            return null;
        }

        return byHeader ? Refusal("header", NamespaceHeader) : Refusal("query parameter", "ns");
    }

    /// <summary>
    /// No write may name a namespace or partition other than the default one. If it ignored the name, a policy for one team would apply to
    /// the whole datacenter.
    /// </summary>
    /// <returns>The text of the refusal, or null.</returns>
    public static string? RefuseWrite(ApiRequest request, ApiRoute route, ApiOperation operation, IHeaderDictionary headers)
    {
        // A streamed body is a snapshot, whose restore reports the records that it leaves out.
        if (request.Method == "GET" || route.StreamsBody)
        {
            return null;
        }

        // A transaction must be decoded to know whether it writes, so that question comes last.
        string? refusal = FindInHead(request.Query, headers) ?? FindInBody(request);
        return refusal is not null && operation.IsWrite(request) ? refusal : null;
    }

    private static string? FindInHead(ApiQuery query, IHeaderDictionary headers)
    {
        foreach (string header in (ReadOnlySpan<string>)[NamespaceHeader, PartitionHeader])
        {
            if (headers.TryGetValue(header, out StringValues values) && values.Any(static value => !MeshNames.IsDefaultTenant(value)))
            {
                return Refusal("header", header);
            }
        }

        for (int i = 0; i < query.Parameters.Count; i++)
        {
            (string name, string value) = query.Parameters[i];
            if (name is "ns" or "partition" && !MeshNames.IsDefaultTenant(value))
            {
                return Refusal("query parameter", name);
            }
        }

        return null;
    }

    private static string? FindInBody(ApiRequest request)
    {
        if (request.Body.IsEmpty || request.HasOpaqueBody)
        {
            return null;
        }

        // The decoders of registrations refuse the field Namespace with Consul's text, which clients match.
        bool isRegistration = request.Path
            is "/v1/catalog/register" or "/v1/catalog/deregister" or "/v1/agent/service/register" or "/v1/agent/check/register";
        return TenantFields.FindOther(request.Body.Span, skipsNamespace: isRegistration) is { } field ? Refusal("field", field) : null;
    }

    private static string Refusal(string place, string name)
    {
        string feature = name.Contains("partition", StringComparison.OrdinalIgnoreCase) ? "Partitions" : "Namespaces";
        return $"Bad request: Invalid {place}: \"{name}\" - {feature} are a Consul Enterprise feature";
    }

    private static bool KnowsNamespaces(string path) =>
        IsBelow(KvPaths.AsKeyPath(path), "/v1/kv/")
        || IsBelow(path, "/v1/session/")
        || IsBelow(path, "/v1/health/")
        || IsBelow(path, "/v1/agent/service")
        || IsBelow(path, "/v1/agent/check")
        || IsBelow(path, "/v1/agent/health/")
        || (IsBelow(path, "/v1/catalog/") && path is not ("/v1/catalog/nodes" or "/v1/catalog/datacenters"));

    private static bool IsBelow(string path, string prefix) => path.StartsWith(prefix, StringComparison.Ordinal);
}
