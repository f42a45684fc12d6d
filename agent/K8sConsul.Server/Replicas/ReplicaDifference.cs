namespace K8sConsul.Server.Replicas;

/// <summary>How the state of a server differs from that of others.</summary>
/// <param name="IsFromMajority">Whether most servers agree against this one. If not, it is unknown which server is wrong.</param>
/// <param name="Tables">The names of the tables that differ, in order and separated by commas.</param>
/// <param name="Index">The log index at which the difference was last seen.</param>
internal sealed record ReplicaDifference(bool IsFromMajority, string Tables, ulong Index);
