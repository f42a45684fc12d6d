using K8sConsul.State;

namespace K8sConsul.Server.PreparedQueries;

/// <summary>The instances that a prepared query has found in this server's state, for its own DNS.</summary>
/// <param name="Ttl">The query's TTL for DNS as a duration, or an empty string.</param>
public sealed record LocalQueryResult(string Datacenter, string Service, string Ttl, IReadOnlyList<HealthRecord> Instances);
