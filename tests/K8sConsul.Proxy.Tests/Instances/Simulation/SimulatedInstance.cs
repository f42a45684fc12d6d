using K8sConsul.Proxy.Serving;
using K8sConsul.Proxy.Upstreams;

namespace K8sConsul.Proxy.Tests.Instances.Simulation;

/// <summary>An application that works through a queue at a fixed rate.</summary>
internal sealed class SimulatedInstance(int index, Scenario scenario) : Backend($"instance {index}")
{
    private const double Latency = 0.01;
    private const double QuickLatency = 0.001;

    /// <summary>An instance that sheds load still queues so many calls, or it would shed at every small burst.</summary>
    private const int BurstCalls = 20;

    private double _busyUntil;

    /// <summary>When the token bucket of a rate limit will be full again.</summary>
    private double _refilledAt;

    public int Index => index;

    /// <param name="draw">From 0 to 1. It decides whether a partial fault affects the call.</param>
    /// <returns>The result if the caller waits for it, and the seconds until then.</returns>
    public (CallResult Result, double Seconds) Serve(double now, double draw)
    {
        Fault? fault = Array.Find(scenario.Faults, it => it.Instance == index && now >= it.From && now < it.Until);
        if (fault is { Kind: FaultKind.RateLimited })
        {
            return (TryTakeToken(now, fault.Share * scenario.CallsPerSecond) ? CallResult.Answered : CallResult.Refused, QuickLatency);
        }

        FaultKind? kind = draw < fault?.Share ? fault.Kind : null;
        return kind switch
        {
            FaultKind.Hanging => (CallResult.Answered, double.PositiveInfinity),
            FaultKind.Broken => (CallResult.Failed, QuickLatency),
            FaultKind.Refusing => (CallResult.Refused, QuickLatency),
            _ => Enqueue(now, fault is { Kind: FaultKind.Overloaded } ? 1.05 - fault.Share : 1, kind == FaultKind.Slow ? 10 : 1),
        };
    }

    private bool TryTakeToken(double now, double perSecond)
    {
        if ((_refilledAt - now) * perSecond > BurstCalls)
        {
            return false;
        }

        _refilledAt = Math.Max(_refilledAt, now) + (1 / perSecond);
        return true;
    }

    private (CallResult, double) Enqueue(double now, double capacityLeft, double slowdown)
    {
        double secondsPerCall = scenario.Instances / (scenario.CallsPerSecond * scenario.Capacity * capacityLeft);
        double wait = Math.Max(_busyUntil - now, 0);
        if (scenario.Overload == Overload.Queues && wait > 2 * scenario.Patience)
        {
            return (CallResult.Answered, double.PositiveInfinity);
        }

        if (scenario.Overload != Overload.Queues && wait > Math.Min(BurstCalls * secondsPerCall, 0.75 * scenario.Patience))
        {
            return (scenario.Overload == Overload.Refuses ? CallResult.Refused : CallResult.Failed, QuickLatency);
        }

        _busyUntil = now + wait + secondsPerCall;
        return (CallResult.Answered, wait + (Latency * slowdown));
    }
}
