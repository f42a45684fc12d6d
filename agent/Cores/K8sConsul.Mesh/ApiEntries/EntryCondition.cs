namespace K8sConsul.Mesh.ApiEntries;

/// <summary>One item of <c>Status.Conditions</c>.</summary>
[MeshRecord]
public sealed partial record EntryCondition
{
    public string Type { get; init; } = string.Empty;

    public string Status { get; init; } = string.Empty;

    public string Reason { get; init; } = string.Empty;

    public string Message { get; init; } = string.Empty;

    /// <summary>The listener or parent that it is about; null for the whole entry.</summary>
    public EntryReference? Resource { get; init; }
}
