namespace K8sConsul.Server.Subscriptions;

/// <summary>What both ends of a subscription stream agree on.</summary>
public static class SubscriptionLimits
{
    public const int SubscriptionsPerStreamMax = 4096;

    /// <summary>Of a token, and of the subjects of most topics, in characters.</summary>
    public const int TextLengthMax = 512;

    /// <summary>A response takes no further entry when it has this size, which keeps its buffers off the large object heap.</summary>
    public const int ResponseBytes = 32 * 1024;

    public static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(1);
}
