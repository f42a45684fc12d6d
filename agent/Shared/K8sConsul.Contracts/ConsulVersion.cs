namespace K8sConsul.Contracts;

/// <summary>What this program says about itself to clients and peers: the Consul release it is compatible with.</summary>
public static class ConsulVersion
{
    /// <summary>The API level. Clients and installers choose features by it.</summary>
    public const string Number = "1.22.0";

    /// <summary>The release of K8sConsul itself.</summary>
    public const string Product = "2.5.0";

    /// <summary>Builds are reproducible and record no date. This is Go's zero time.</summary>
    public const string BuildDate = "0001-01-01T00:00:00Z";

    /// <summary>Spoken by default among agents.</summary>
    public const int Protocol = 2;

    public const int ProtocolMin = 2;

    public const int ProtocolMax = 3;

    /// <summary>The commit that the program was built from; empty if the build did not know it.</summary>
    /// <remarks>A runtime option that the program's project sets, so that a new commit recompiles no assembly.</remarks>
    public static string Revision => AppContext.GetData("K8sConsul.Revision") as string ?? string.Empty;
}
