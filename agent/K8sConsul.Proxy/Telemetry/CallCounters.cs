using K8sConsul.Outcomes;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Telemetry;

/// <summary>Gives out the counters of one service's calls. The first use of one takes a lock, so callers keep it.</summary>
internal sealed class CallCounters(JobBoard board, string service)
{
    private readonly Job _inbound = board.Job(JobKinds.Inbound);

    public Job Handshakes { get; } = board.Job(JobKinds.Handshake);

    /// <summary>The spelling in reports of a service in another datacenter or peer.</summary>
    /// <param name="place">Null or empty for a local service.</param>
    public static string NameOf(string name, string? place) => string.IsNullOrEmpty(place) ? name : $"{name}@{place}";

    /// <param name="served">The proxy's own service, or one that a terminating gateway links.</param>
    public CallCounter Inbound(string source, string served)
    {
        var key = new TrafficKey(Inbound: true, source, service, Target: served == service ? string.Empty : served);
        return new CallCounter(board, () => new(board.Traffic(key), _inbound), callsApplication: true);
    }

    /// <param name="upstream">The name that was called, without its place.</param>
    /// <param name="key">Without a source.</param>
    public CallCounter Outbound(string upstream, TrafficKey key, bool callsApplication)
    {
        return new CallCounter(board, Resolve, callsApplication);

        CallCounter.Handles Resolve()
        {
            Job job = board.Job(JobKinds.Upstream, key.Destination, upstream);
            return new(board.Traffic(key with { Source = service }), job, board.PartnerOf(job, JobKinds.Delivery));
        }
    }

    /// <summary>No call would show that a removed upstream has recovered, so its failures would be reported for another minute.</summary>
    public void Forget(IEnumerable<string> destinations)
    {
        foreach (string destination in destinations)
        {
            board.Remove(JobKinds.Upstream, destination);
            board.Remove(JobKinds.Delivery, destination);
        }
    }

    /// <summary>For the requests that a route of an API gateway refuses before it has a backend.</summary>
    public CallCounter WithoutBackend(string route) =>
        new(board, () => new(board.Traffic(new TrafficKey(Source: service, Route: route)), _inbound), callsApplication: false);

    /// <summary>Counts a connection that is closed before it has a destination.</summary>
    public void CountRefusal(ProxyError error, string reason)
    {
        if (error == ProxyError.TlsProtocolError)
        {
            Handshakes.Failed(reason);
        }
        else if (CallCounter.OutcomeOf(error, callsApplication: false) == CallOutcome.Failed)
        {
            _inbound.Failed(reason);
        }
    }
}
