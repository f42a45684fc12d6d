using K8sConsul.Cli.Hints;
using K8sConsul.Go;
using K8sConsul.MessagePack;
using K8sConsul.State.Migration;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>What the subcommands of <c>consul migrate</c> share.</summary>
internal abstract class MigrateCommand(Terminal terminal) : ClientCommand(terminal, ClientFlagSets.Client)
{
    /// <summary>The exit code when the command worked, and found something that the user must resolve.</summary>
    protected const int Unresolved = 2;

    private const int ListedItemsMax = 50;

    private readonly long _started = terminal.Clock.GetTimestamp();

    protected Findings Findings { get; } = new();

    protected sealed override int Execute(IReadOnlyList<string> arguments)
    {
        try
        {
            return Migrate(arguments);
        }
        catch (CommandFailedException failure)
        {
            return Fail(failure);
        }
        catch (MsgPackFormatException failure)
        {
            return Fail($"Error decoding the snapshot: {failure.Message}");
        }
    }

    protected abstract int Migrate(IReadOnlyList<string> arguments);

    /// <summary>Prints the findings.</summary>
    /// <returns>Whether they let the migration go ahead.</returns>
    protected bool Report(AcceptedLosses accepted) => Report(accepted, PrintText);

    /// <inheritdoc cref="Report(AcceptedLosses)"/>
    protected bool Report(AcceptedLosses accepted, Action<string> print)
    {
        List<Finding> losses = [.. Findings.All.Where(static finding => finding.Severity == Severity.Loss)];
        foreach (string id in accepted.Ids.Except(losses.Select(static loss => loss.Id), StringComparer.Ordinal))
        {
            Findings.Add(Severity.Note, $"no loss has the ID {GoText.Quote(id)}");
        }

        foreach (Finding finding in Findings.All)
        {
            string state = accepted.Accepts(finding) ? ", accepted" : string.Empty;
            print(finding.Severity == Severity.Loss ? $"{finding} [{finding.Id}{state}]" : finding.ToString());
        }

        return !Findings.Has(Severity.Blocker) && losses.TrueForAll(accepted.Accepts);
    }

    /// <summary>Prints a line of the text format, which a JSON document replaces.</summary>
    protected void PrintText(string line)
    {
        if (!WantsJson)
        {
            Terminal.Print(line);
        }
    }

    /// <summary>Prints a failure, with a hint that names the flags of its side.</summary>
    /// <param name="consequence">A further line, or null.</param>
    protected int Fail(CommandFailedException failure, string? consequence = null)
    {
        Terminal.Advisor = message => ErrorHints.For(message, canReadStale: false, flags: failure.Flags);
        return Fail(consequence is null ? failure.Message : $"{failure.Message}\n{consequence}");
    }

    protected int Stop(string message)
    {
        Terminal.Error(message);
        return Unresolved;
    }

    protected int StopForFindings() => Stop(Findings.Has(Severity.Blocker)
        ? "Nothing was changed. Resolve the blockers first."
        : "Nothing was changed. Resolve the losses, or accept each with -accept-loss=ID, or all with -accept-losses.");

    protected void PrintCounts(IEnumerable<ItemId> items)
    {
        foreach ((string kind, int count) in items.CountBy(static id => id.Kind, StringComparer.Ordinal))
        {
            PrintText(FormattableString.Invariant($"{count,9}  {kind}"));
        }
    }

    /// <returns>Whether there were any.</returns>
    protected bool PrintItems(IEnumerable<string> lines)
    {
        List<string> all = [.. lines];
        foreach (string line in all.Take(ListedItemsMax))
        {
            Terminal.PrintLine(line);
        }

        if (all.Count > ListedItemsMax)
        {
            Terminal.Print(FormattableString.Invariant($"... and {all.Count - ListedItemsMax} more"));
        }

        return all.Count > 0;
    }

    protected void Progress(string step) =>
        Terminal.Print(FormattableString.Invariant($"[{Terminal.Clock.GetElapsedTime(_started).TotalSeconds,5:0.0}s] {step}"));
}
