namespace K8sConsul.Proxy.Tests.Instances.Simulation;

/// <summary>What an instance does with the calls that exceed its capacity.</summary>
internal enum Overload
{
    Refuses,
    Fails,

    /// <summary>It queues them for longer than their callers wait, and then works for nobody.</summary>
    Queues,
}

/// <summary>A service, its callers and its faults. Times are in seconds.</summary>
internal sealed record Scenario(int Instances, params Fault[] Faults)
{
    public double Seconds { get; init; } = 40;

    public double CallsPerSecond { get; init; } = 100;

    public double Patience { get; init; } = 1;

    /// <summary>Of all instances together, as a multiple of the load.</summary>
    public double Capacity { get; init; } = 100;

    public Overload Overload { get; init; }

    /// <summary>The number of different ordinary requests.</summary>
    public int Pages { get; init; } = 1;

    /// <summary>The share of the calls for a page that fails at every instance, until <see cref="BrokenPageUntil"/>.</summary>
    public double BrokenPage { get; init; }

    public double BrokenPageUntil { get; init; } = double.PositiveInfinity;

    /// <summary>The share of the calls that no instance answers in time, although they look like all others.</summary>
    public double LongPolls { get; init; }

    /// <summary>Users with affinity. Zero for calls without a key.</summary>
    public int Users { get; init; }

    /// <summary>The share of the calls from one more user, whose ordinary requests fail at every instance.</summary>
    public double FailingUser { get; init; }

    public static Scenario Generate(Random random)
    {
        int instances = random.Next(2, 11);
        int[] order = [.. Enumerable.Range(0, instances)];
        random.Shuffle(order);
        return new Scenario(instances, [.. order.Take(random.Next(1, instances + 1)).Select(index => NextFault(index, random))])
        {
            Seconds = 180,
            CallsPerSecond = Pick(random, 10, 30, 100),
            Patience = Pick(random, 0.5, 1, 3),
            Capacity = Pick(random, 1.2, 1.5, 2, 4, 100),
            Overload = Pick(random, Enum.GetValues<Overload>()),
            Pages = Pick(random, 1, 3, 20),
            BrokenPage = Pick(random, 0, 0, 0.05, 0.3),
        };
    }

    public override string ToString() =>
        $"{Instances} instances with {Capacity} times the capacity for {CallsPerSecond} calls/s ({Overload}), patience {Patience}, "
        + $"{Pages} pages, broken page {BrokenPage}\n{string.Join('\n', Faults.AsEnumerable())}";

    private static Fault NextFault(int instance, Random random)
    {
        int from = random.Next(5, 60);
        double until = random.Next(3) == 0 ? from + random.Next(1, 60) : double.PositiveInfinity;
        return new Fault(instance, Pick(random, Enum.GetValues<FaultKind>()), Pick(random, 0.1, 0.3, 0.5, 0.75, 1, 1), from, until);
    }

    private static T Pick<T>(Random random, params T[] items) => items[random.Next(items.Length)];
}
