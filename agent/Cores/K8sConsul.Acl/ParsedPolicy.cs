namespace K8sConsul.Acl;

public enum PolicyProblemSeverity
{
    /// <summary>An unknown rule that denies nothing is skipped.</summary>
    Warning,

    /// <summary>The API refuses the text. A policy that is already stored keeps its other rules.</summary>
    Error,

    /// <summary>The text is not HCL or JSON. Nobody knows what it denies, so tokens that link it are unusable.</summary>
    Fatal,
}

/// <summary>A part of a policy that has no effect.</summary>
public sealed record PolicyProblem(PolicyProblemSeverity Severity, string Message);

/// <summary>The result of reading a policy: every part of its text is either a rule or a problem.</summary>
public sealed record ParsedPolicy(IReadOnlyList<AclRule> Rules, IReadOnlyList<PolicyProblem> Problems)
{
    /// <returns>The first problem of this severity or a higher one, or null.</returns>
    public string? FirstProblem(PolicyProblemSeverity severity) =>
        Problems.FirstOrDefault(problem => problem.Severity >= severity)?.Message;
}
