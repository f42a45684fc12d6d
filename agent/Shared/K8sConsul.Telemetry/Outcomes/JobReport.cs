namespace K8sConsul.Outcomes;

/// <summary>A job that is failing, or that failed in the last minute.</summary>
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
    bool OnlyFailures = false);
