namespace K8sConsul.Mesh;

/// <summary>
/// Why the catalog lists no mesh instance for a target: the values of <c>Absence</c> in <c>/v1/agent/connect/proxy-health</c>.
/// A proxy must accept values that it does not know.
/// </summary>
public static class InstanceAbsence
{
    /// <summary>The target has instances, or the reason is not known.</summary>
    public const string None = "none";

    public const string NoSuchService = "no_such_service";

    /// <summary>The service has instances, but none has a sidecar or is native to the mesh.</summary>
    public const string NoSidecar = "no_sidecar";

    /// <summary>The service has mesh instances, but the subset's filter selects none of them.</summary>
    public const string EmptySubset = "empty_subset";

    /// <summary>The token may not read the service, its sidecars or their nodes.</summary>
    public const string NotVisible = "not_visible";

    /// <summary>The peer has no such service, or does not export it to this cluster. It does not tell which.</summary>
    public const string NotExported = "not_exported";

    /// <summary>The peer exports the service, but has no mesh gateway, or no mesh instance of it.</summary>
    public const string NoPeerGateway = "no_peer_gateway";

    /// <returns>A phrase for users, without the name of the service. Null for <see cref="None"/> and for unknown values.</returns>
    public static string? Describe(string absence, string filter) => absence switch
    {
        NoSuchService => "no such service",
        NoSidecar => "registered without a sidecar",
        EmptySubset => $"no instance matches the subset's filter ({filter})",
        NotVisible => "not visible to the token, which needs service:read and node:read",
        NotExported => "the peer exports no such service to this cluster",
        NoPeerGateway => "the peer has no mesh gateway, or the service has no sidecar",
        _ => null,
    };
}
