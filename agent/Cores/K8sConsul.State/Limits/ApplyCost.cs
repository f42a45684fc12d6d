namespace K8sConsul.State.Limits;

/// <summary>Upper estimates of the memory that applying one log entry takes, on top of the state before it.</summary>
/// <param name="Bytes">What a server of this release holds at once. Garbage does not count.</param>
/// <param name="Release23Bytes">The same for a server of release 2.3.</param>
public readonly record struct ApplyCost(long Bytes, long Release23Bytes);
