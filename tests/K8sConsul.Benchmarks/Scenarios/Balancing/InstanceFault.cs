namespace K8sConsul.Benchmarks.Scenarios.Balancing;

/// <summary>What goes wrong with some of a service's instances.</summary>
/// <param name="Begin">Is applied to each faulty instance.</param>
internal sealed record InstanceFault(string Name, int Instances, Action<DelayingInstance> Begin)
{
    public static readonly InstanceFault Slow = new("slow", 5, static instance => instance.Delay *= 10);
    public static readonly InstanceFault Hanging = new("hanging", 5, static instance => instance.Delay = Timeout.InfiniteTimeSpan);

    private static readonly TimeSpan _settlingTime = TimeSpan.FromSeconds(10);

    public int Faulty { get; private init; } = 1;

    /// <summary>Before the fault, callers ask for a page that fails at every instance.</summary>
    public bool FollowsBrokenPage { get; private init; }

    /// <summary>The calls of this time after the fault's beginning are not counted.</summary>
    public TimeSpan Ignored { get; private init; }

    public static InstanceFault AfterBrokenPage =>
        new("lasting-after-broken-page", 3, static instance => instance.Fail(500, percent: 100))
        {
            FollowsBrokenPage = true,
            Ignored = _settlingTime,
        };

    public static InstanceFault TwoHanging => Hanging with { Name = "lasting-two-hanging", Faulty = 2, Ignored = _settlingTime };

    public static InstanceFault PartlyBroken =>
        new("lasting-partly-broken", 3, static instance => instance.Fail(500, percent: 75)) { Ignored = _settlingTime };

    public static InstanceFault Refusing =>
        new("lasting-refusing", 3, static instance => instance.Fail(429, percent: 100)) { Ignored = _settlingTime };
}
