using System.Text.Json.Serialization;

namespace K8sConsul.Outcomes;

/// <summary>One part to which a <see cref="PartFinding"/> applies: the one that reported or is silent, or a config entry.</summary>
/// <param name="Part">See <see cref="PartReport.Kind"/>.</param>
/// <param name="Service">The service of a sidecar, or the name of a gateway.</param>
/// <param name="Subject">See <see cref="Job.Subject"/>. For denied calls and application errors, it is the caller.</param>
/// <param name="Seconds">For how long it has been failing or silent; 0 if that is not known.</param>
/// <param name="Failed">In the last minute; 0 for a state, and where the number is not known.</param>
/// <param name="Succeeded">In the last minute.</param>
/// <param name="Hidden">Whether a name or the error is empty because the token may not read it.</param>
/// <param name="QuietSeconds">Since the last failure, in a notice about requests; otherwise 0.</param>
/// <param name="OldestSeconds">See <see cref="JobReport.OldestSeconds"/>. It is the age at the time of the report.</param>
public sealed record FindingCase(
    string Part = "",
    string Node = "",
    string Service = "",
    string ProxyId = "",
    string Subject = "",
    string Error = "",
    int Seconds = 0,
    long Failed = 0,
    long Succeeded = 0,
    bool Hidden = false,
    int QuietSeconds = 0,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int OldestSeconds = 0)
{
    /// <summary>The <see cref="Part"/> of a case that no report has caused. Its subject is the kind and the name of the entry.</summary>
    public const string ConfigEntry = "config-entry";
}
