namespace K8sConsul.Raft;

/// <summary>What the sender of a message says about its log. The default is what releases before 2.2 say: nothing.</summary>
/// <param name="Cluster">Null if the sender has no ID.</param>
/// <param name="LogStart">The entry before the first one that the sender holds.</param>
public readonly record struct SenderHistory(ClusterId? Cluster, EntryId LogStart);
