using K8sConsul.Api;
using K8sConsul.Go;

namespace K8sConsul.Agent.Http;

/// <summary><c>discovery_max_stale</c>: reads of catalog and health that leave the consistency open may be answered by any server.</summary>
internal static class DiscoveryAge
{
    private static readonly string[] _choices = ["stale", "consistent", "leader", "cached", "max_stale"];

    /// <param name="query">Of the request.</param>
    /// <param name="path">Of the request.</param>
    /// <param name="longest">The oldest answer; zero changes nothing.</param>
    public static ApiQuery Apply(ApiQuery query, string path, TimeSpan longest)
    {
        bool applies = longest > TimeSpan.Zero
            && (path.StartsWith("/v1/catalog/", StringComparison.Ordinal) || path.StartsWith("/v1/health/", StringComparison.Ordinal))
            && !Array.Exists(_choices, query.Has);
        return applies ? ApiQuery.Of([.. query.Parameters, new("max_stale", GoDuration.Format(longest))]) : query;
    }
}
