using K8sConsul.Outcomes;

namespace K8sConsul.Agent.Diagnostics.Checks;

/// <summary>Explains the denials that follow the restore of a snapshot. A restore without such effects is no finding.</summary>
internal static class RestoreProblems
{
    public const string Kind = "snapshot-restored";

    /// <summary>A lost token is noticed when it is next used, at the latest by the full sync of a large cluster.</summary>
    private const int EffectSecondsMax = 600;

    /// <summary>The ages of the restore and of a failure come from different clocks.</summary>
    private const int ToleranceSeconds = 5;

    /// <param name="seconds">Since the restore; 0 if there was none.</param>
    public static IEnumerable<Problem> Of(int seconds, IEnumerable<Problem> reported)
    {
        if (reported.Where(problem => HasLostRights(seconds, problem)).MaxBy(static problem => problem.Severity) is not { } worst)
        {
            yield break;
        }

        yield return new Problem(
            Kind,
            Severity.Notice,
            $"{Describe(seconds)}, and requests have been denied since.",
            "The tokens, policies and intentions that are newer than that snapshot are gone, as is all other newer data.",
            $"If the snapshot was too old, restore a newer one. Otherwise create again what is missing. {worst.NextStep}")
        {
            Part = worst.Part,
            Seconds = seconds,
        };
    }

    /// <param name="seconds">Since the restore; 0 if there was none.</param>
    public static bool Explains(int seconds, Problem effect) => HasLostRights(seconds, effect) || MayHaveLostIntention(seconds, effect);

    /// <summary>Nobody knows when denied calls began, and they may be intended. So by themselves they only mention the restore.</summary>
    public static Problem WithHint(int seconds, Problem found) => MayHaveLostIntention(seconds, found)
        ? found with { Cause = $"{found.Cause} {Describe(seconds)}, and it lacks the intentions that are newer." }
        : found;

    private static string Describe(int seconds) => $"A snapshot was restored {Phrases.Duration(TimeSpan.FromSeconds(seconds))} ago";

    private static bool HasLostRights(int seconds, Problem effect) =>
        seconds > 0
        && effect is { HasOwnError: true, Seconds: > 0 }
        && ErrorKinds.TokenFaultOf(effect.Cause) is TokenFault.Unknown or TokenFault.TooNarrow
        && seconds - effect.Seconds is >= -ToleranceSeconds and <= EffectSecondsMax;

    private static bool MayHaveLostIntention(int seconds, Problem effect) =>
        effect.Kind == FindingNames.DeniedCalls && seconds is > 0 and <= EffectSecondsMax;
}
