namespace K8sConsul.Agent.Tests.Costs;

/// <param name="ResultBytes">The response. For a write, also its log entries and the records that it has replaced or removed.</param>
internal readonly record struct RequestCost(long AllocatedBytes, long ResultBytes)
{
    /// <summary>These two cover the deeper trees of a larger state, whose paths a write copies. Random IDs shape those trees.</summary>
    private const int SlackBytes = 12 * 1024;
    private const int SlackPercent = 15;

    /// <summary>Far more than any request needs to produce one more byte of its result.</summary>
    private const int BytesPerResultByte = 200;

    /// <summary>Whether the request's cost with more data is explained by the growth of its result.</summary>
    public bool Explains(RequestCost large) =>
        large.AllocatedBytes - AllocatedBytes
        <= SlackBytes + (AllocatedBytes * SlackPercent / 100) + (Math.Max(large.ResultBytes - ResultBytes, 0) * BytesPerResultByte);

    public RequestCost OrLess(RequestCost other) => other.AllocatedBytes < AllocatedBytes ? other : this;

    public override string ToString() => $"{AllocatedBytes} bytes for a result of {ResultBytes}";
}
