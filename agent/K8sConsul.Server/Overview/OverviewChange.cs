namespace K8sConsul.Server.Overview;

/// <summary>A <see cref="RoleChange"/> with the name of its server.</summary>
public sealed record OverviewChange(DateTimeOffset Time, string Server, ulong Term, string From, string To, string Reason);
