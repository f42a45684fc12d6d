namespace K8sConsul.State.Records;

/// <summary>Where a node lies in the network, in seconds of round-trip time (Vivaldi).</summary>
[StoredRecord]
public sealed partial record CoordinateRecord
{
    /// <summary>Dimensions of every coordinate that Serf computes.</summary>
    public const int Dimensions = 8;

    public required string Node { get; init; }

    public string Segment { get; init; } = string.Empty;

    [Field("Coord.Vec")]
    public required double[] Vec { get; init; }

    [Field("Coord.Error")]
    public double Error { get; init; }

    [Field("Coord.Adjustment")]
    public double Adjustment { get; init; }

    [Field("Coord.Height")]
    public double Height { get; init; }

    public bool IsSame(CoordinateRecord other) => Vec.AsSpan().SequenceEqual(other.Vec) && this with { Vec = other.Vec } == other;

    /// <summary>The estimated round-trip time between two coordinates, in whole nanoseconds as Consul compares it.</summary>
    /// <returns>A finite number. A node may store any finite coordinate, so the result need not fit a <see cref="TimeSpan"/>.</returns>
    public double NanosecondsTo(CoordinateRecord other)
    {
        double sum = 0;
        for (int i = 0; i < Vec.Length && i < other.Vec.Length; i++)
        {
            double difference = Vec[i] - other.Vec[i];
            sum += difference * difference;
        }

        double raw = Math.Sqrt(sum) + Height + other.Height;
        double adjusted = raw + Adjustment + other.Adjustment;
        double nanoseconds = Math.Truncate((adjusted > 0 ? adjusted : raw) * 1e9);
        return double.IsFinite(nanoseconds) ? nanoseconds : double.MaxValue;
    }
}
