using System.Diagnostics.CodeAnalysis;
using K8sConsul.MessagePack;
using K8sConsul.State.Commands;

namespace K8sConsul.State.Limits;

/// <summary>The limits of a write that hold whatever the servers store already, and whatever memory they have.</summary>
public static class WriteLimits
{
    /// <summary>The size of a log entry, which is the same as Raft's limit.</summary>
    public const int EntryBytesMax = 16 * 1024 * 1024;

    /// <summary>Has the mark of a format version. Only a state without one has a narrower limit for the nesting of records.</summary>
    private static readonly StateSnapshot _emptyState = CreateEmptyState();

    /// <param name="checksNames">False if the servers may have the command's names already, and so accept a NUL in them.</param>
    /// <returns>Why no server would store the command, with the limit; or null.</returns>
    public static string? Check(ChangeCommand command, bool checksNames = true)
    {
        if (!TryEncode(command, out byte[]? entry, out string? problem))
        {
            return problem;
        }

        // The servers decide about memory and work. These bounds only keep the check cheap.
        RehearsalResult result = Rehearsal.Run(_emptyState, entry, bytesMax: 4L * EntryBytesMax, stepsMax: Rehearsal.StepsMin / 10);
        return result.Unreadable ?? (checksNames ? result.AmbiguousName : null);
    }

    /// <param name="problem">Why the command has no log entry, with the limit.</param>
    public static bool TryEncode(StateCommand command, [NotNullWhen(true)] out byte[]? entry, [NotNullWhen(false)] out string? problem)
    {
        try
        {
            entry = command.Encode();
            problem = entry.Length <= EntryBytesMax ? null : $"command is too large for the log, max size: {EntryBytesMax} bytes";
        }
        catch (MsgPackFormatException failure)
        {
            entry = null;
            problem = failure.Message;
        }

        return entry is not null && problem is null;
    }

    private static StateSnapshot CreateEmptyState()
    {
        var tables = new TableEdits(Tables.CreateEmpty());
        tables.Set(Schema.Indexes, new IndexRecord(IndexNames.Version2Fields, 1));
        return new StateSnapshot(tables.Commit(), appliedIndex: 1, new StateSnapshot.Epoch(restores: 0));
    }
}
