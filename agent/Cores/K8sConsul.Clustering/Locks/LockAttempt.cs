using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.Clustering.Locks;

/// <summary>An operation that tries to acquire a key.</summary>
/// <param name="OpIndex">Its position in a transaction; zero for a write of one key.</param>
/// <param name="FreedBy">The first operation before it in its transaction that releases or deletes the key, if there is one.</param>
public readonly record struct LockAttempt(int OpIndex, string Key, string Session, TxnKvOperation? FreedBy)
{
    /// <summary>Whether its own transaction takes the key from the present holder first.</summary>
    /// <remarks>A <c>delete-cas</c> with another index would succeed only after the holder's end has deleted the key.</remarks>
    public bool Frees(KvRecord held) =>
        FreedBy is not null && (FreedBy.Verb != KvVerb.DeleteCas || FreedBy.Entry.ModifyIndex == held.ModifyIndex);

    /// <returns>Null for a command that acquires no key, which is nearly every command.</returns>
    public static List<LockAttempt>? AllOf(StateCommand command) => command switch
    {
        KvCommand { Verb: KvVerb.Lock, Entry: var entry } => [new LockAttempt(0, entry.Key, entry.Session, FreedBy: null)],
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
                attempts.Add(new LockAttempt(i, entry.Key, entry.Session, FindFreeing(i, operations, entry.Key)));
            }
        }

        return attempts;
    }

    private static TxnKvOperation? FindFreeing(int position, IReadOnlyList<TxnOperation> operations, string key)
    {
        for (int i = 0; i < position; i++)
        {
            if (operations[i] is TxnKvOperation earlier && ReleasesOrDeletes(earlier, key))
            {
                return earlier;
            }
        }

        return null;
    }

    private static bool ReleasesOrDeletes(TxnKvOperation operation, string key) => operation.Verb switch
    {
        KvVerb.Unlock or KvVerb.Delete or KvVerb.DeleteCas => string.Equals(operation.Entry.Key, key, StringComparison.Ordinal),
        KvVerb.DeleteTree => key.StartsWith(operation.Entry.Key, StringComparison.Ordinal),
        _ => false,
    };
}
