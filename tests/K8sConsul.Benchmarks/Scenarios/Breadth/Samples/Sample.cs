namespace K8sConsul.Benchmarks.Scenarios.Breadth.Samples;

/// <summary>An operation whose cost is measured.</summary>
/// <param name="Name">The end of its row's name.</param>
internal sealed record Sample(string Name, Call Call)
{
    /// <summary>Reads are cheaper than writes, so they need more repetitions to outweigh what a server does in the background.</summary>
    public int Repetitions { get; init; } = Call is DnsCall or HttpCall { Method: "GET" } ? 200 : 50;

    /// <summary>Is sent once for each repetition, before the measurement begins. It creates what a repetition uses up.</summary>
    public HttpCall? Before { get; init; }

    /// <summary>Returns a sample that removes the record that <paramref name="create"/> makes. Its ID is <c>&lt;id&gt;</c>.</summary>
    public static Sample Removal(string name, HttpCall create, HttpCall remove, string member = "ID") =>
        new(name, remove) { Before = create.Keep("id", member) };
}

/// <summary>Samples that share a new server, in the order in which they are measured.</summary>
/// <param name="Data">What the server gets before the first sample.</param>
internal sealed record SampleGroup(string Name, IEnumerable<HttpCall> Data, IReadOnlyList<Sample> Samples)
{
    public static IReadOnlyList<SampleGroup> All { get; } =
    [
        new("routes", TypicalData.All, [.. ReadSamples.All, .. DnsSamples.All, .. WriteSamples.All]),
        .. LargeSamples.Groups,
    ];
}
