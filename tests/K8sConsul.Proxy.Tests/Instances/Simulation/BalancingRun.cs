using K8sConsul.Mesh;
using K8sConsul.Proxy.Configuration;
using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Upstreams;

namespace K8sConsul.Proxy.Tests.Instances.Simulation;

/// <summary>Plays a scenario against the real load balancer. A seed gives every policy the same calls.</summary>
/// <param name="policy">Null is plain round robin, which knows nothing of the results.</param>
internal sealed class BalancingRun(Scenario scenario, string? policy, int seed) : TimeProvider
{
    private static readonly RequestKind _brokenPage = new(-1);

    private readonly PriorityQueue<Action, double> _ends = new();
    private readonly List<(double At, int Instance, bool HasFailed)> _calls = [];
    private LoadBalancer<SimulatedInstance>? _balancer;
    private double _now;

    public OutlierPolicy Outliers { get; init; } = new();

    /// <summary>As in release 2.4.</summary>
    public bool TakesRefusalsForAnswers { get; init; }

    public List<(double At, InstanceChange Change)> Changes { get; } = [];

    public int Ejections => Changes.Count(it => it.Change.Kind == InstanceChangeKind.Ejected);

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => TimeSpan.FromSeconds(_now).Ticks;

    public double FailedShare(double from = 0) => _calls.Where(call => call.At >= from).Average(call => call.HasFailed ? 1.0 : 0);

    public double ShareOf(int instance, double from) =>
        _calls.Where(call => call.At >= from).Average(call => call.Instance == instance ? 1.0 : 0);

    public BalancingRun Play()
    {
        var random = new Random(seed);
        SimulatedInstance[] instances = [.. Enumerable.Range(0, scenario.Instances).Select(it => new SimulatedInstance(it, scenario))];
        var config = new LoadBalancerConfig { Policy = policy ?? "" };
        _balancer = policy is null ? null : new(Outliers, this, new Random(seed + 1), (_, change) => Changes.Add((_now, change)));
        _balancer?.Update([.. instances.Select(instance => (instance, 1))]);
        for (double at = 0; at < scenario.Seconds; at += (0.5 + random.NextDouble()) / scenario.CallsPerSecond)
        {
            while (_ends.TryPeek(out _, out double end) && end <= at)
            {
                _now = end;
                _ends.Dequeue()();
            }

            _now = at;
            bool isFromFailingUser = random.NextDouble() < scenario.FailingUser;
            ulong? key = scenario.Users > 0 ? RequestHash.Mix(isFromFailingUser ? 0 : 1 + (ulong)random.Next(scenario.Users)) : null;
            SimulatedInstance chosen = Choose(config, key) ?? instances[_calls.Count % instances.Length];
            Start(chosen, key, isFromFailingUser, random);
        }

        return this;
    }

    private SimulatedInstance? Choose(LoadBalancerConfig config, ulong? key) =>
        _balancer?.Pick(config, key, excluded: null, includeEjected: false)
        ?? _balancer?.Pick(config, key, excluded: null, includeEjected: true);

    private void Start(SimulatedInstance instance, ulong? key, bool isFromFailingUser, Random random)
    {
        bool isBrokenPage = random.NextDouble() < scenario.BrokenPage && _now < scenario.BrokenPageUntil;
        bool isLongPoll = random.NextDouble() < scenario.LongPolls;
        var page = new RequestKind(1 + random.Next(scenario.Pages));
        (CallResult result, double seconds) = instance.Serve(_now, random.NextDouble());
        if (isLongPoll || seconds > scenario.Patience)
        {
            result = CallResult.Abandoned;
            seconds = scenario.Patience;
        }
        else if (result == CallResult.Answered && (isBrokenPage || isFromFailingUser))
        {
            result = CallResult.Failed;
        }

        _calls.Add((_now, instance.Index, result != CallResult.Answered));
        var call = new Call(isBrokenPage ? _brokenPage : page, TimeSpan.FromSeconds(seconds), key);
        if (_balancer is { } balancer)
        {
            _ends.Enqueue(() => End(balancer, instance, call, result), _now + seconds);
        }
    }

    /// <summary>Tells the balancer what an <see cref="InstancePicker"/> would.</summary>
    private void End(LoadBalancer<SimulatedInstance> balancer, SimulatedInstance instance, Call call, CallResult result)
    {
        switch (result)
        {
            case CallResult.Failed:
                balancer.NoteFailure(instance, call, "status 500", hasResponded: true);
                break;
            case CallResult.Abandoned:
                balancer.NoteAbandoned(instance, call);
                break;
            case CallResult.Refused when !TakesRefusalsForAnswers:
                balancer.NoteRefusal(instance);
                break;
            default:
                if (balancer.HasSuspects || policy == LoadBalancerPolicies.PeakEwma)
                {
                    balancer.NoteResponse(instance, call);
                }

                balancer.NoteAnswer(instance, balancer.HasSuspects ? call : null);
                break;
        }

        balancer.Release(instance);
    }
}
