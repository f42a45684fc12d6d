using System.Text.Json;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;

namespace K8sConsul.Cli.Commands.Kv.History;

/// <summary>The writes that return keys to their state at an earlier index, or the reason why there are none. Pure.</summary>
/// <remarks>
/// Each write checks the index at which its key was read. A lock changes that index too, so no write overwrites a later change or a lock.
/// </remarks>
internal sealed class RollbackPlan
{
    /// <summary>The servers' limit for one transaction.</summary>
    public const int OperationsMax = 128;

    /// <summary>The default of <c>limits.txn_max_req_len</c>, which applies to the JSON.</summary>
    public const int BytesMax = 512 * 1024;

    private const int NamedKeysMax = 5;

    /// <param name="pages">All pages of the changed keys at the index.</param>
    /// <param name="isPartial">Whether keys whose earlier state is not known are left as they are, and are no reason to refuse.</param>
    public RollbackPlan(IReadOnlyList<KvPastPage> pages, bool isPartial = false)
    {
        // Deletions come last, so that a renamed setting is never missing between two transactions.
        KvPastEntry[] changes = [.. pages.SelectMany(static page => page.Keys).Where(static key => key.Changed).OrderBy(IsDeletion)];
        IsComplete = pages.All(static page => page.Complete);
        KvPastEntry[] known = Array.FindAll(changes, static change => change.Known);
        Gap = FindGap(changes, IsComplete);
        Refusal = Gap is not null && !isPartial ? $"{Gap}. Choose a later index, or other keys" : FindLock(known);
        Changes = Refusal is null ? known : [];
        Excluded = [.. pages.SelectMany(static page => page.Excluded).Distinct(StringComparer.Ordinal)];
        Transactions = Divide(Changes.Select(OperationOf));
    }

    /// <summary>Whether the history knows which keys existed at the index.</summary>
    public bool IsComplete { get; }

    /// <summary>What the history lacks for a whole rollback; null if it lacks nothing.</summary>
    public string? Gap { get; }

    /// <summary>Null if the rollback is possible. Otherwise the plan has no changes.</summary>
    public string? Refusal { get; }

    /// <summary>In the order of the writes.</summary>
    public IReadOnlyList<KvPastEntry> Changes { get; }

    /// <summary>The prefixes that have no history, and are left as they are.</summary>
    public IReadOnlyList<string> Excluded { get; }

    /// <summary>An operation that is too large for any transaction stands alone. See <see cref="FitsTransaction"/>.</summary>
    public IReadOnlyList<List<TxnOperation>> Transactions { get; }

    /// <summary>The largest values do not fit in base64, and need a plain write.</summary>
    public static bool FitsTransaction(TxnOperation operation) => 1 + SizeOf(operation) <= BytesMax;

    /// <summary>The heading begins with a fixed word, so that no key can pass for a changed line.</summary>
    public static string Describe(KvPastEntry change)
    {
        string key = PrintableText.Line(change.Key);
        List<string> lines = ValueDifference.Between(change.Current?.Value, change.Value);
        if (!change.Exists)
        {
            return string.Join('\n', lines.Prepend($"Delete {key}"));
        }

        lines.AddRange(ValueDifference.OfFlags(change.Current?.Flags ?? 0, change.Flags));
        if (change.TTL.Length > 0)
        {
            lines.Add($"It expires {PrintableText.Line(change.TTL)} after the rollback.");
        }
        else if (lines.Count == 0 && change.Current is not null)
        {
            lines.Add("It no longer expires.");
        }

        return string.Join('\n', lines.Prepend($"{(change.Current is null ? "Create" : "Change")} {key}"));
    }

    private static bool IsDeletion(KvPastEntry change) => !change.Exists;

    private static string? FindGap(KvPastEntry[] changes, bool isComplete)
    {
        if (Array.FindAll(changes, static change => !change.Known) is { Length: > 0 } unknown)
        {
            return $"the history does not have the state of {NamesOf(unknown)} at that index";
        }

        return isComplete ? null : "the history does not reach back to that index for all keys";
    }

    private static string? FindLock(KvPastEntry[] changes)
    {
        if (Array.FindAll(changes, static change => change.Current is { Session.Length: > 0 }) is { Length: > 0 } locked)
        {
            return $"a session holds a lock on {NamesOf(locked)}. Release it first, or choose other keys";
        }

        return null;
    }

    private static string NamesOf(KvPastEntry[] keys)
    {
        string names = string.Join(", ", keys.Take(NamedKeysMax).Select(static key => GoText.Quote(key.Key)));
        return keys.Length > NamedKeysMax ? $"{names} and {keys.Length - NamedKeysMax} more" : names;
    }

    private static TxnOperation OperationOf(KvPastEntry change)
    {
        // The index 0 requires that the key does not exist.
        var operation = new TxnKvOperation { Verb = "delete-cas", Key = change.Key, Index = change.Current?.ModifyIndex ?? 0 };
        if (change.Exists)
        {
            operation.Verb = "cas";
            operation.Value = change.Value;
            operation.Flags = change.Flags;
            operation.TTL = change.TTL.Length > 0 ? change.TTL : null;
        }

        return new TxnOperation { KV = operation };
    }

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
