using K8sConsul.Cli.Commands.Handlers;
using K8sConsul.Contracts.Api;
using K8sConsul.MessagePack;
using K8sConsul.Server.Relaying;
using K8sConsul.State.Migration;
using K8sConsul.State.Records;
using K8sConsul.Timing;

namespace K8sConsul.Cli.Commands.Migration;

/// <content>What happens while writes wait. Work that does not need the hold belongs to the rehearsal.</content>
internal sealed partial class MigrateSwitchCommand
{
    /// <summary>
    /// Only the two snapshots of the source show every direct write between them. If the first takes this long, the second begins at once,
    /// beside the restore. Otherwise it follows the restore.
    /// </summary>
    private static readonly TimeSpan _watchedTimeMin = TimeSpan.FromSeconds(1);

    /// <summary>Set before the commit is sent, because the switch may happen although its response is lost.</summary>
    private volatile SentCommit? _commit;

    private int Switch(SwitchSides sides, Rehearsal rehearsal, MigrationFacts facts, ulong stage)
    {
        int exitCode = HoldAndCopy(sides, stage, () => CopyAndCommit(sides, rehearsal, facts, hold: stage + 1));
        if (exitCode != ExitCode.Success && Release(sides, hold: stage + 1))
        {
            Terminal.Error("There was no switch. The source still has the data, and writes go on.");
            return exitCode;
        }

        // On the way back, our leader lets no session expire during the hold, and no write can bypass it.
        exitCode = ExitCode.Success;
        if (!sides.IsBack && _commit is { } commit)
        {
            exitCode = Math.Max(EndRevivedSessions(sides, commit), ReportLateWrites(sides, commit));
        }

        Progress(sides.IsBack
            ? "HashiCorp's servers have the data, and ours relay to them. Clients can now move back."
            : "K8sConsul's servers have the data. Run 'consul migrate finish' with -old-http-addr, then stop the old servers.");
        return exitCode;
    }

    /// <summary>An interrupt abandons the copy, whose calls cannot be cancelled. The servers refuse its commit after the release.</summary>
    private int HoldAndCopy(SwitchSides sides, ulong stage, Func<int> copyAndCommit)
    {
        using var signals = new StopSignals();
        Progress("Holding writes");
        sides.Ours.Send("holding the writes of", MigrationApi.Hold(stage, _holdTimeout.Value));
        try
        {
            return Await(LongWork.RunAsync(copyAndCommit, signals.Token).WaitAsync(signals.Token));
        }
        catch (OperationCanceledException) when (signals.Token.IsCancellationRequested)
        {
            return Fail("Interrupted. Releasing the writes.");
        }
        catch (CommandFailedException failure)
        {
            return Fail(failure);
        }
        catch (MsgPackFormatException failure)
        {
            return Fail(failure.Message);
        }
    }

    private int CopyAndCommit(SwitchSides sides, Rehearsal rehearsal, MigrationFacts rehearsed, ulong hold)
    {
        // No session begins at our servers from here on. The evidence comes first, so that it does not age during the snapshot.
        LockEvidence? evidence = sides.Ours.ReadLocks();
        List<string> listed = sides.Source.ListSessions();
        long started = Terminal.Clock.GetTimestamp();
        StateArchive original = sides.SaveSource(rehearsal.Known);
        Inventory before = original.ToInventory();
        Task<SourceState>? afterwards = Terminal.Clock.GetElapsedTime(started) >= _watchedTimeMin ? SaveAgainAsync() : null;

        MigrationFacts facts = rehearsed.With(original, sides.ListMembers()) with { SessionAges = evidence?.SessionAges };
        var findings = new Findings();
        findings.Add(Readiness.Judge(sides.Step, facts, Choices));
        StateArchive copy = sides.Convert(original, findings);
        sides.Check(rehearsal.NewIn(copy), findings);
        if (PrintItems(findings.All.Where(IsObstacle).Select(static finding => finding.ToString())))
        {
            return Stop("These findings are new since the rehearsal.");
        }

        (Dictionary<string, TimeSpan> delays, int assumed) = sides.FindLockDelays(rehearsal.Original, original, evidence);
        if (assumed > 0)
        {
            Progress(FormattableString.Invariant($"Keys that get a lock delay, because they could not be examined for one: {assumed}"));
        }

        Progress($"Restoring it on {sides.To}");
        (copy, List<string> ended) = LockDelays.Carry(copy, delays);
        if (PrintItems(RestoreAndCompare(sides, copy, hold, findings)))
        {
            return Stop("The target differs from the snapshot.");
        }

        Progress("Checking the source for writes since the snapshot");
        SourceState after = Await(afterwards ?? SaveAgainAsync());
        ulong keysIndex = sides.IsBack ? 0 : sides.Source.ReadIndexOfKeys();
        var changes = new SourceChanges(before, after, listed, sides.Source.ListSessions(), keysIndex);
        if (changes.Writes(Terminal.Clock.GetUtcNow()) is { Count: > 0 } writes)
        {
            // After the end of the hold, the writes of our own agents would look like direct ones.
            sides.RequireHold(hold);
            PrintItems(writes.Select(static item => $"Written: {item}"));
            return Stop("A program writes to the source directly. Point it at a K8sConsul agent or stop it, and run again.");
        }

        ended.AddRange(changes.EndedSessions);
        _commit = new SentCommit(before, facts.Sessions, ended, Terminal.Clock.GetTimestamp());
        sides.Commit(hold, original.LastIndex, ended);
        return ExitCode.Success;

        Task<SourceState> SaveAgainAsync() => LongWork.RunAsync(() => new SourceState(sides.SaveSource(before)), CancellationToken.None);
    }

