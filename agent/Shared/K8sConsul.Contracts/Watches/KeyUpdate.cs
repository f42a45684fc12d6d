using K8sConsul.Contracts.Model;

namespace K8sConsul.Contracts.Watches;

/// <summary>The result of one read of a <see cref="KeyCopy"/>.</summary>
/// <param name="Keys">What <c>?recurse</c> returns. If Consul has reported no change, it is the former list. Nobody may change it.</param>
/// <param name="ChangeIndex">The index of the last change to the keys. For a deletion, it may be a later index.</param>
internal sealed record KeyUpdate(List<KvPair> Keys, ulong ChangeIndex)
{
    /// <summary>The deletions that Consul has reported. Other keys that have left the list may only be hidden from the token.</summary>
    public IReadOnlyList<string> Deleted { get; init; } = [];

    /// <summary>Consul has rejected the cursor and sent all keys, as it does after a restore or a change of the token's rights.</summary>
    public bool IsReset { get; init; }
}
