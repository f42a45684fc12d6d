using System.Text.Json.Serialization;

namespace K8sConsul.Entities;

/// <summary>How a change of the pods is proven before it reaches all of them.</summary>
public sealed class RolloutSpec
{
    /// <summary>
    /// How long the first server must be ready with a change before the second gets it. Each rolling restart of the servers takes this
    /// much longer. A crash with the change stops the rollout at any time.
    /// </summary>
    [JsonPropertyName("canarySeconds")]
    [Between(0, 86400)]
    public int CanarySeconds { get; set; } = 60;
}