    /// <returns>What the target lacks, apart from the losses that the user has accepted.</returns>
    private IEnumerable<string> RestoreAndCompare(SwitchSides sides, StateArchive copy, ulong hold, Findings findings)
    {
        Inventory expected = copy.ToInventory();
        return expected.NotIn(sides.Restore(copy, expected, hold, Terminal.Clock.GetUtcNow()))
            .Where(found => !IsKeptByLeader(found.Id, expected) && !IsKnown(TrialRestore.LossOf(found.Id, found.What)))
            .Select(static found => $"Differs on the target: {found.Id}: {found.What}");

        bool IsKnown(Finding loss) => Findings.Contains(loss) || findings.Contains(loss);
    }

    /// <summary>Ends the sessions that the source ended just before the commit, and those that the commit has not ended.</summary>
    private int EndRevivedSessions(SwitchSides sides, SentCommit commit)
    {
        try
        {
            List<string> left = sides.Source.ListSessions();
            IEnumerable<string> ended = Expiries.EndedSessions(commit.Copied, left, Terminal.Clock.GetElapsedTime(commit.SentAt));
            sides.Ours.DestroySessions(sides.Ours.ListSessions().Intersect(ended.Concat(commit.Ended), StringComparer.Ordinal));
            return ExitCode.Success;
        }
        catch (CommandFailedException failure)
        {
            return Fail(failure, "The switch is done, but a session that ended just before it may hold its locks again.");
        }
    }

    /// <summary>A snapshot shows the state at its start, so none within the hold can show the writes up to the commit.</summary>
    private int ReportLateWrites(SwitchSides sides, SentCommit commit)
    {
        Progress("Writes go on. Checking the old servers for late writes");
        try
        {
            StateArchive present = sides.SaveSource(commit.Source);
            List<ItemId> writes = [.. Expiries.OtherWrites(commit.Source, present.ToInventory(), Terminal.Clock.GetUtcNow())];
            int exitCode = ExitCode.Success;
            if (PrintItems(writes.Where(static item => item.Kind != ItemId.Session).Select(static item => $"Written: {item}")))
            {
                exitCode = Fail("The switch is done, but the copy lacks these writes to the old servers. "
                    + "Point their program at a K8sConsul agent, and repeat them there.");
            }

            IEnumerable<SessionFacts> sessions = SessionFacts.AllOf(present).IntersectBy(
                writes.Where(static item => item.Kind == ItemId.Session).Select(static item => item.Name),
                static session => session.Id,
                StringComparer.OrdinalIgnoreCase);
            if (PrintItems(sessions.Select(static session => $"Created: {session}")))
            {
                exitCode = Fail("The switch is done, but the copy lacks these sessions, so their locks can have two holders. "
                    + "Stop their program at once, and point it at a K8sConsul agent.");
            }

            return exitCode;
        }
        catch (CommandFailedException failure)
        {
            return Fail(failure, "The switch is done, but the copy may lack a late write to the old servers.");
        }
    }

    /// <summary>The target's leader keeps the nodes of its members and their serfHealth up to date.</summary>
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
                $"{failure.Message}\nThe hold ends by itself. Keep all servers running until 'consul status' shows the mode.", failure)
            {
                Flags = failure.Flags,
            };
        }
    }

    private static T Await<T>(Task<T> task) => task.GetAwaiter().GetResult();

    /// <param name="Source">The state that was copied.</param>
    /// <param name="Ended">The sessions of the copy that were known to have ended.</param>
    private sealed record SentCommit(Inventory Source, IReadOnlyList<SessionFacts> Copied, List<string> Ended, long SentAt);
}
