using K8sConsul.Api;
using K8sConsul.Contracts.Client;
using K8sConsul.Server.Reports;

namespace K8sConsul.Server.Peering;

/// <summary>What the leader concludes from the requests that one of its duties sends to a peer at intervals.</summary>
/// <param name="Failure">Null if there is nothing to report.</param>
/// <param name="ExcusedSince">The timestamp of the first error since the peer last worked, while that is no failure yet.</param>
internal sealed record PeerOutcome(Finding? Failure, long? ExcusedSince = null)
{
    public const string TimeoutError = "it did not respond in time";

    /// <summary>Shorter than the interval of the duties, so that it usually covers one round.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(8);

    public static PeerOutcome Success { get; } = new(Failure: null);

    /// <summary>While the peer elects a leader, its servers respond late or with a server error. The next request comes later.</summary>
    /// <param name="failure">What to report, unless an election may explain the error.</param>
    public PeerOutcome After(Exception error, Finding failure, TimeProvider time)
    {
        long since = ExcusedSince ?? time.GetTimestamp();
        bool wasWorking = Failure is null or { Kind: Finding.PeerOutdated };
        bool mayBeElection = error
            is OperationCanceledException or ConsulException { StatusCode: >= 500 } or ApiRefusedException { Status: >= 500 };
        bool isExcused = wasWorking && mayBeElection && time.GetElapsedTime(since) < Grace;
        return isExcused ? this with { ExcusedSince = since } : new PeerOutcome(failure);
    }
}
