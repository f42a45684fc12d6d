using k8s.Models;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>The mistakes in a spec with which no pod works.</summary>
internal static class BadTemplates
{
    public const string MissingImage = "missing";
    public const string CrashingImage = "crashing";

    /// <summary>It runs, and never becomes ready.</summary>
    public const string IdleImage = "idle";

    /// <summary>A server works for <see cref="LeakTime"/>, and is then killed for its memory. Agents work.</summary>
    public const string LeakingImage = "leaking";

    /// <summary>In a configuration file, it makes the process exit.</summary>
    public const string UnknownSetting = "unknown_setting";

    /// <summary>
    /// In a configuration file, it makes the liveness probe fail after <see cref="LeakTime"/>, and the process exit with 0. The value is
    /// "always", or "once" for each pod.
    /// </summary>
    public const string LateSetting = "fails_late";

    /// <summary>An admission policy refuses pods with this image.</summary>
    public const string ForbiddenImage = "forbidden";

    /// <summary>The API server refuses pods with this priority class.</summary>
    public const string UnknownPriority = "misspelt";

    /// <summary>No node has this many.</summary>
    public const int TooManyCpus = 1000;

    public static readonly TimeSpan LeakTime = TimeSpan.FromSeconds(40);

    /// <returns>Why the API server refuses the pod, or null.</returns>
    public static string? RefusalOf(V1PodSpec pod)
    {
        if (pod.PriorityClassName == UnknownPriority)
        {
            return $"no PriorityClass with name {UnknownPriority} was found";
        }

        return PodParts.AgentOf(pod).Image == ForbiddenImage ? "a policy denies the registry" : null;
    }

    public static bool IsTooLarge(V1PodSpec pod) =>
        PodParts.AgentOf(pod).Resources?.Requests is { } requests && requests.TryGetValue("cpu", out ResourceQuantity? cpus)
        && cpus.ToDouble() >= TooManyCpus;
}
