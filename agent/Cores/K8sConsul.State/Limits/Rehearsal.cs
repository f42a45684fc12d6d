using K8sConsul.MessagePack;
using K8sConsul.State.Commands;
using K8sConsul.State.Transactions;

namespace K8sConsul.State.Limits;

/// <summary>
/// Applies a log entry to a private copy of the state, with the code that every server will run, to learn what it costs and what it
/// stores. Nothing changes, and any thread may run one. It stops as soon as the entry exceeds its memory or its steps.
/// </summary>
public sealed class Rehearsal
{
    /// <summary>The steps that any command may take: several seconds. A large state adds to them.</summary>
    public const long StepsMin = 10_000_000;

    /// <summary>Enough to delete every record with its history. Only work that multiplies two numbers of records needs more.</summary>
    private const int StepsPerRecord = 32;

    /// <summary>The transaction itself, the next version's list of trees, and a new chunk of the journal.</summary>
    private const int FixedBytes = 32 * 1024;

    /// <summary>Below this size, the garbage in the trees is not worth the walk that tells it from the rest.</summary>
    private const int MeasuredBytesMin = 256 * 1024;

    private readonly StateTransaction _transaction;
    private readonly RecordCheck _records;
    private readonly long _entryBytes;
    private readonly long _bytesMax;
    private readonly long _stepsMax;

    /// <summary>What the trees kept at the last measurement, and the meter's <see cref="ApplyMeter.TreeBytes"/> at that time.</summary>
    private (long Kept, long Created) _trees;
    private long _peakBytes;

    private Rehearsal(StateSnapshot state, long entryBytes, long bytesMax, long stepsMax)
    {
        _entryBytes = entryBytes;
        _bytesMax = bytesMax;
        _stepsMax = stepsMax;
        _transaction = new StateTransaction(state.Tables) { NotesInstances = true, ChangedKvNames = [] };
        _transaction.Begin(state.AppliedIndex + 1);
        _transaction.Meter.OnStep = EnforceLimits;
        _records = new RecordCheck(_transaction);
        _transaction.RecordCheck = _records;
    }

    private ApplyMeter Meter => _transaction.Meter;

    /// <summary>An upper bound: it takes all that was created since the last measurement for alive.</summary>
    private long Bytes => _entryBytes + Meter.OtherBytes + _trees.Kept + (Meter.TreeBytes - _trees.Created);

    /// <summary>The steps that a command may take on this state.</summary>
    public static long StepsMaxFor(StateSnapshot state) => StepsMin + (StepsPerRecord * Schema.CountRecords(state.Tables));

    /// <inheritdoc cref="Run(StateSnapshot, byte[], long, long)"/>
    public static RehearsalResult Run(StateSnapshot state, byte[] entry, long bytesMax) => Run(state, entry, bytesMax, StepsMaxFor(state));

    /// <param name="entry">An encoded <see cref="ChangeCommand"/>.</param>
    public static RehearsalResult Run(StateSnapshot state, byte[] entry, long bytesMax, long stepsMax)
    {
        long allocated = GC.GetAllocatedBytesForCurrentThread();
        ChangeCommand command;
        try
        {
            command = (ChangeCommand)StateCommand.Decode(entry, ReadBounds.Release23);
        }
        catch (MsgPackFormatException failure)
        {
            return new RehearsalResult { Unreadable = failure.Message };
        }

        long entryBytes = FixedBytes + entry.Length + GC.GetAllocatedBytesForCurrentThread() - allocated;
        return new Rehearsal(state, entryBytes, bytesMax, stepsMax).Apply(command, state);
    }

    private RehearsalResult Apply(ChangeCommand command, StateSnapshot before)
    {
        RehearsalEnd end = RehearsalEnd.Complete;
        CommandResult? result = null;
        try
        {
            result = command.ApplyTo(_transaction);
            _transaction.MarkVersionOf(command);
            if (Meter.TreeBytes >= MeasuredBytesMin)
            {
                Measure();
            }

            EnforceLimits();
        }
        catch (LimitReachedException reached)
        {
            end = reached.End;
        }

        long reserved = MemoryReserve.BytesOf(_transaction.Commit()) - before.ReservedBytes;
        return new RehearsalResult
        {
            End = end,
            Refusal = result is { IsRefused: true } ? result : null,
            Cost = new ApplyCost(Math.Max(_peakBytes, Bytes), _entryBytes + Meter.Release23Bytes),
            Unreadable = _records.FindUnreadable(),
            AmbiguousName = _records.AmbiguousName,
            EnlargementBytes = _records.EnlargementBytes + Math.Max(reserved, 0),
        };
    }

    private void EnforceLimits()
    {
        if (Meter.Steps > _stepsMax)
        {
            throw new LimitReachedException(RehearsalEnd.OutOfSteps);
        }

        if (Bytes <= _bytesMax)
        {
            return;
        }

        // A walk takes time in proportion to what is kept. So near the limit, a command ends instead of being measured at each step.
        Measure();
        if (Bytes > _bytesMax - (_trees.Kept / 8))
        {
            throw new LimitReachedException(RehearsalEnd.OutOfMemory);
        }
    }

    private void Measure()
    {
        _trees = (Math.Min(_transaction.MeasureKeptBytes(), Meter.TreeBytes), Meter.TreeBytes);
        _peakBytes = Math.Max(_peakBytes, Bytes);
    }

    /// <summary>Leaves the command from any depth. It never leaves the rehearsal.</summary>
    private sealed class LimitReachedException(RehearsalEnd end) : Exception
    {
        public RehearsalEnd End => end;
    }
}
