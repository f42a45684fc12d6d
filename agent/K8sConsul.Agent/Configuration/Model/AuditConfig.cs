namespace K8sConsul.Agent.Configuration;

/// <summary>The section <c>audit</c>. The agent audits if it has a sink.</summary>
/// <param name="Sinks">Those that can be used. Empty unless the audit log is enabled.</param>
/// <param name="Unusable">Why the audit log, or a sink, is off although it is enabled.</param>
public sealed record AuditConfig(IReadOnlyList<AuditSinkConfig> Sinks, IReadOnlyList<string> Unusable);
