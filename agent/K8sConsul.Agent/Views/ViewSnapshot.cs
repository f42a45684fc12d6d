namespace K8sConsul.Agent.Views;

/// <summary>The content of a view at one index. Immutable.</summary>
internal sealed class ViewSnapshot<T>(IEnumerable<T> records)
{
    /// <summary>In the server's order. Built at the first read, so that an update costs only what it changes.</summary>
    public IReadOnlyList<T> Records => field ??= [.. records];

    public required ulong Index { get; init; }

    public required bool IsFilteredByAcls { get; init; }

    /// <summary>Counts the view's snapshots.</summary>
    public required long Version { get; init; }

    /// <summary>A hash of the records. A restore or an ACL change alters them without raising the index.</summary>
    public required long Digest { get; init; }
}
