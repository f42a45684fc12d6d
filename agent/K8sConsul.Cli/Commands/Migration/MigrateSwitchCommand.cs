using K8sConsul.Cli.Commands.Handlers;
using K8sConsul.Cli.GoFlags;
using K8sConsul.Contracts.Api;
using K8sConsul.MessagePack;
using K8sConsul.Server.Relaying;
using K8sConsul.State.Migration;
using K8sConsul.State.Records;
using K8sConsul.Timing;

namespace K8sConsul.Cli.Commands.Migration;

/// <summary>Moves the data between a relaying cluster and its source. The servers keep every step safe, so it may die at any one.</summary>
internal sealed class MigrateSwitchCommand : MigrateCommand
{
    private readonly TargetFlags _target;
    private readonly AcceptedLosses _accepted;
    private readonly ListFlag<string> _lateNodes;
    private readonly Flag<bool> _overwrite;
    private readonly Flag<bool> _dryRun;
    private readonly Flag<TimeSpan> _holdTimeout;

    /// <summary>Set before the commit is sent, because the switch may happen although its response is lost.</summary>
    private volatile SentCommit? _commit;

    public MigrateSwitchCommand(Terminal terminal)
        : base(terminal)
    {
        _target = new TargetFlags(Flags);
        _accepted = new AcceptedLosses(Flags);
        _lateNodes = Flags.Strings("late-node", "The `name` of a HashiCorp client that will move after the switch. May be repeated.");
        _overwrite = Flags.Bool("overwrite", "On the way back, replace the target's state even if it has data. That data is lost.");
        _dryRun = Flags.Bool("dry-run", "Only check and rehearse. Nothing is held or changed.");
        _holdTimeout = Flags.Duration("hold-timeout", "How long writes may wait, at most 55s. Default: 30s.", TimeSpan.FromSeconds(30));
    }

    protected override string UsageText => """
        Usage: consul migrate switch [options] -target-http-addr=ADDRESS

          Moves the data from HashiCorp's servers to the K8sConsul servers that relay
          to them. Writes wait while it is copied and compared, and reads go on. If the
          source runs K8sConsul, the data moves back, and those servers relay again.

          The HTTP API options are for the source, the -target options for the target.
          Only the way back needs a token of the target.

          The exit code is 0 after a switch, 2 if it was refused or the sides differ,
          and 1 on errors. An error that follows the switch says so.

              $ consul migrate switch -http-addr=old:8500 -target-http-addr=new:8500

        """;

    protected override int Migrate(IReadOnlyList<string> arguments)
    {
        if (HasTooMany(arguments, 0))
        {
            return ExitCode.Failure;
        }

        using var sides = new SwitchSides(Http.ToOptions(Terminal), _target.ToOptions(Terminal));
        MigrationStatus status = Check(sides);
        Progress($"Rehearsing the copy of {sides.From}");
        long started = Terminal.Clock.GetTimestamp();
        Inventory expected = sides.Convert(sides.Source.SaveComplete(sides.From), Findings).Expected;
        SwitchRules.CheckDuration(Terminal.Clock.GetElapsedTime(started), _holdTimeout.Value, Findings);
        if (!Report(_accepted))
        {
            return StopForFindings();
        }

        if (sides.IsBack
            && !_overwrite.Value
            && PrintItems(Comparison.DataOf(sides.Replaced.ToInventory(), expected).Select(static id => $"On the target: {id}")))
        {
            return Stop("The target has data. Nothing was changed. Use empty servers, or discard that data with -overwrite.");
        }

        PrintCounts(expected.Ids);
        if (_dryRun.Value)
        {
            Progress("Nothing stands in the way of the switch. Nothing was changed.");
            return ExitCode.Success;
        }

        return Switch(sides, status.Stage);
    }

    private MigrationStatus Check(SwitchSides sides)
    {
        if (sides.From.IsK8sConsul == sides.To.IsK8sConsul || !(sides.From.HasSource || sides.To.HasSource))
        {
            throw new CommandFailedException("One side must run HashiCorp's Consul, and the other K8sConsul with migration.source.");
        }

        MigrationStatus status = sides.Ours.ReadMigration();
        List<string> peers = sides.Theirs.Send("listing the servers of", StatusApi.Peers());
        SwitchRules.Check(status, sides.IsBack, peers, _lateNodes.Values, Findings);
        sides.Source.CheckTopology(sides.From, Findings);
        sides.From.CheckTarget(sides.To, Findings);
        return status;
    }

