using System.Text.Json.Serialization;

namespace K8sConsul.Server.Overview;

/// <summary>The file system of a server's data directory.</summary>
/// <param name="TotalBytes">0 if the file system cannot be queried.</param>
/// <param name="IsFull">The Raft log cannot be written for lack of space.</param>
/// <param name="IsStalled">The disk does not finish the writes of the Raft log.</param>
public sealed record DiskUsage(
    long TotalBytes,
    long FreeBytes,
    [property: JsonPropertyName("Full")] bool IsFull,
    [property: JsonPropertyName("Stalled")] bool IsStalled);
