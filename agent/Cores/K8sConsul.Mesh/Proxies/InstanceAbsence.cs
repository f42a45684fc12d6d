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

    /// <returns>A phrase for users, without the name of the service. Null for <see cref="None"/> and for unknown values.</returns>
    public static string? Describe(string absence, string filter) => absence switch
    {
        NoSuchService => "no such service",
        NoSidecar => "registered without a sidecar",
        EmptySubset => $"no instance matches the subset's filter ({filter})",
        NotVisible => "not visible to the token, which needs service:read and node:read",
        _ => null,
    };
}
