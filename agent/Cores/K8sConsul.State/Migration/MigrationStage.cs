namespace K8sConsul.State;

/// <summary>Which servers have a datacenter's data. The source is the servers of HashiCorp's Consul. The numbers are stored.</summary>
public enum MigrationMode
{
    /// <summary>Ours have it, as in every cluster that has never migrated.</summary>
    Own = 0,

    /// <summary>The source has it, and our servers pass requests on.</summary>
    Relaying = 1,

    /// <summary>The source has it, and writes wait while it is copied to our servers.</summary>
    Switching = 2,

    /// <summary>Ours have it, and writes wait while it is copied to the source.</summary>
    Returning = 3,
}

/// <summary>The time between two changes of the <see cref="MigrationMode"/>.</summary>
/// <param name="Number">Counts the changes, so it tells one hold from the next.</param>
/// <param name="SourceIndex">After a switch, the index of the source's snapshot that was copied; otherwise 0.</param>
public sealed record MigrationStage(ulong Number, MigrationMode Mode, ulong SourceIndex = 0)
{
    public static MigrationStage None { get; } = new(0, MigrationMode.Own);

    /// <summary>Whether the local state is empty or outdated, so that nothing may answer from it.</summary>
    public bool UsesSource => Mode is MigrationMode.Relaying or MigrationMode.Switching;

    public bool HoldsWrites => Mode is MigrationMode.Switching or MigrationMode.Returning;
}
