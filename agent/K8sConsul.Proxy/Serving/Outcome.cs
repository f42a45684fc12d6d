namespace K8sConsul.Proxy.Serving;

/// <summary>How one attempt to forward a request ended.</summary>
internal enum OutcomeKind
{
    /// <summary>The whole response has gone to the caller.</summary>
    Responded,

    /// <summary>The retry policy rejected the response.</summary>
    Discarded,

    /// <summary>The connection was retired or closed before the peer took the request. That says nothing against the peer.</summary>
    Refused,

    /// <summary>The peer or its application cannot be reached, and no application has received the request.</summary>
    Unprocessed,

    /// <summary>No response arrived, but the application may have received the request.</summary>
    Reset,

    /// <summary>The response was broken off, was invalid, or came too late.</summary>
    Failed,

    /// <summary>The caller, an intention or an idle timeout ended the exchange.</summary>
    Abandoned,
}

/// <param name="Reply">What the caller gets if no other attempt follows; null if it has its response.</param>
/// <param name="Result">For the record of the instance; null if it counts neither for nor against it.</param>
internal readonly record struct Outcome(OutcomeKind Kind, LocalReply? Reply, CallResult? Result);

internal static class Outcomes
{
    /// <summary>
    /// Of gRPC's statuses, those that Envoy maps to 5xx: UNKNOWN, DEADLINE_EXCEEDED, UNIMPLEMENTED, INTERNAL, UNAVAILABLE, DATA_LOSS.
    /// </summary>
    public static bool IsFailure(int status, int? grpcStatus) => status >= 500 || grpcStatus is 2 or 4 or 12 or 13 or 14 or 15;

    /// <summary>What a response says about its instance. gRPC's status 8 is RESOURCE_EXHAUSTED.</summary>
    public static CallResult ResultOf(int status, int? grpcStatus)
    {
        if (IsFailure(status, grpcStatus))
        {
            return CallResult.Failed;
        }

        return status == 429 || grpcStatus == 8 ? CallResult.Refused : CallResult.Answered;
    }

    /// <summary>The cause of a failure that only the status of its response shows.</summary>
    public static string Describe(int status, int? grpcStatus) => status == 200 && grpcStatus is not null
        ? $"the response had the gRPC status {grpcStatus}"
        : $"the response had the status {status}";
}
