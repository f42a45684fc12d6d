namespace K8sConsul.Proxy.Upstreams;

/// <summary>A request or a TCP connection, as far as the judgement of its instance depends on it.</summary>
/// <param name="Age">Since the instance was chosen for it.</param>
/// <param name="Key">The key by which a hash-based policy has chosen the instance; null for other calls.</param>
internal readonly record struct Call(RequestKind Kind, TimeSpan Age, ulong? Key = null);
