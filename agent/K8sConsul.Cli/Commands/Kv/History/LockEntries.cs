using K8sConsul.Contracts.Model;
using K8sConsul.State.Records;

namespace K8sConsul.Cli.Commands.Kv.History;

/// <summary>Tells the entries that a rollback and a sync leave alone from the settings.</summary>
internal static class LockEntries
{
    /// <inheritdoc cref="KvRecord.IsLock"/>
    public static bool IsLock(this KvPair entry) => entry.Session is { Length: > 0 } || LockFlags.Contains(entry.Flags);

    /// <inheritdoc cref="KvRecord.IsSetting"/>
    public static bool IsSetting(this KvPair entry) => !entry.IsLock() && entry.LockIndex == 0;
}
