using K8sConsul.Mesh;
using K8sConsul.Raft;

namespace K8sConsul.Clustering.Releases;

/// <summary>What is known about the releases that one server has run.</summary>
/// <param name="Oldest">The format version that the oldest of them reads.</param>
/// <param name="IsComplete">
/// Whether this goes back to the server's first start, which only the server itself can say. Otherwise it may have run an older release
/// before it was observed.
/// </param>
public readonly record struct KnownFormat(ServerId Server, FormatVersion Oldest, bool IsComplete);
