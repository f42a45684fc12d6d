using k8s.Models;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Execution;

internal enum TrialVerdict
{
    Running,

    Passed,

    /// <summary>No pod would start with the template.</summary>
    Refused,

    /// <summary>A quota, a policy or a node has kept the trial from judging the template.</summary>
    Skipped,
}

/// <summary>What the pod of a <see cref="TrialJob"/> shows. Pure.</summary>
/// <param name="Cause">Why the template is refused, or the trial skipped.</param>
internal sealed record TrialResult(TrialVerdict Verdict, string Cause = "")
{
    /// <summary>Long enough to pull an image.</summary>
    public static readonly TimeSpan DurationMax = TimeSpan.FromMinutes(3);

    private const int OutputCharactersMax = 400;

    public static TrialResult Running { get; } = new(TrialVerdict.Running);

    /// <param name="pod">Null: the Job has none.</param>
    /// <param name="age">That of the Job.</param>
    /// <param name="isImageNew">False: pods already run this image, so a failed pull is the fault of a node or of the registry.</param>
    public static TrialResult Of(V1Pod? pod, TimeSpan age, bool isImageNew)
    {
        if (string.IsNullOrEmpty(pod?.Spec.NodeName))
        {
            string cause = pod is null ? "its Job got no pod, perhaps because of a quota or a policy" : "its pod fits no node";
            return age < PodTrouble.GracePeriod ? Running : new TrialResult(TrialVerdict.Skipped, cause);
        }

        string node = pod.Spec.NodeName;
        return PodTrouble.ContainersOf(pod).Select(it => Of(it, node, isImageNew)).FirstOrDefault(static found => found is not null)
            ?? (age < DurationMax ? Running : new TrialResult(TrialVerdict.Skipped, $"it did not finish on the node {node}"));
    }

    private static TrialResult? Of(V1ContainerStatus container, string node, bool isImageNew)
    {
        if (PodTrouble.CannotPull(container))
        {
            TrialVerdict verdict = isImageNew ? TrialVerdict.Refused : TrialVerdict.Skipped;
            return new TrialResult(verdict, $"{container.Image} cannot be pulled on the node {node}");
        }

        if (container.State?.Waiting is { Reason: "CreateContainerConfigError" } waiting)
        {
            return new TrialResult(TrialVerdict.Refused, OneLine(waiting.Message));
        }

        bool isAgent = container.Name == PodParts.AgentContainer;
        return PodTrouble.EndOf(container) switch
        {
            null => null,
            { ExitCode: 0 } => isAgent ? new TrialResult(TrialVerdict.Passed) : null,
            { Reason: "OOMKilled" } when isAgent => new TrialResult(TrialVerdict.Refused, "the memory limit is too low for a start"),
            { Message: { } output } when output.Contains("/consul/data/", StringComparison.Ordinal) =>
                new TrialResult(TrialVerdict.Skipped, $"it lacks the files of the data directory ({OneLine(output)})"),
            { Message: { } output } when output.Contains("does not contain the agent's own address", StringComparison.Ordinal) =>
                new TrialResult(TrialVerdict.Skipped, $"its address may differ from those of the cluster's pods ({OneLine(output)})"),
            { ExitCode: TrialJob.RefusedExitCode } end when isAgent => new TrialResult(TrialVerdict.Refused, OneLine(end.Message)),
            var end => new TrialResult(TrialVerdict.Skipped, $"{container.Name} exited with {end.ExitCode} ({OneLine(end.Message)})"),
        };
    }

    private static string OneLine(string? output)
    {
        string line = string.Join(' ', (output ?? "").Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)).TrimStart('=', '>', ' ');
        return line.Length == 0 ? "the program gave no reason" : line[..Math.Min(line.Length, OutputCharactersMax)];
    }
}
