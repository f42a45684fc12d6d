namespace K8sConsul.Server.Subscriptions;

/// <summary>What both ends of a subscription stream agree on.</summary>
public static class SubscriptionLimits
{
    public const int SubscriptionsPerStreamMax = 4096;

    /// <summary>On a stream with shared copies, where a further token costs little. 250 pods can have a hundred upstreams each.</summary>
    public const int SharingSubscriptionsPerStreamMax = 32_768;

    /// <summary>Of a token, and of the subjects of most topics, in characters.</summary>
    public const int TextLengthMax = 512;

    /// <summary>A response takes no further entry when it has this size, which keeps its buffers off the large object heap.</summary>
    public const int ResponseBytes = 32 * 1024;

    /// <summary>The same while the memory for responses is in use. A stream has a buffer of this size anyway.</summary>
    public const int SmallResponseBytes = 4 * 1024;

    public static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(1);

    /// <summary>For how long a subject is not tried again after a server had no memory for it.</summary>
    public static readonly TimeSpan RefusalPeriod = TimeSpan.FromMinutes(1);
}
