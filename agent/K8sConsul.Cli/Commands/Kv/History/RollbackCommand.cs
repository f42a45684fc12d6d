using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;

namespace K8sConsul.Cli.Commands.Kv.History;

internal sealed class RollbackCommand : KeyCommand
{
    private readonly Flag<bool> _dryRun;
    private readonly Flag<bool> _partial;
    private readonly Flag<bool> _recurse;
    private readonly Flag<bool> _split;
    private readonly Flag<ulong> _to;

    public RollbackCommand(Terminal terminal)
        : base(terminal)
    {
        _dryRun = Flags.Bool("dry-run", "Show the difference, and change nothing.");
        _partial = Flags.Bool("partial", "With -recurse: leave the keys whose earlier state is not known, and roll back the others.");
        _recurse = Flags.Bool("recurse", "Roll back all keys with the given prefix. This deletes the keys that were created later.");
        _split = Flags.Bool("split", "Allow several transactions. Readers can then see a part of the rollback, and it can stop halfway.");
        _to = Flags.Uint("to", "The `index` to return to, from \"consul kv history\". The change at that index is kept. Required.");
    }

    protected override string UsageText => """
        Usage: consul kv rollback [options] -to=INDEX KEY_OR_PREFIX

          Returns a key to the state that it had just after an index. The command
          shows the difference, and then writes it in one transaction, which becomes a
          new version. It changes nothing if a key is locked or changes meanwhile, or
          if the history is incomplete.

              $ consul kv rollback -to=844 app/port

          See what a rollback of a folder would change:

              $ consul kv rollback -recurse -dry-run -to=844 app/

        """;

    protected override bool IsPrefix => _recurse.Value;

    protected override string FailedText => "Error! Did not roll back";

    /// <summary>Only a dry run may be stale, because a plan from old data would leave out the keys that have changed since.</summary>
    private QueryOptions ReadOptions => _dryRun.Value ? Http.Query : QueryOptions.None;

    protected override string? FindMistake()
    {
        if (_partial.Value && !_recurse.Value)
        {
            return "-partial needs -recurse";
        }

        return _to.Value == 0 ? "Missing -to. \"consul kv history\" shows the indexes" : null;
    }

    protected override int Execute(ConsulClient client, string key)
    {
        List<KvPastPage> pages = ReadChanges(client, key);
        var plan = new RollbackPlan(pages, _partial.Value);
        if (plan.Refusal is { } refusal)
        {
            Terminal.Error($"{FailedText}: {refusal}");
            if (_recurse.Value && !_partial.Value && plan.Gap is not null)
            {
                Terminal.Hint("-partial rolls back the keys whose earlier state is known.");
            }

            if (_recurse.Value && !plan.IsComplete)
            {
                TellEarliestIndex(client, key);
            }

            return ExitCode.Failure;
        }

        foreach (KvPastEntry change in plan.Changes)
        {
            Terminal.Print(RollbackPlan.Describe(change) + "\n", ValueDifference.Highlights);
        }

        if (plan.Gap is { } gap)
        {
            Warn($"Some keys are left as they are, because {gap}.");
        }

        foreach (string prefix in plan.Excluded)
        {
            Warn($"The keys below {GoText.Quote(prefix)} that have no history are left as they are.");
        }

        if (plan.Transactions.Count > 1 && !_split.Value)
        {
            return Fail($"{FailedText}: {Count(plan.Changes.Count)} need {plan.Transactions.Count} transactions. "
                + "Add -split to allow a rollback that is not atomic");
        }

        if (plan.Changes.Count == 0)
        {
            string which = plan.Gap is null ? "key" : "other key";
            Terminal.Print($"Nothing to roll back: no {which} differs from its state at index {_to.Value}.");
            return ExitCode.Success;
        }

        if (_dryRun.Value)
        {
            Terminal.Print($"Dry run: the rollback would change {Count(plan.Changes.Count)}.");
            return ExitCode.Success;
        }

        return Apply(client, plan, from: pages[0].Index);
    }

    private static string Count(int keys) => keys == 1 ? "1 key" : $"{keys} keys";

