namespace K8sConsul.Cli.Commands.Cluster;

/// <summary>What <c>init</c> or <c>join</c> has done to a machine that is enrolled now.</summary>
/// <param name="Changed">False for a repetition. True restarts an agent that runs.</param>
internal sealed record EnrolmentOutcome(bool Changed)
{
    /// <summary>Files of the command besides those of the enrolment.</summary>
    public IReadOnlyList<string> Files { get; init; } = [];

    /// <summary>What the user should do next, in whole lines and without secrets.</summary>
    public IReadOnlyList<string> NextSteps { get; init; } = [];
}
