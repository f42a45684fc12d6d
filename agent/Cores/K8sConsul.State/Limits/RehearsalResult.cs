using K8sConsul.State.Commands;

namespace K8sConsul.State.Limits;

/// <summary>Whether a <see cref="Rehearsal"/> applied the whole command.</summary>
public enum RehearsalEnd
{
    Complete,

    /// <summary>The command needs more memory than the rehearsal was given.</summary>
    OutOfMemory,

    /// <summary>The command needs more steps than the rehearsal was given.</summary>
    OutOfSteps,
}

/// <summary>What a <see cref="Rehearsal"/> found. If it was not complete, the figures are those of the part that ran.</summary>
public sealed record RehearsalResult
{
    public RehearsalEnd End { get; init; }

    /// <summary>Null unless the state has refused the command, which may then have ended before it stored its records.</summary>
    public CommandResult? Refusal { get; init; }

    public ApplyCost Cost { get; init; }

    /// <summary>Why a server could not read the entry, or a snapshot with its records, with the limit. Null if all can.</summary>
    public string? Unreadable { get; init; }

    /// <summary>Why a name that the command adds could not be told apart from others. Null if there is no such name.</summary>
    public string? AmbiguousName { get; init; }

    /// <summary>By how much the command enlarges records that exist, and the <see cref="StateSnapshot.ReservedBytes"/>.</summary>
    public long EnlargementBytes { get; init; }
}
