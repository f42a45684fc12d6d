namespace K8sConsul.Controllers.Reconciliation;

/// <summary>A failure that the controller has reported itself. It is counted, and the entity is queued again without backoff.</summary>
public sealed class ReportedFailureException(string message, TimeSpan retryAfter) : Exception(message)
{
    public TimeSpan RetryAfter { get; } = retryAfter;
}
