namespace K8sConsul.Mesh;

/// <summary>The field <c>PrioritizeByLocality</c> of <c>proxy-defaults</c> and of a resolver.</summary>
[MeshRecord]
public sealed partial record LocalityPriority
{
    /// <summary>Callers prefer the instances in their own zone, and then those in their own region.</summary>
    public const string Failover = "failover";

    [Values(typeof(LocalityModes))]
    public string Mode { get; init; } = string.Empty;

    /// <summary>Release 2.0 accepts the field without a mode, and drops it. Such a write must not wait for an upgrade.</summary>
    internal static LocalityPriority? Normalize(LocalityPriority? priority) => priority is { Mode.Length: > 0 } ? priority : null;
}
