namespace K8sConsul.Proxy.Transport;

/// <summary>Below this rate, a client is taken to hold a connection rather than to use it.</summary>
internal static class MinimumDataRate
{
    /// <summary>Kestrel's default for request and response bodies.</summary>
    public const int BytesPerSecond = 240;

    public static bool IsMissed(long bytes, TimeSpan period) => bytes < BytesPerSecond * period.TotalSeconds;
}
