using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;

namespace K8sConsul.Cli.Commands.Kv.History;

/// <summary>A command that shows a difference, and then writes it by check-and-set.</summary>
internal abstract class WritingCommand : KeyCommand
{
    private readonly Flag<bool> _brief;
    private readonly Flag<bool> _dryRun;
    private readonly Flag<string> _message;
    private readonly Flag<bool> _split;

    protected WritingCommand(Terminal terminal)
        : base(terminal)
    {
        _brief = Flags.Bool("brief", "Name the keys that change, but do not show their values.");
        _dryRun = Flags.Bool("dry-run", "Show the difference, and change nothing.");
        _message = KvMessageFlag.AddTo(Flags);
        _split = Flags.Bool("split", "Allow several transactions. Readers can then see a part of the change, and it can stop halfway.");
    }

    /// <summary>What the command does, such as "rollback".</summary>
    protected abstract string Noun { get; }

    /// <summary>What a key is afterwards, such as "rolled back".</summary>
    protected abstract string Participle { get; }

    protected virtual bool IsDryRun => _dryRun.Value;

    /// <summary>Only a dry run may be stale, because a plan from old data would leave out the keys that have changed since.</summary>
    protected QueryOptions ReadOptions => IsDryRun ? Http.Query : QueryOptions.None;

    protected void Show(KeyWrites writes)
    {
        foreach (KeyChange change in writes.Changes)
        {
            Terminal.Print(_brief.Value ? change.Heading : change.Describe() + "\n", ValueDifference.Highlights);
        }
    }

    /// <summary>Carries out writes that were shown, unless this is a dry run.</summary>
    /// <param name="scope">Follows the number of keys in the last message, such as "in app/".</param>
    protected int Write(ConsulClient client, KeyWrites writes, string scope)
    {
        string count = KeyNames.Count(writes.Changes.Count);
        if (writes.Transactions.Count > 1 && !_split.Value)
        {
            return Fail($"{FailedText}: {count} need {writes.Transactions.Count} transactions. "
                + $"Add -split to allow a {Noun} that is not atomic");
        }

        if (IsDryRun)
        {
            Terminal.Print($"Dry run: the {Noun} would change {count}.");
            return ExitCode.Success;
        }

        return Apply(client, writes, scope);
    }

    /// <remarks>
    /// Once it has written, the command goes on without the keys that are refused. The writes of a rollback can push versions out of the
    /// history, so its plan may be their last copy. But it deletes nothing after a refused write, which may be a key's new name.
    /// </remarks>
    private int Apply(ConsulClient client, KeyWrites writes, string scope)
    {
        // The history then shows the transactions as one change, which can be undone as a whole.
        string? changeId = writes.Transactions.Count > 1 ? Guid.NewGuid().ToString("N") : null;
        int total = writes.Changes.Count;
        int done = 0;
        bool mayDelete = true;
        for (int i = 0; i < writes.Transactions.Count; i++)
        {
            List<TxnOperation> operations = mayDelete ? writes.Transactions[i] : WithoutDeletions(writes.Transactions[i]);
            while (operations.Count > 0 && TryWrite(client, operations, changeId, out bool isInDoubt) is [var first, ..] errors)
            {
                if (done == 0 && !isInDoubt)
                {
                    return Fail($"{FailedText}: {first.What}");
                }

                List<TxnOperation> others = [.. operations.Where((_, index) => !errors.Exists(error => error.OpIndex == index))];
                if (others.Count == operations.Count)
                {
                    NameKeys(isInDoubt ? "Perhaps" : "Not", operations);
                    NameKeys("Not", writes.Transactions.Skip(i + 1).SelectMany(static later => later));
                    string doubt = isInDoubt ? $", and perhaps {operations.Count} more" : string.Empty;
                    int code = Fail($"Error! The {Noun} {scope} stopped after {done} of {total} keys{doubt}: {first.What}");
                    Terminal.Hint("Run the command again for the remaining keys.");
                    return code;
                }

                errors.ForEach(error => Terminal.Error($"Error! {error.What}"));
                mayDelete &= operations.Except(others).All(IsDeletion);
                operations = mayDelete ? others : WithoutDeletions(others);
            }

            done += operations.Count;
        }

        string past = char.ToUpperInvariant(Participle[0]) + Participle[1..];
        if (done < total)
        {
            return Fail($"Error! {past} only {done} of {total} keys {scope}");
        }

        Terminal.Print($"Success! {past} {KeyNames.Count(done)} {scope}.");
        return ExitCode.Success;
    }

    private static bool IsDeletion(TxnOperation operation) => operation.KV!.Verb == KeyChange.DeleteVerb;

    private List<TxnOperation> WithoutDeletions(List<TxnOperation> operations)
    {
        NameKeys("Not", operations.Where(IsDeletion));
        return operations.FindAll(static operation => !IsDeletion(operation));
    }

    private void NameKeys(string outcome, IEnumerable<TxnOperation> operations)
    {
        foreach (TxnOperation operation in operations)
        {
            Terminal.Error($"{outcome} {Participle}: {PrintableText.Line(operation.KV!.Key)}");
        }
    }

    /// <summary>Sets <paramref name="isInDoubt"/> if a request has failed in a way that does not tell whether it was applied.</summary>
    /// <returns>Empty after a success. An error of the whole request has the index of no operation.</returns>
    private List<TxnError> TryWrite(ConsulClient client, List<TxnOperation> transaction, string? changeId, out bool isInDoubt)
    {
        isInDoubt = false;
        TxnKvOperation? large = transaction is [var only] && !KeyWrites.FitsTransaction(only) ? only.KV : null;
        try
        {
            if (large is null)
            {
                return Receive(client, TxnApi.Apply(transaction).WithMessage(_message.Value).With("change-id", changeId)).Errors ?? [];
            }

            // The route for a TTL refuses the change ID before release 2.4. A message needs that release anyway.
            string? id = large.TTL is null || _message.Value.Length > 0 ? changeId : null;
            return Receive(client, PlainWrite(large).WithMessage(_message.Value).With("change-id", id))
                ? []
                : [new TxnError { What = $"failed to set key {GoText.Quote(large.Key)}, index is stale" }];
        }
        catch (ConsulException failure)
        {
            isInDoubt = failure.StatusCode is < 400 or >= 500 && failure.Code != RefusalCode.UpgradeRequired;
            string subject = large is null ? string.Empty : $"failed to set key {GoText.Quote(large.Key)}: ";
            return [new TxnError { OpIndex = -1, What = subject + failure.MessageWithBody }];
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
