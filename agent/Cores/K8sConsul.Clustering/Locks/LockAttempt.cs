using K8sConsul.State.Commands;

namespace K8sConsul.Clustering.Locks;

/// <summary>An operation that tries to acquire a key.</summary>
/// <param name="OpIndex">Its position in a transaction; zero for a write of one key.</param>
/// <param name="IsFreedFirst">Whether an earlier operation of its transaction releases or deletes the key, or else fails.</param>
public readonly record struct LockAttempt(int OpIndex, string Key, string Session, bool IsFreedFirst)
{
    /// <returns>Null for a command that acquires no key, which is nearly every command.</returns>
    public static List<LockAttempt>? AllOf(StateCommand command) => command switch
    {
        KvCommand { Verb: KvVerb.Lock, Entry: var entry } => [new LockAttempt(0, entry.Key, entry.Session, IsFreedFirst: false)],
        TxnCommand transaction => AllOf(transaction.Operations),
        _ => null,
    };

    private static List<LockAttempt>? AllOf(IReadOnlyList<TxnOperation> operations)
    {
        List<LockAttempt>? attempts = null;
        for (int i = 0; i < operations.Count; i++)
        {
            if (operations[i] is TxnKvOperation { Verb: KvVerb.Lock, Entry: var entry })
            {
                attempts ??= [];
                attempts.Add(new LockAttempt(i, entry.Key, entry.Session, IsFreedBefore(i, operations, entry.Key)));
            }
        }

        return attempts;
    }

    private static bool IsFreedBefore(int position, IReadOnlyList<TxnOperation> operations, string key)
    {
        for (int i = 0; i < position; i++)
        {
            if (operations[i] is TxnKvOperation earlier && Frees(earlier, key))
            {
                return true;
            }
        }

        return false;
    }

    private static bool Frees(TxnKvOperation operation, string key) => operation.Verb switch
    {
        KvVerb.Unlock or KvVerb.Delete or KvVerb.DeleteCas => string.Equals(operation.Entry.Key, key, StringComparison.Ordinal),
        KvVerb.DeleteTree => key.StartsWith(operation.Entry.Key, StringComparison.Ordinal),
        _ => false,
    };
}
