using K8sConsul.Outcomes;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Telemetry;

/// <summary>Counts the requests or connections of one row of a proxy's report, and decides who is responsible for an error.</summary>
/// <param name="resolve">Gets the handles from the board. It is called again after each of its <see cref="JobBoard.Sweeps"/>.</param>
/// <param name="callsApplication">The next hop is an application, and not another proxy.</param>
internal sealed class CallCounter(JobBoard board, Func<CallCounter.Handles> resolve, bool callsApplication)
{
    private volatile Handles? _handles;

    private Handles Current
    {
        get
        {
            int sweeps = board.Sweeps;
            return _handles is { } known && known.Sweeps == sweeps ? known : _handles = resolve() with { Sweeps = sweeps };
        }
    }

    /// <summary>Counts a call that the mesh has done its part of.</summary>
    /// <param name="duration">Null for a TCP connection.</param>
    public void Count(CallOutcome outcome, TimeSpan? duration = null)
    {
        Handles handles = Current;
        handles.Traffic.Count(outcome, duration);
        handles.Job.Succeeded();
    }

    /// <summary>Counts a call whose caller gave up waiting. It shows neither that the mesh works nor that it fails.</summary>
    public void CountUnanswered(TimeSpan duration) => Current.Traffic.Count(CallOutcome.ApplicationError, duration);

    /// <summary>Counts a call that the proxy has ended with an error of its own.</summary>
    /// <param name="known">Who is responsible, if the place of the error knows more than its type says.</param>
    public void CountError(ProxyError error, string details, CallOutcome? known = null, TimeSpan? duration = null)
    {
        CallOutcome? outcome = known ?? OutcomeOf(error, callsApplication);
        if (outcome == CallOutcome.Failed)
        {
            Current.Traffic.Count(CallOutcome.Failed, duration);
            Current.Job.Failed(details);
        }
        else if (outcome is { } other)
        {
            Count(other, duration);
        }
    }

    /// <summary>Counts a call for which no instance could be reached, although the catalog calls them healthy.</summary>
    public void CountUndelivered(ProxyError error, string details, CallOutcome? known = null, TimeSpan? duration = null)
    {
        if ((known ?? OutcomeOf(error, callsApplication)) == CallOutcome.ApplicationError && Current.Delivery is { } delivery)
        {
            Current.Traffic.Count(CallOutcome.ApplicationError, duration);
            delivery.Failed(details);
        }
        else
        {
            CountError(error, details, known, duration);
        }
    }

    public void CountError(ConnectException failure) =>
        CountError(failure.Error, failure.Message, failure.BlamesApplication ? CallOutcome.ApplicationError : null);

    /// <summary>An error is the mesh's fault unless it is known to be somebody else's.</summary>
    /// <returns>Null if the call had no destination, or if its caller was at fault. It then says nothing about any service.</returns>
    public static CallOutcome? OutcomeOf(ProxyError error, bool callsApplication) => error switch
    {
        ProxyError.RequestError or ProxyError.InternalResponse or ProxyError.DestinationNotFound => null,
        ProxyError.RequestDenied => CallOutcome.Denied,
        ProxyError.ResponseTimeout or ProxyError.ResponseIncomplete or ProxyError.ResponseHeadersTooLarge or ProxyError.ProtocolError =>
            CallOutcome.ApplicationError,
        ProxyError.DestinationUnavailable or ProxyError.ConnectionRefused or ProxyError.ConnectionTimeout or ProxyError.ConnectionTerminated
            when callsApplication => CallOutcome.ApplicationError,
        _ => CallOutcome.Failed,
    };

    /// <param name="Job">Fails only for what is the mesh's fault, because only that makes the datacenter degraded.</param>
    /// <param name="Delivery">The partner of the job for calls that reach no application. Only a caller has one.</param>
    internal sealed record Handles(TrafficCounter Traffic, Job Job, Job? Delivery = null)
    {
        public int Sweeps { get; init; }
    }
}
