namespace K8sConsul.Testing;

/// <summary>An earlier release of K8sConsul. <c>tests/testbed/lib.sh</c> names the commits, and <c>get</c> builds them.</summary>
public sealed record Release(string Commit)
{
    /// <summary>The latest release. It is the only one that tests of tier Ci may use.</summary>
    public static Release Previous { get; } = FromVariable("PREVIOUS_RELEASE");

    /// <summary>
    /// Release 2.3.0. It accepts writes that stop it, and has no <c>agent -validate</c>, no relay and no format version 11. Only
    /// <c>.ci/full</c> builds it.
    /// </summary>
    public static Release BeforeRehearsals { get; } = FromVariable("RELEASE_BEFORE_REHEARSALS");

    /// <summary>
    /// Release 2.2.0. It has no history, expiry or changes of keys, no audit log, no quarantine and no format version 10, and it cuts host
    /// names at the first dot. Only <c>.ci/full</c> builds it.
    /// </summary>
    public static Release BeforeKeyHistory { get; } = FromVariable("RELEASE_BEFORE_KEY_HISTORY");

    /// <summary>Release 2.1.0. It has no cluster IDs, no guards in gateways and no format version 9. Only <c>.ci/full</c> builds it.</summary>
    public static Release BeforeClusterIds { get; } = FromVariable("RELEASE_BEFORE_CLUSTER_IDS");

    /// <summary>
    /// Release 2.0.0. It has the mesh, but no mesh gateways, no CA in Vault and no format version 8. Only <c>.ci/full</c> builds it.
    /// </summary>
    public static Release BeforeGateways { get; } = FromVariable("RELEASE_BEFORE_GATEWAYS");

    /// <summary>The last release without the service mesh and without views. Only <c>.ci/full</c> builds it.</summary>
    public static Release BeforeMesh { get; } = FromVariable("RELEASE_BEFORE_MESH");

    /// <summary>It has keys, sessions and the catalog, but no ACLs or prepared queries. Only <c>.ci/full</c> builds it.</summary>
    public static Release First { get; } = FromVariable("FIRST_RELEASE");

    /// <summary>The path of its <c>consul</c>.</summary>
    public string Program => Testbed.Program("consul-" + Commit);

    /// <summary>The image that <c>.ci/full</c> packs from its programs.</summary>
    public string Image => "k8s-consul:" + Commit;

    /// <summary>The folder of its Helm chart.</summary>
    public string Chart => Path.Combine(Testbed.Folder, "release-" + Commit, "charts", "k8s-consul");

    private static Release FromVariable(string name)
    {
        string prefix = $"export {name}=";
        string line = File.ReadLines(Checkout.File("tests/testbed/lib.sh"))
            .Single(candidate => candidate.StartsWith(prefix, StringComparison.Ordinal));
        return new Release(line[prefix.Length..]);
    }
}
