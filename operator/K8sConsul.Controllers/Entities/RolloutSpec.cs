using System.Text.Json.Serialization;

namespace K8sConsul.Entities;

/// <summary>How a change of the pods is proven before it reaches all of them.</summary>
public sealed class RolloutSpec
{
    /// <summary>
    /// How long the first server, and the first agent, must be ready with a change before the second gets it. Each rolling restart takes
    /// this much longer. A crash with the change stops the rollout at any time. With 0, agents have no canary.
    /// </summary>
    [JsonPropertyName("canarySeconds")]
    [Between(0, 86400)]
    public int CanarySeconds { get; set; } = 60;

    /// <summary>
    /// Whether a Job checks the image and the configuration of a change, and a dry run the admission of its pods, before any server or
    /// agent stops for it.
    /// </summary>
    [JsonPropertyName("trial")]
    public bool Trial { get; set; } = true;
}
