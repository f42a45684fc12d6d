namespace K8sConsul.Server.Writes;

/// <summary>How a command makes the data grow. Each kind is refused at a higher use of the memory than the one before.</summary>
internal enum GrowthKind
{
    NewData,

    /// <summary>A value replaces another, which stays in memory while an older version of the state is in use.</summary>
    Replacement,

    /// <summary>Sessions, logins and locks, which keep applications running, and large growth of a record that exists.</summary>
    Essential,

    /// <summary>A record that exists becomes a little larger, as a check does with a longer output.</summary>
    Enlargement,

    NeverRefused,
}
