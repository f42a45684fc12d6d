using K8sConsul.Cli.Commands.Kv.History;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands.Kv.Sync;

/// <summary>The state of the settings under a prefix, as the verb <c>check-settings</c> compares it. Each change gives another.</summary>
internal sealed record SettingsCheck(string Prefix, ulong Index, int Count)
{
    /// <param name="entries">All that the prefix has, also those that a sync excludes.</param>
    public static SettingsCheck Of(string prefix, List<KvPair> entries)
    {
        List<KvPair> settings = entries.FindAll(static entry => entry.IsSetting());
        return new SettingsCheck(prefix, settings.MaxBy(static entry => entry.ModifyIndex)?.ModifyIndex ?? 0, settings.Count);
    }

    public TxnOperation ToOperation() => new()
    {
        KV = new TxnKvOperation { Verb = State.Commands.TxnSettingsCheck.Name, Key = Prefix, Index = Index, Count = (ulong)Count },
    };
}
