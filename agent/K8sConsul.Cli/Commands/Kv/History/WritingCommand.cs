using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;

namespace K8sConsul.Cli.Commands.Kv.History;

/// <summary>A command that shows a difference, and then writes it by check-and-set.</summary>
internal abstract class WritingCommand : KeyCommand
{
    /// <summary>The index of an error of the check, which stands before the first write.</summary>
    private const int CheckIndex = -1;

    /// <summary>The index of an error of the whole request.</summary>
    private const int NoIndex = -2;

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

    private string Past => char.ToUpperInvariant(Participle[0]) + Participle[1..];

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
        if (StopBeforeWriting(writes) is { } code)
        {
            return code;
        }

        WriteOutcome outcome = Apply(client, writes, scope, check: null);
        return outcome.Failure is null ? ReportSuccess(outcome.Done, scope) : ReportFailure(outcome);
    }

    /// <returns>The exit code of a dry run, or of writes that need <c>-split</c>. Null if they may be applied.</returns>
    protected int? StopBeforeWriting(KeyWrites writes)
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

        return null;
    }

    /// <param name="check">An operation that goes before the writes, which must then be one transaction.</param>
    /// <remarks>
    /// Once it has written, the command goes on without the keys that are refused. The writes of a rollback can push versions out of the
    /// history, so its plan may be their last copy. But it deletes nothing after a refused write, which may be a key's new name.
    /// </remarks>
    protected WriteOutcome Apply(ConsulClient client, KeyWrites writes, string scope, TxnOperation? check)
    {
        // The history then shows the transactions as one change, which can be undone as a whole.
        string? changeId = writes.Transactions.Count > 1 ? Guid.NewGuid().ToString("N") : null;
        int total = writes.Changes.Count;
        var outcome = new WriteOutcome();
        bool mayDelete = true;
        for (int i = 0; i < writes.Transactions.Count; i++)
        {
            List<TxnOperation> operations = mayDelete ? writes.Transactions[i] : WithoutDeletions(writes.Transactions[i], outcome);
            while (operations.Count > 0 && TryWrite(client, operations, check, changeId, out bool isInDoubt) is [var first, ..] errors)
            {
                List<TxnOperation> others = [.. operations.Where((_, index) => !errors.Exists(error => error.OpIndex == index))];
                outcome.Refused.AddRange(operations.Except(others).Select(static operation => operation.KV!));
                if (outcome.Done == 0 && !isInDoubt)
                {
                    outcome.IsCheckRefused = first.OpIndex == CheckIndex;
                    outcome.Failure = $"{FailedText}: {first.What}";
                    return outcome;
                }

                if (others.Count == operations.Count)
                {
                    NameKeys(isInDoubt ? "Perhaps" : "Not", operations, outcome);
                    NameKeys("Not", writes.Transactions.Skip(i + 1).SelectMany(static later => later), outcome);
                    string doubt = isInDoubt ? $", and perhaps {operations.Count} more" : string.Empty;
                    outcome.Failure = $"Error! The {Noun} {scope} stopped after {outcome.Done} of {total} keys{doubt}: {first.What}";
                    outcome.HasStoppedHalfway = true;
                    return outcome;
                }

                outcome.Details.AddRange(errors.Select(static error => $"Error! {error.What}"));
                mayDelete &= operations.Except(others).All(IsDeletion);
                operations = mayDelete ? others : WithoutDeletions(others, outcome);
            }

            outcome.Done += operations.Count;
        }

        outcome.Failure = outcome.Done < total ? $"Error! {Past} only {outcome.Done} of {total} keys {scope}" : null;
        return outcome;
    }

    protected int ReportSuccess(int keys, string scope)
    {
        Terminal.Print($"Success! {Past} {KeyNames.Count(keys)} {scope}.");
        return ExitCode.Success;
    }

    protected int ReportFailure(WriteOutcome outcome)
    {
        outcome.Details.ForEach(line => Terminal.Error(line));
        int code = Fail(outcome.Failure!);
        if (outcome.HasStoppedHalfway)
        {
            Terminal.Hint("Run the command again for the remaining keys.");
        }

        return code;
    }

    private static bool IsDeletion(TxnOperation operation) => operation.KV!.Verb == KeyChange.DeleteVerb;

    private List<TxnOperation> WithoutDeletions(List<TxnOperation> operations, WriteOutcome outcome)
    {
        NameKeys("Not", operations.Where(IsDeletion), outcome);
        return operations.FindAll(static operation => !IsDeletion(operation));
    }

    private void NameKeys(string adverb, IEnumerable<TxnOperation> operations, WriteOutcome outcome) =>
        outcome.Details.AddRange(operations.Select(operation => $"{adverb} {Participle}: {PrintableText.Line(operation.KV!.Key)}"));

    /// <summary>Sets <paramref name="isInDoubt"/> if a request has failed in a way that does not tell whether it was applied.</summary>
    /// <returns>Empty after a success. An error has the index of its write, <see cref="CheckIndex"/> or <see cref="NoIndex"/>.</returns>
    private List<TxnError> TryWrite(
        ConsulClient client, List<TxnOperation> transaction, TxnOperation? check, string? changeId, out bool isInDoubt)
    {
        isInDoubt = false;
        TxnKvOperation? large = transaction is [var only] && !KeyWrites.FitsTransaction(only) ? only.KV : null;
        try
        {
            if (large is null)
            {
                ConsulRequest<TxnResponse> request = TxnApi.Apply(check is null ? transaction : [check, .. transaction]);
                List<TxnError> errors = Receive(client, request.WithMessage(_message.Value).With("change-id", changeId)).Errors ?? [];
                int before = check is null ? 0 : 1;
                return errors.ConvertAll(error => new TxnError { OpIndex = error.OpIndex - before, What = error.What });
            }

            // The route for a TTL refuses the change ID before release 2.4. A message needs that release anyway.
            string? id = large.TTL is null || _message.Value.Length > 0 ? changeId : null;
            return Receive(client, PlainWrite(large).WithMessage(_message.Value).With("change-id", id))
                ? []
                : [new TxnError { What = $"failed to set key {GoText.Quote(large.Key)}, index is stale" }];
        }
        catch (ConsulException failure) when (check is not null && failure.StatusCode is 400 or 413)
        {
            // Older servers do not know the fields of the check, and it may take the request beyond a limit.
            return [new TxnError { OpIndex = CheckIndex, What = failure.MessageWithBody }];
        }
        catch (ConsulException failure)
        {
            isInDoubt = failure.StatusCode is < 400 or >= 500 && failure.Code != RefusalCode.UpgradeRequired;
            string subject = large is null ? string.Empty : $"failed to set key {GoText.Quote(large.Key)}: ";
            return [new TxnError { OpIndex = NoIndex, What = subject + failure.MessageWithBody }];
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
