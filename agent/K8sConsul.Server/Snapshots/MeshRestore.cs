using K8sConsul.Go;
using K8sConsul.State;

namespace K8sConsul.Server.Snapshots;

/// <summary>What the mesh adds to the restore of a snapshot.</summary>
internal static class MeshRestore
{
    /// <summary>One warning for each entry that a write would refuse.</summary>
    public static IEnumerable<string> Warnings(StateSnapshot restored) =>
        from entry in restored.ConfigEntries(string.Empty).Entries
        let error = entry.Normalize().Validate()
        where error is not null
        select $"Warning: the restored {entry.Kind} entry {GoText.Quote(entry.Name)} must be changed or deleted: {error}";
}
