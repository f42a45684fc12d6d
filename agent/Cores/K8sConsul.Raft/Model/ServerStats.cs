namespace K8sConsul.Raft;

/// <summary>Where a server stands in the consensus, by its own word.</summary>
/// <param name="LastContact">The age of its state; null when that has not been current since the server started.</param>
/// <param name="LastEntry">The end of its log.</param>
public sealed record ServerStats(TimeSpan? LastContact, EntryId LastEntry);
