using K8sConsul.Outcomes;

namespace K8sConsul.Server.Assessments;

/// <summary>One case of a finding, before it is grouped with others and before names are hidden.</summary>
/// <param name="SubjectService">The service that the case's subject names; empty if the subject is free text.</param>
internal sealed record Sighting(string Name, string Area, bool Degrades, FindingCase Case, string SubjectService = "")
{
    /// <summary>See <see cref="JobReport.HasMore"/>.</summary>
    public bool HasMore { get; init; }
}
