using K8sConsul.State.Limits;

namespace K8sConsul.State;

public sealed partial class StateSnapshot
{
    /// <inheritdoc cref="MemoryReserve" path="/summary"/>
    public long ReservedBytes => MemoryReserve.BytesOf(_tables);

    /// <summary>The number of keys that sessions hold.</summary>
    public int LockCount => _tables.Tree(Schema.KvBySession).Count;

    /// <summary>About what the agent of a node holds for its own services and checks. It visits each of them.</summary>
    public long RegisteredBytesOf(string node) =>
        ServicesOfNode(node).Concat<object>(ChecksOfNode(node).Checks)
            .Sum(static record => RecordSize.AtAgentBytes + RecordSize.Of(record));

    /// <summary>The size of the value that a change of this key would move into the history.</summary>
    internal int KvRetiredBytes(string key) => KeepsKvHistory(key) ? KvGet(key).Entry?.Value.Length ?? 0 : 0;
}
