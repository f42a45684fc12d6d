using K8sConsul.Proxy.Serving;

namespace K8sConsul.Proxy.Upstreams;

/// <summary>The recent calls of an instance by their result. Their weight falls with each later call, and with time.</summary>
internal sealed class CallCounts
{
    /// <summary>The total approaches this number, so the rates follow a change within about as many calls.</summary>
    private const double TotalMax = 32;

    /// <summary>The same for <see cref="LatestFailureRate"/>.</summary>
    private const double LatestCalls = 4;

    private static readonly TimeSpan _halfLife = TimeSpan.FromSeconds(30);

    public double Answered { get; private set; }

    public double Refused { get; private set; }

    public double Failed { get; private set; }

    public double Abandoned { get; private set; }

    public double Cancelled { get; private set; }

    /// <summary>Without the cancelled calls.</summary>
    public double Total => Answered + Refused + Failed + Abandoned;

    /// <summary>It is noisy, but it shows a new fault after a few calls.</summary>
    public double LatestFailureRate { get; private set; }

    /// <summary>The share of the calls that failed or got no response.</summary>
    public double FaultRate => Total > 0 ? (Failed + Abandoned) / Total : 0;

    /// <summary>The share of the calls that were answered. It is 1 without any.</summary>
    public double SuccessRate => Total > 0 ? Answered / Total : 1;

    /// <summary>The same with the cancelled calls, which overload causes if the callers have short timeouts.</summary>
    public double DeliveryRate => Answered > 0 ? Answered / (Total + Cancelled) : 0;

    /// <summary>By how much <see cref="Fade"/> must lower the counts after this time.</summary>
    public static double FadingAfter(TimeSpan elapsed) => Math.Pow(0.5, elapsed / _halfLife);

    public void Add(CallResult result)
    {
        Scale(1 - (1 / TotalMax));
        switch (result)
        {
            case CallResult.Answered:
                Answered++;
                LatestFailureRate = Scaled(LatestFailureRate, 1 - (1 / LatestCalls));
                break;
            case CallResult.Refused:
                Refused++;
                break;
            case CallResult.Failed:
                Failed++;
                AddLatestFailure();
                break;
            case CallResult.Abandoned:
                Abandoned++;
                break;
            default:
                Cancelled++;
                break;
        }
    }

    /// <summary>For a call that was counted as abandoned, and has turned out to be a failure of the instance.</summary>
    public void AddLatestFailure() => LatestFailureRate += (1 - LatestFailureRate) / LatestCalls;

    public void Fade(double factor)
    {
        Scale(factor);
        LatestFailureRate = Scaled(LatestFailureRate, factor);
    }

    /// <summary>Replaces the counts by a few calls with this rate, which the next calls soon outweigh.</summary>
    public void Restart(double failureRate)
    {
        Scale(0);
        Failed = LatestCalls * failureRate;
        Answered = LatestCalls - Failed;
        LatestFailureRate = failureRate;
    }

    /// <summary>Without the cut, a value would end as a subnormal number, which processors multiply slowly.</summary>
    private static double Scaled(double value, double factor) => value > 0.001 ? value * factor : 0;

    private void Scale(double factor)
    {
        Answered = Scaled(Answered, factor);
        Refused = Scaled(Refused, factor);
        Failed = Scaled(Failed, factor);
        Abandoned = Scaled(Abandoned, factor);
        Cancelled = Scaled(Cancelled, factor);
    }
}
