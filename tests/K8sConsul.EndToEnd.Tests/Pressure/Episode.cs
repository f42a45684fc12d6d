namespace K8sConsul.EndToEnd.Tests.Pressure;

/// <summary>What callers do at one agent, beside the job that rewrites the values.</summary>
internal enum LoadKind
{
    /// <summary>A few callers list all values slowly, and further ones join them while the values change.</summary>
    SlowLists,

    /// <summary>Many callers read from any route, and are slow, stall or vanish.</summary>
    OddReads,

    /// <summary>Many callers ask the cache for a large service, each with a filter of its own, and stall.</summary>
    FilteredReads,

    BlockingQueries,

    /// <summary>Many callers send a part of a large value, and stall or vanish.</summary>
    BrokenUploads,

    /// <summary>Large instances and checks are registered at the agent until it refuses them.</summary>
    Registrations,

    /// <summary>Keys with long names are written and deleted singly.</summary>
    Tombstones,

    /// <summary>The requests of <c>GeneratedWriteTests</c>.</summary>
    GeneratedWrites,

    /// <summary>Very many watchers of a large service arrive at once, as after the failure of another agent.</summary>
    Reconnections,

    /// <summary>Thousands of callers keep their connections after one small request.</summary>
    IdleConnections,
}

/// <summary>What happens to one follower while the values are rewritten.</summary>
internal enum Disturbance
{
    None,

    /// <summary>It is killed and started again at once, so it replays its log.</summary>
    Restart,

    /// <summary>It is down until the leader has dropped the log that it lacks, so it gets a snapshot.</summary>
    Absence,

    /// <summary>It is stopped by a signal, and then has much to catch up.</summary>
    Pause,

    SlowDisk,
}

/// <param name="Agent">The position among the servers and the client.</param>
internal sealed record Load(LoadKind Kind, int Agent, int Seed)
{
    public override string ToString() => $"{Kind} at agent {Agent + 1}";
}

/// <summary>One step of the pressure test. Its seed decides all but the timing.</summary>
/// <param name="FillPercent">How much of the room for data the values take. At 100, they are written until the leader refuses them.</param>
/// <param name="LoadsComeFirst">Whether the loads begin before the values are stored.</param>
internal sealed record Episode(int FillPercent, int ValueBytes, bool LoadsComeFirst, Disturbance Disturbance, IReadOnlyList<Load> Loads)
{
    /// <summary>Whether the leader may refuse even small writes.</summary>
    public bool MayBeFull => FillPercent == 100
        || Loads.Any(load => load.Kind is LoadKind.Registrations or LoadKind.Tombstones or LoadKind.GeneratedWrites);

    public static Episode FromSeed(int seed, int agents)
    {
        var random = new Random(seed);
        Load[] loads =
        [
            .. Enumerable.Range(0, random.Next(2, 7))
                .Select(_ => new Load(random.Pick(Enum.GetValues<LoadKind>()), random.Next(agents), random.Next())),
        ];
        return new Episode(
            FillPercent: random.Pick(10, 40, 70, 100),
            ValueBytes: random.Pick(50_000, 100_000, 500_000),
            LoadsComeFirst: random.Next(3) == 0,
            random.Pick(Enum.GetValues<Disturbance>()),
            loads);
    }

    public override string ToString() =>
        $"{FillPercent} % in values of {ValueBytes} bytes, {Disturbance}, {(LoadsComeFirst ? "first" : "then")} {string.Join(", ", Loads)}";
}

internal static class RandomChoice
{
    public static T Pick<T>(this Random random, params ReadOnlySpan<T> choices) => choices[random.Next(choices.Length)];
}
