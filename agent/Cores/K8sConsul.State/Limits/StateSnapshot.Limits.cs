using K8sConsul.State.Limits;

namespace K8sConsul.State;

public sealed partial class StateSnapshot
{
    /// <inheritdoc cref="MemoryReserve" path="/summary"/>
    public long ReservedBytes => MemoryReserve.BytesOf(_tables);

    /// <summary>The number of keys that sessions hold.</summary>
    public int LockCount => _tables.Tree(Schema.KvBySession).Count;

    /// <summary>The size of the value that a change of this key would move into the history.</summary>
    internal int KvRetiredBytes(string key) => KeepsKvHistory(key) ? KvGet(key).Entry?.Value.Length ?? 0 : 0;
}
