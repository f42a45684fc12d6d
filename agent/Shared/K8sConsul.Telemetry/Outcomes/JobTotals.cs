namespace K8sConsul.Outcomes;

/// <summary>Outcomes since the process started.</summary>
public readonly record struct JobTotals(JobKind Kind, long Succeeded, long Failed)
{
    internal JobTotals Plus(JobTotals other) => this with { Succeeded = Succeeded + other.Succeeded, Failed = Failed + other.Failed };
}
