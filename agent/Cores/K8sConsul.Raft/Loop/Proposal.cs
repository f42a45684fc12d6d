namespace K8sConsul.Raft;

/// <summary>A command on its way through the log. A host derives from it, and adds the caller that waits for the result.</summary>
public abstract class Proposal(ReadOnlyMemory<byte> data)
{
    /// <summary>The entry's data; empty for a barrier.</summary>
    public ReadOnlyMemory<byte> Data { get; } = data;

    /// <summary>Set when the log has accepted it.</summary>
    public EntryId Place { get; internal set; }

    /// <summary>When that was, by <see cref="IRaftShell.Now"/>.</summary>
    public long PlacedAt { get; internal set; }
}