    private List<KvPastPage> ReadChanges(ConsulClient client, string key)
    {
        List<KvPastPage> pages = [];
        string after = string.Empty;
        do
        {
            var options = new KvPageOptions { Recurse = _recurse.Value, After = after };
            pages.Add(Receive(client, KvHistoryApi.At(key, _to.Value, options, onlyChanged: true, ReadOptions)));
            after = pages[^1].Next;
        }
        while (after.Length > 0);

        return pages;
    }

    /// <summary>A key's first version is older than its rule, so users will try an index that the prefix as a whole lacks.</summary>
    private void TellEarliestIndex(ConsulClient client, string prefix)
    {
        List<KvRetentionEntry> rules = Receive(client, KvHistoryApi.Rules(prefix, ReadOptions));
        if (rules.Where(static rule => rule.Versions > 0).MaxBy(static rule => rule.CompleteFrom) is { } latest)
        {
            Terminal.Hint($"The earliest index at which all keys of this prefix are known is {latest.CompleteFrom}.");
        }
    }

    /// <remarks>
    /// Once it has written, a rollback goes on without the keys that are refused. Its own writes can push versions out of the history, so
    /// the plan may be their last copy.
    /// </remarks>
    private int Apply(ConsulClient client, RollbackPlan plan, ulong from)
    {
        int done = 0;
        for (int i = 0; i < plan.Transactions.Count; i++)
        {
            List<TxnOperation> operations = plan.Transactions[i];
            while (operations.Count > 0 && TryWrite(client, operations, out bool isInDoubt) is [var first, ..] errors)
            {
                if (done == 0 && !isInDoubt)
                {
                    return Fail($"{FailedText}: {first.What}");
                }

                List<TxnOperation> others = [.. operations.Where((_, index) => !errors.Exists(error => error.OpIndex == index))];
                if (others.Count == operations.Count)
                {
                    NameKeys(isInDoubt ? "Perhaps rolled back" : "Not rolled back", operations);
                    NameKeys("Not rolled back", plan.Transactions.Skip(i + 1).SelectMany(static later => later));
                    return Fail($"Error! The rollback from index {from} stopped after {done} of {plan.Changes.Count} keys: {first.What}");
                }

                errors.ForEach(error => Terminal.Error($"Error! {error.What}"));
                operations = others;
            }

            done += operations.Count;
        }

        if (done < plan.Changes.Count)
        {
            return Fail($"Error! Rolled back only {done} of {plan.Changes.Count} keys from index {from} to index {_to.Value}");
        }

        Terminal.Print($"Success! Rolled back {Count(done)} from index {from} to index {_to.Value}.");
        return ExitCode.Success;
    }

    private void NameKeys(string outcome, IEnumerable<TxnOperation> operations)
    {
        foreach (TxnOperation operation in operations)
        {
            Terminal.Error($"{outcome}: {PrintableText.Line(operation.KV!.Key)}");
        }
    }

    /// <summary>Sets <paramref name="isInDoubt"/> if a request has failed in a way that does not tell whether it was applied.</summary>
    /// <returns>Empty after a success. An error of the whole request has the index of no operation.</returns>
    private List<TxnError> TryWrite(ConsulClient client, List<TxnOperation> transaction, out bool isInDoubt)
    {
        isInDoubt = false;
        try
        {
            if (transaction is [{ KV: { } large } only] && !RollbackPlan.FitsTransaction(only))
            {
                return Receive(client, PlainWrite(large))
                    ? []
                    : [new TxnError { What = $"failed to set key {GoText.Quote(large.Key)}, index is stale" }];
            }

            return Receive(client, TxnApi.Apply(transaction)).Errors ?? [];
        }
        catch (ConsulException failure)
        {
            isInDoubt = failure.StatusCode is < 400 or >= 500;
            return [new TxnError { OpIndex = -1, What = failure.MessageWithBody }];
        }
    }

    private static ConsulRequest<bool> PlainWrite(TxnKvOperation operation)
    {
        var write = new KvWriteOptions { Flags = operation.Flags, CheckIndex = operation.Index };
        if (operation.TTL is null)
        {
            return KvApi.Put(operation.Key, operation.Value, write);
        }

        return GoDuration.TryParse(operation.TTL, out TimeSpan ttl, out string error)
            ? KvHistoryApi.PutWithTtl(operation.Key, operation.Value, ttl, write)
            : throw new ConsulException($"the history has an invalid TTL: {error}");
    }
}
