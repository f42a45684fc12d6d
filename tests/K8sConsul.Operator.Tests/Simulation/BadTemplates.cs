using k8s.Models;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Tests.Simulation;

/// <summary>The mistakes in a spec that the API server accepts, and with which no pod works.</summary>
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

    /// <summary>No node has this many.</summary>
    public const int TooManyCpus = 1000;

    public static readonly TimeSpan LeakTime = TimeSpan.FromSeconds(40);

    public static bool IsTooLarge(V1PodSpec pod) =>
        PodParts.AgentOf(pod).Resources?.Requests is { } requests && requests.TryGetValue("cpu", out ResourceQuantity? cpus)
        && cpus.ToDouble() >= TooManyCpus;
}
