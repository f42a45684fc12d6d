using K8sConsul.State;
using K8sConsul.State.Commands;

namespace K8sConsul.Clustering.Switching;

/// <summary>What a leader knows when it decides.</summary>
/// <param name="Stage">From a state that has all that earlier leaders have committed.</param>
/// <param name="Now">Monotonic.</param>
public readonly record struct LeaderMoment(MigrationStage Stage, ulong Term, TimeSpan Now);

/// <summary>Holds writes at the leader while a datacenter's data is copied to or from HashiCorp's servers. Not thread-safe.</summary>
/// <remarks>
/// <para>A hold stops admitting writes, waits for those under way, and then enters the log as a stage. The copy is made after that, so it
/// has every write that ended in an earlier stage. No other write is acknowledged: see <see cref="MayAcknowledge"/>.</para>
/// <para>Only the term that began a hold can commit it. Any other leader releases it, and so does its timeout. Safety depends on the
/// order of the log alone. The clock bounds the wait, and the draining keeps requests from failing.</para>
/// </remarks>
public sealed class WriteHold
{
    /// <summary>The writes and copies that were admitted and have not ended, of any term.</summary>
    private int _running;

    /// <summary>The latest one, which may be over: see <see cref="Live"/>.</summary>
    private Attempt? _attempt;

    /// <summary>A replaced leader's write can reach the source after the next leader's copy was made. The stage then differs.</summary>
    /// <param name="afterwards">From a state with all that was committed when the write's response arrived.</param>
    public static bool MayAcknowledge(MigrationStage admittedIn, MigrationStage afterwards) => admittedIn.Number == afterwards.Number;

    /// <returns>False if the write must wait. Otherwise it goes to the side that has the data, and <see cref="End"/> follows.</returns>
    public bool TryAdmitWrite(LeaderMoment moment)
    {
        if (moment.Stage.HoldsWrites || IsUnstored(moment.Stage) || Live(moment) is not null)
        {
            return false;
        }

        _running++;
        return true;
    }

    /// <returns>
    /// Whether our state may be changed now. <see cref="EndCopy"/> must follow a restore, and <see cref="End"/> any other change.
    /// </returns>
    public bool TryAdmitCopy(ulong hold, LeaderMoment moment)
    {
        if (!IsInForce(hold, moment) || moment.Stage.Mode != MigrationMode.Switching || _attempt is { IsCommitting: true })
        {
            return false;
        }

        _running++;
        return true;
    }

    /// <returns>Whether a hold has waited only for this.</returns>
    public bool End(LeaderMoment moment)
    {
        _running--;
        return _running == 0 && Live(moment) is not null;
    }

    public void EndCopy(ulong hold, bool isComplete)
    {
        _running--;
        if (_attempt?.Hold == hold)
        {
            _attempt = _attempt with { HasCopy = isComplete };
        }
    }

    /// <param name="timeout">Includes the wait for the writes under way.</param>
    /// <returns>The number of the new hold; null while there is another.</returns>
    public ulong? TryBegin(TimeSpan timeout, LeaderMoment moment)
    {
        if (moment.Stage.HoldsWrites || IsUnstored(moment.Stage) || Live(moment) is not null)
        {
            return null;
        }

        _attempt = new Attempt(moment.Stage.Number + 1, moment.Term, moment.Now + timeout);
        return _attempt.Hold;
    }

    /// <summary>Whether the data stands still, so that it may be copied.</summary>
    public bool IsInForce(ulong hold, LeaderMoment moment) =>
        !IsOver(hold, moment) && moment.Stage is { HoldsWrites: true } stage && stage.Number == hold && _running == 0;

    public bool IsOver(ulong hold, LeaderMoment moment) => Live(moment)?.Hold != hold;

    /// <summary>Ends a hold before its timeout.</summary>
    public void Cancel(ulong hold)
    {
        if (_attempt?.Hold == hold)
        {
            _attempt = null;
        }
    }

    /// <returns>The command that gives the data to the other side; null if the hold is over, or our servers lack the copy.</returns>
    public MigrationCommand? Commit(ulong hold, ulong sourceIndex, LeaderMoment moment)
    {
        if (!IsInForce(hold, moment))
        {
            return null;
        }

        if (moment.Stage.Mode == MigrationMode.Returning)
        {
            return new MigrationCommand(hold, MigrationMode.Relaying, SourceIndex: 0);
        }

        if (_attempt is not { HasCopy: true })
        {
            return null;
        }

        _attempt = _attempt with { IsCommitting = true };
        return new MigrationCommand(hold, MigrationMode.Own, sourceIndex);
    }

    /// <returns>What the leader must propose by itself now, or null.</returns>
    public MigrationCommand? Plan(LeaderMoment moment)
    {
        MigrationStage stage = moment.Stage;
        bool isWanted = Live(moment) is not null;
        MigrationMode? next = stage.Mode switch
        {
            MigrationMode.Relaying when IsUnstored(stage) => MigrationMode.Relaying,
            MigrationMode.Relaying when isWanted && _running == 0 => MigrationMode.Switching,
            MigrationMode.Own when isWanted && _running == 0 => MigrationMode.Returning,
            MigrationMode.Switching when !isWanted => MigrationMode.Relaying,
            MigrationMode.Returning when !isWanted => MigrationMode.Own,
            _ => null,
        };

        // Even a way back that fails may replace the source's data, whose indexes then say nothing about direct writes.
        return next is { } mode ? new MigrationCommand(stage.Number, mode, SourceIndex: 0) : null;
    }

    /// <returns>How long it takes until time alone changes a decision; null for never.</returns>
    public TimeSpan? TimeLeft(LeaderMoment moment) => Live(moment)?.End - moment.Now;

    /// <summary>Whether only the configuration says that the cluster relays. Its first leader stores that before anything else.</summary>
    private static bool IsUnstored(MigrationStage stage) => stage is { Number: 0, Mode: MigrationMode.Relaying };

    private Attempt? Live(LeaderMoment moment) =>
        _attempt is { } last && last.Term == moment.Term && moment.Now < last.End && moment.Stage.Number <= last.Hold ? last : null;

    /// <param name="Hold">The number of the stage in which writes are held.</param>
    /// <param name="IsCommitting">A further copy could then follow the commit in the log, and undo the writes after it.</param>
    private sealed record Attempt(ulong Hold, ulong Term, TimeSpan End, bool HasCopy = false, bool IsCommitting = false);
}
