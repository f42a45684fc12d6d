namespace K8sConsul.Chaos.Faults;

/// <summary>
/// Which fault comes when, how long it lasts and what it strikes: all drawn from the seed before anything happens, so that a seed
/// means the same schedule however the servers behave. Faults come in shuffled rounds, so a run that is long enough has them all.
/// </summary>
internal sealed class Schedule(ChaosOptions options, Facilities available)
{
    private readonly Random _random = new(options.Seed);
    private readonly Queue<Fault> _round = new();

    public IReadOnlyList<Fault> Possible { get; } = [.. Wanted(options).Where(f => WhyNot(f, options.Servers, available) is null)];

    /// <summary>What was left out, and why.</summary>
    public IEnumerable<(string Name, string Why)> LeftOut =>
        Wanted(options).Except(Possible).Select(f => (f.Name, WhyNot(f, options.Servers, available)!));

    /// <summary>The faults that the options select, whether or not they are possible.</summary>
    public static IEnumerable<Fault> Wanted(ChaosOptions options)
    {
        IEnumerable<Fault> all =
        [
            .. NetworkFaults.All, .. ProcessFaults.All, .. StrayFaults.All, .. CloneFaults.All, .. ClockFaults.All, .. ReleaseFaults.All,
            .. GivingWayFaults.All,
        ];
        return all.Where(f => (options.Only.Count == 0 || IsNamed(f, options.Only)) && !IsNamed(f, options.Skip));
    }

    /// <summary>A fault, how long it lasts, the calm after it, a number to choose servers by, and now and then another within it.</summary>
    public (Fault Fault, TimeSpan Duration, TimeSpan Calm, int Draw, Fault? Within) Next()
    {
        if (_round.Count == 0)
        {
            Fault[] shuffled = [.. Possible];
            _random.Shuffle(shuffled);
            Array.ForEach(shuffled, _round.Enqueue);
        }

        Fault fault = _round.Dequeue();
        TimeSpan duration = TimeSpan.FromMilliseconds(_random.Next(2) == 0 ? _random.Next(300, 2_500) : _random.Next(2_500, 9_000));
        TimeSpan calm = TimeSpan.FromMilliseconds(_random.Next(4) == 0 ? _random.Next(0, 300) : _random.Next(1_000, 5_000));
        int draw = _random.Next();
        Fault within = Possible[_random.Next(Possible.Count)];
        return (fault, duration, calm, draw, fault.AllowsOthers && !within.AllowsOthers && !within.RunsAlone ? within : null);
    }

    private static bool IsNamed(Fault fault, IEnumerable<string> prefixes) =>
        prefixes.Any(prefix => fault.Name.StartsWith(prefix, StringComparison.Ordinal));

    private static string? WhyNot(Fault fault, int servers, Facilities available) => (fault.Needs & ~available) switch
    {
        Facilities.None => fault.WhyNot(servers),
        Facilities missing when missing.HasFlag(Facilities.Netem) => "this kernel has no netem",
        Facilities missing when missing.HasFlag(Facilities.Faketime) => "libfaketime is not installed",
        Facilities missing when missing.HasFlag(Facilities.Strace) => "strace is not installed",
        Facilities missing when missing.HasFlag(Facilities.PreviousRelease) => "--previous is not given",
        _ => "there is no client agent",
    };
}
