using System.Text.Json.Serialization;

namespace K8sConsul.Server.Overview;

/// <summary>A member of the LAN pool.</summary>
/// <param name="Status">As <c>consul members</c> shows it.</param>
/// <param name="SuspectSince">Null unless it is suspected to have failed.</param>
/// <param name="Version">The API level.</param>
/// <param name="Release">Empty if it is older than 2.1, and null if it is not known.</param>
/// <param name="IsServer">Only servers from 2.2 on report it.</param>
public sealed record OverviewMember(
    string Name = "",
    string Address = "",
    string Status = "",
    [property: JsonPropertyName("Suspect")] bool IsSuspect = false,
    DateTimeOffset? SuspectSince = null,
    string Version = "",
    string? Release = null,
    [property: JsonPropertyName("Server")] bool IsServer = false)
{
    /// <summary>One of the constants of <see cref="MemberProbes"/>; null unless the member is lost, and was probed.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Probe { get; init; }

    public bool IsAlive => Status == "alive";

    public bool HasFailed => Status == "failed";

    public bool HasLeft => Status == "left";
}
