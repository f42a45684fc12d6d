using K8sConsul.Mesh;

namespace K8sConsul.State;

/// <summary>Names in the table of indexes that are not those of tables, as Consul names them.</summary>
internal static class IndexNames
{
    /// <summary>When the first token was made for which nobody needed one.</summary>
    public const string AclBootstrap = "acl-token-bootstrap";

    /// <summary>When the first command with fields of version 2.0 was applied. Consul has no such index.</summary>
    public const string Version2Fields = "version-2-fields";

    /// <summary>When the first record of the service mesh was stored. Consul has no such index.</summary>
    public const string MeshRecords = "mesh-records";

    /// <summary>Followed by the number of a format version after those two: when the first command that requires it was applied.</summary>
    public const string FormatVersionFamily = "format-version.";

    /// <summary>Followed by the index of a snapshot with retention rules: when it was restored. The indexes between are lost.</summary>
    public const string KvRestoreFamily = "kv-history-restore.";

    /// <summary>When the config entry of this kind last changed.</summary>
    public const string ExportedServices = "exported-services";

    /// <summary>When a service name last lost its last instance; watchers of absent services wait on it.</summary>
    public const string ServiceLastExtinction = "service_last_extinction";

    /// <summary>Followed by the name of a service that has instances.</summary>
    public const string ServiceFamily = "service.";

    /// <summary>
    /// When the set of mesh-capable instances for a service last changed. Consul keeps no such index and so misses that
    /// one of several proxies, or of their services, has gone.
    /// </summary>
    public const string ConnectFamily = "connect.";

    public static string Of(FormatVersion version) => FormatVersionFamily + version.ToNumber();
}
