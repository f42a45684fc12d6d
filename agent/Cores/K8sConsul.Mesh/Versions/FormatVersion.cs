namespace K8sConsul.Mesh;

/// <summary>
/// The versions of the format of stored records. A program that reads one version also reads all lower ones. The numbers are stored and
/// sent over the network, so they never change. A release that stores anything new adds one member at the end.
/// </summary>
public enum FormatVersion
{
    /// <summary>
    /// The first release (ed3cd62), and the version of everything without <see cref="SinceAttribute"/>. That includes ACL records and the
    /// key of <c>auto_encrypt</c>. They came later, but are only written if the configuration enables their feature.
    /// </summary>
    Initial = 1,

    /// <summary>The second release (f23f0a2) added this version and the next three.</summary>
    PreparedQueries = 2,

    ExportedServices = 3,
    Peerings = 4,
    TemplatedPolicies = 5,

    /// <summary>Release 2.0.0 added this version and the next. It has fields from after Consul 1.8, such as named ports.</summary>
    Version2Fields = 6,

    /// <summary>Config entries, the mesh CA, and the mesh's fields of a proxy registration.</summary>
    ServiceMesh = 7,

    /// <summary>Everything that release 2.1 added.</summary>
    Release21 = 8,

    /// <summary>Everything that release 2.2 added.</summary>
    Release22 = 9,

    /// <summary>The history and the expiry of keys. A cluster that uses neither does not need it.</summary>
    Release23 = 10,

    /// <summary>Everything that release 2.4 added.</summary>
    Release24 = 11,

    /// <summary>Everything that release 2.5 added.</summary>
    Release25 = 12,
}
