namespace K8sConsul.State.Limits;

/// <summary>How much a decoder of log entries and snapshots accepts.</summary>
public enum ReadBounds
{
    /// <summary>Everything that any release has written. Servers read with these bounds.</summary>
    Current,

    /// <summary>What release 2.3 can read, which is less than it wrote. The leader proposes only what is within these bounds.</summary>
    Release23,
}
