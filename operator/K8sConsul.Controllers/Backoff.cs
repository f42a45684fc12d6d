namespace K8sConsul.Controllers;

/// <summary>Exponential backoff: delays that double from <paramref name="first"/> to <paramref name="longest"/>.</summary>
/// <param name="jitter">Shortens each delay by up to half, so that clients that failed together do not retry together. Null: none.</param>
public sealed class Backoff(TimeSpan first, TimeSpan longest, Random? jitter = null)
{
    private int _failures;

    /// <inheritdoc cref="For"/>
    public TimeSpan Next(TimeSpan retryAfter = default) => For(_failures++, retryAfter);

    public void Reset() => _failures = 0;

    /// <summary>The delay before the next attempt.</summary>
    /// <param name="failures">The number of failures before the last one.</param>
    /// <param name="retryAfter">The delay that the server asked for. The backoff is added to it, which keeps the jitter.</param>
    public TimeSpan For(int failures, TimeSpan retryAfter = default)
    {
        TimeSpan delay = failures < 30 && first * (1L << failures) is var doubled && doubled < longest ? doubled : longest;
        return retryAfter + (delay * (1 - ((jitter?.NextDouble() ?? 0) / 2)));
    }
}
