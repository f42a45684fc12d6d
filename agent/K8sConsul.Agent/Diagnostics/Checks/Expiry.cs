namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>When the end of a certificate or a token becomes a problem.</summary>
internal static class Expiry
{
    /// <summary>Anything that is renewed automatically is renewed before the last tenth of its lifetime.</summary>
    private const int LastPart = 10;

    /// <param name="horizon">An end that is further away is not mentioned.</param>
    public static Severity Of(DateTimeOffset start, DateTimeOffset end, DateTimeOffset now, TimeSpan horizon)
    {
        TimeSpan left = end - now;
        if (left >= horizon)
        {
            return Severity.Well;
        }

        return left <= (end - start) / LastPart ? Severity.Degraded : Severity.Notice;
    }
}
