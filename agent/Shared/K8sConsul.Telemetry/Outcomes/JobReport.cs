using System.Text.Json.Serialization;

namespace K8sConsul.Outcomes;

/// <summary>A job that is failing or hangs, or that failed in the last minute.</summary>
/// <param name="Name">See <see cref="JobKind.Name"/>.</param>
/// <param name="Subject">See <see cref="Job.Subject"/>.</param>
/// <param name="Service">See <see cref="Job.Service"/>.</param>
/// <param name="Lasting">See <see cref="JobKind.IsLasting"/>. It is sent, so that a leader can judge the jobs of a later release.</param>
/// <param name="Minor">See <see cref="JobKind.IsMinor"/>.</param>
/// <param name="Succeeded">In the last minute.</param>
/// <param name="Failed">In the last minute.</param>
/// <param name="Streak">The failures since the last success.</param>
/// <param name="Error">The last one.</param>
/// <param name="Seconds">Since the failures began.</param>
/// <param name="QuietSeconds">Since the last failure.</param>
/// <param name="OnlyFailures">Successes are not counted, and repeated failures may have been counted as one.</param>
/// <param name="HasMore">Other jobs of this kind have failed too, and a limit has left them out.</param>
/// <param name="OldestSeconds">The age of its oldest unfinished work, at least; 0 if there is none. It is new in 2.3.</param>
public sealed record JobReport(
    string Name = "",
    string Subject = "",
    string Service = "",
    bool Lasting = false,
    bool Minor = false,
    long Succeeded = 0,
    long Failed = 0,
    long Streak = 0,
    string Error = "",
    int Seconds = 0,
    int QuietSeconds = 0,
    bool OnlyFailures = false,
    bool HasMore = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int OldestSeconds = 0)
{
    /// <summary>Whoever shortens a list of jobs passes the result through here, so that nobody takes its length for the total.</summary>
    /// <returns>The kept jobs, with <see cref="HasMore"/> set for each kind that has lost one.</returns>
    public static IReadOnlyList<JobReport> Shortened(IReadOnlyList<JobReport> all, IReadOnlyList<JobReport> kept)
    {
        if (kept.Count == all.Count)
        {
            return kept;
        }

        var shortened = all.Except(kept).Select(static job => job.Name).ToHashSet(StringComparer.Ordinal);
        return [.. kept.Select(job => shortened.Contains(job.Name) ? job with { HasMore = true } : job)];
    }
}