    private int Switch(SwitchSides sides, ulong stage)
    {
        int exitCode = HoldAndCopy(sides, stage);
        if (exitCode != ExitCode.Success && Release(sides, hold: stage + 1))
        {
            Terminal.Error("There was no switch. The source still has the data, and writes go on.");
            return exitCode;
        }

        // On the way back, our leader lets no session expire during the hold.
        exitCode = !sides.IsBack && _commit is { } commit ? EndRevivedSessions(sides, commit) : ExitCode.Success;
        Progress(sides.IsBack
            ? "HashiCorp's servers have the data, and ours relay to them. Clients can now move back."
            : "K8sConsul's servers have the data. Run 'consul migrate finish', then stop the old servers.");
        return exitCode;
    }

    /// <summary>An interrupt abandons the copy, whose calls cannot be cancelled. The servers refuse its commit after the release.</summary>
    private int HoldAndCopy(SwitchSides sides, ulong stage)
    {
        using var signals = new StopSignals();
        Progress("Holding writes");
        sides.Ours.Send("holding the writes of", MigrationApi.Hold(stage, _holdTimeout.Value));
        try
        {
            Task<int> copy = LongWork.RunAsync(() => CopyAndCommit(sides, hold: stage + 1), signals.Token);
            return copy.WaitAsync(signals.Token).GetAwaiter().GetResult();
        }
        catch (OperationCanceledException) when (signals.Token.IsCancellationRequested)
        {
            return Fail("Interrupted. Releasing the writes.");
        }
        catch (Exception failure) when (failure is CommandFailedException or MsgPackFormatException)
        {
            return Fail(failure.Message);
        }
    }

    private int CopyAndCommit(SwitchSides sides, ulong hold)
    {
        var findings = new Findings();
        StateArchive original = sides.Source.SaveComplete(sides.From);
        (StateArchive copy, Inventory expected) = sides.Convert(original, findings);
        if (PrintItems(findings.All.Where(IsObstacle).Select(static finding => finding.ToString())))
        {
            return Stop("These findings are new since the rehearsal.");
        }

        // The target's leader keeps the nodes of its members and their serfHealth up to date.
        Progress($"Restoring it on {sides.To}");
        if (PrintItems(expected.NotIn(sides.Restore(copy, hold, Terminal.Clock.GetUtcNow()))
            .Where(found => !IsKeptByLeader(found.Id, expected))
            .Select(static found => $"Differs on the target: {found.Id}: {found.What}")))
        {
            return Stop("The target differs from the snapshot.");
        }

        Progress("Checking the source for writes since the snapshot");
        Inventory present = sides.Source.SaveComplete(sides.From).ToInventory();
        List<string> writes = [.. Comparison.Writes(original.ToInventory(), present).Select(static id => $"Written: {id}")];
        if (writes.Count > 0)
        {
            // After the end of the hold, the writes of our own agents would look like direct ones.
            sides.RequireHold(hold);
            PrintItems(writes);
            return Stop("A program writes to the source directly, or a session or a token has expired. Stop any writer, and run again.");
        }

        _commit = new SentCommit(original, Terminal.Clock.GetTimestamp());
        sides.Ours.Send("committing the switch at", MigrationApi.Commit(hold, original.LastIndex));
        return ExitCode.Success;
    }

    private int EndRevivedSessions(SwitchSides sides, SentCommit commit)
    {
        try
        {
            sides.EndRevivedSessions(commit.Copied, () => Terminal.Clock.GetElapsedTime(commit.SentAt));
            return ExitCode.Success;
        }
        catch (CommandFailedException failure)
        {
            return Fail($"{failure.Message}\nThe switch is done, but a session that ended just before it may hold its locks again.");
        }
    }

    private static bool IsKeptByLeader(ItemId id, Inventory state) =>
        state.HasAgent(id.Node) && id is { Kind: ItemId.NodeKind } or { Kind: ItemId.Check, Name: CheckRecord.SerfHealthId };

    private bool IsObstacle(Finding finding) =>
        finding.Severity == Severity.Blocker || (finding.Severity == Severity.Loss && !_accepted.Accepts(finding));

    /// <returns>False if the switch has happened nevertheless, because the failure came after its commit.</returns>
    private static bool Release(SwitchSides sides, ulong hold)
    {
        try
        {
            sides.Ours.Send("releasing the writes of", MigrationApi.Release(hold));
            return sides.Ours.ReadMigration().UsesSource != sides.IsBack;
        }
        catch (CommandFailedException failure)
        {
            throw new CommandFailedException(
                $"{failure.Message}\nThe hold ends by itself. Keep all servers running until 'consul status' shows the mode.", failure);
        }
    }

    private sealed record SentCommit(StateArchive Copied, long SentAt);
}
