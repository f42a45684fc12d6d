using K8sConsul.Server.Reports;

namespace K8sConsul.Server.Peering;

/// <summary>What the leader concludes from the requests that one of its duties sends to a peer at intervals.</summary>
/// <param name="Failure">Null if there is nothing to report.</param>
/// <param name="SilentSince">The timestamp of the first timeout since the last response, while that is no failure yet.</param>
internal sealed record PeerOutcome(Finding? Failure, long? SilentSince = null)
{
    public const string TimeoutError = "it did not respond in time";

    /// <summary>Shorter than the interval of the duties, so that their second timeout in a row is a failure.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(8);

    public static PeerOutcome Success { get; } = new(Failure: null);

    /// <summary>While the peer elects a leader, none of its servers responds in time. The next request comes after that.</summary>
    /// <param name="failure">What to report if the timeouts last.</param>
    public PeerOutcome AfterTimeout(Finding failure, TimeProvider time)
    {
        long since = SilentSince ?? time.GetTimestamp();
        bool wasWorking = Failure is null or { Kind: Finding.PeerOutdated };
        return wasWorking && time.GetElapsedTime(since) < Grace ? this with { SilentSince = since } : new PeerOutcome(failure);
    }
}
