namespace K8sConsul.State.Records;

/// <summary>What the usage statistics tell instances apart by.</summary>
/// <param name="Kind">The <see cref="ServiceRecord.Kind"/>.</param>
/// <param name="IsServer">Whether the instance belongs to the service <c>consul</c>.</param>
public readonly record struct InstanceKind(string Kind, bool IsNative, bool IsServer);

/// <summary>A service that has a sidecar or a native instance.</summary>
/// <param name="ProxyMode">The mode in the sidecar's registration; null for a native instance.</param>
public readonly record struct MeshMember(string Service, string? ProxyMode);

/// <summary>A service that a sidecar of <paramref name="Caller"/> has among its upstreams.</summary>
public readonly record struct DeclaredUpstream(string Caller, string Upstream, string Datacenter);
