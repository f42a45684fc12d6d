using System.Text.Json;
using K8sConsul.Contracts.Model;

namespace K8sConsul.Cli.Commands.Kv.History;

/// <summary>The changes of a rollback or a sync, in the order of their writes, and divided into transactions. Pure.</summary>
internal sealed class KeyWrites
{
    /// <summary>The servers' limit for one transaction.</summary>
    public const int OperationsMax = 128;

    /// <summary>The default of <c>limits.txn_max_req_len</c>, which applies to the JSON.</summary>
    public const int BytesMax = 512 * 1024;

    public KeyWrites(IEnumerable<KeyChange> changes)
    {
        // Deletions come last, so that a renamed setting is never missing between two transactions. The largest value that needs a
        // request of its own comes first, so that the servers refuse it before anything is written.
        Changes = [.. changes.OrderBy(static change => change.IsDeletion).ThenByDescending(BytesIfAlone)];
        Transactions = Divide(Changes.Select(static change => change.ToOperation()));
    }

    public IReadOnlyList<KeyChange> Changes { get; }

    /// <summary>An operation that is too large for any transaction stands alone. See <see cref="FitsTransaction"/>.</summary>
    public IReadOnlyList<List<TxnOperation>> Transactions { get; }

    public bool IsOneTransaction => Transactions is [[var first, ..]] && FitsTransaction(first);

    /// <summary>Whether both would write the same keys, and have read them at the same indexes.</summary>
    public bool HasSameBasis(KeyWrites other) => Basis().SequenceEqual(other.Basis());

    /// <summary>The largest values do not fit in base64, and need a plain write.</summary>
    public static bool FitsTransaction(TxnOperation operation) => 1 + SizeOf(operation) <= BytesMax;

    private IEnumerable<(string, ulong?)> Basis() => Changes.Select(static change => (change.Key, change.Current?.ModifyIndex));

    private static int BytesIfAlone(KeyChange change) => FitsTransaction(change.ToOperation()) ? 0 : change.Value?.Length ?? 0;

    private static List<List<TxnOperation>> Divide(IEnumerable<TxnOperation> operations)
    {
        List<List<TxnOperation>> transactions = [];
        long bytes = 0;
        foreach (TxnOperation operation in operations)
        {
            int size = SizeOf(operation);
            if (transactions.Count == 0 || transactions[^1].Count == OperationsMax || bytes + size > BytesMax)
            {
                transactions.Add([]);

                // The opening bracket.
                bytes = 1;
            }

            transactions[^1].Add(operation);
            bytes += size;
        }

        return transactions;
    }

    /// <summary>With the comma or the closing bracket that follows it.</summary>
    private static int SizeOf(TxnOperation operation) =>
        JsonSerializer.SerializeToUtf8Bytes(operation, ConsulJsonContext.Default.TxnOperation).Length + 1;
}
