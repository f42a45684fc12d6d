using K8sConsul.TemplateRunner.Configuration;
using K8sConsul.Timing;

namespace K8sConsul.TemplateRunner.Watching;

/// <summary>When a failed request is repeated: backoff · 2ⁿ, up to a longest pause and a number of times.</summary>
internal static class RetryRule
{
    private static readonly TimeSpan PauseMax = TimeSpan.FromDays(1);

    /// <param name="config">The rule's numbers.</param>
    /// <param name="failures">In a row before this one.</param>
    /// <returns>The pause; null to give up.</returns>
    public static TimeSpan? Next(RetryConfig config, int failures)
    {
        if (!config.Enabled || (config.Attempts > 0 && failures >= config.Attempts))
        {
            return null;
        }

        TimeSpan longest = config.MaxBackoff > TimeSpan.Zero && config.MaxBackoff < PauseMax ? config.MaxBackoff : PauseMax;
        return new ExponentialBackoff(config.Backoff, longest).Pause(failures);
    }
}
