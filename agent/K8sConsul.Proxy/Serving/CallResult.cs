namespace K8sConsul.Proxy.Serving;

/// <summary>What became of a call at an instance.</summary>
internal enum CallResult
{
    Answered,

    /// <summary>The instance has shed the call, with status 429 or gRPC's RESOURCE_EXHAUSTED.</summary>
    Refused,

    Failed,

    /// <summary>Its caller has stopped waiting before a response began.</summary>
    Abandoned,

    /// <summary>The same, but so early that it says little about the instance.</summary>
    Cancelled,
}
