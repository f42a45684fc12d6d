namespace K8sConsul.State.Records;

/// <summary>What the history says about a key at an earlier index.</summary>
/// <param name="IsKnown">False if the versions that would tell were dropped, purged or never recorded.</param>
/// <param name="Value">Null if the key did not exist, or if that is not known.</param>
/// <param name="Ttl">Zero for a permanent value.</param>
public readonly record struct KvPast(bool IsKnown, byte[]? Value, ulong Flags, TimeSpan Ttl)
{
    public static KvPast Unknown => default;

    public static KvPast Absent => new(IsKnown: true, Value: null, Flags: 0, TimeSpan.Zero);

    /// <summary>Whether both are known, and writing one over the other would add no version.</summary>
    public bool IsSame(KvPast other)
    {
        if (!IsKnown || !other.IsKnown || (Value is null) != (other.Value is null))
        {
            return false;
        }

        return Flags == other.Flags && (Ttl == TimeSpan.Zero) == (other.Ttl == TimeSpan.Zero) && Value.AsSpan().SequenceEqual(other.Value);
    }
}
