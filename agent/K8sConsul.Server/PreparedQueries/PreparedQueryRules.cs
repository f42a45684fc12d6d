using K8sConsul.Api;
using K8sConsul.Go;
using K8sConsul.State.Records;

namespace K8sConsul.Server.PreparedQueries;

/// <summary>What a prepared query must keep to before it is proposed, in Consul's words and order. What depends on others is the state's to judge.</summary>
internal static class PreparedQueryRules
{
    /// <summary>Stands for a token that the reader may not see.</summary>
    public const string HiddenToken = "<hidden>";

    /// <returns>The first violation, or null.</returns>
    public static string? FindError(PreparedQueryRecord query)
    {
        string? mistake = !query.HasRules && query.Session.Length == 0 ? "Must be bound to a session"
            : query.Token == HiddenToken ? $"Bad Token '{HiddenToken}', it looks like a query definition with a redacted token was submitted"
            : query.Service.Service.Length == 0 ? "Must provide a Service name to query"
            : FindError(query.Service.Failover) is { } failover ? failover
            : ServiceRules.Meta(query.Service.NodeMeta ?? StringMap.Empty, mayBeReserved: true) is { } wrong ? wrong
            : FindTtlError(query.Dns.Ttl);
        return mistake is not null ? "Invalid prepared query: " + mistake
            : query.Session.Length > 0 && Uuid.Lookup(query.Session) is { } noId ? "invalid session: index error: " + noId
            : query.IsTemplate && QueryTemplate.FindError(query) is { } unusable ? "failed compiling template: " + unusable
            : null;
    }

    private static string? FindError(QueryFailover failover) =>
        failover.NearestN < 0 ? FormattableString.Invariant($"Bad NearestN '{failover.NearestN}', must be >= 0")
        : failover.Targets is not { Count: > 0 } targets ? null
        : failover is { NearestN: > 0 } or { Datacenters.Count: > 0 } ? "Targets cannot be populated with NearestN or Datacenters"
        : targets.Any(static target => (target.Peer.Length > 0) == (target.Datacenter.Length > 0))
            ? "Each failover target must have either a Peer or a Datacenter"
        : null;

    private static string? FindTtlError(string ttl) =>
        ttl.Length == 0 ? null
        : !GoDuration.TryParse(ttl, out GoDuration duration, out string error) ? $"Bad DNS TTL '{ttl}': {error}"
        : duration.Nanoseconds < 0 ? FormattableString.Invariant($"DNS TTL '{duration.Nanoseconds}', must be >=0")
        : null;
}
