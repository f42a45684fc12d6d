namespace K8sConsul.Raft;

/// <summary>The result of <see cref="RaftNode.Step"/> for an impossible message. One that is only late or repeated has none.</summary>
/// <param name="Kind">The rule that the message breaks.</param>
/// <param name="Detail">What the message says, and what this peer knows instead. It contains no payload.</param>
public sealed record Rejection(RejectionKind Kind, string Detail);
