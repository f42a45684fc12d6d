namespace K8sConsul.Proxy.Upstreams;

internal enum InstanceChangeKind
{
    Ejected,

    /// <summary>It fails, but stays in service because no more instances may be ejected.</summary>
    Retained,

    Returned,
}

/// <summary>What an <see cref="InstanceJudge"/> has decided about an instance.</summary>
/// <param name="Duration">Of an ejection.</param>
internal sealed record InstanceChange(Backend Backend, InstanceChangeKind Kind, string Reason, TimeSpan Duration = default);
