using System.Text.Json.Serialization;
using K8sConsul.Go;

namespace K8sConsul.Server.Overview;

/// <summary>A server of the datacenter, with its vitals. The figures of a server that did not respond are 0.</summary>
public sealed record OverviewServer : ServerVitals
{
    public OverviewServer()
    {
    }

    internal OverviewServer(ServerVitals vitals)
        : base(vitals)
    {
    }

    [JsonPropertyName("ID")]
    public string Id { get; init => field = value ?? string.Empty; } = string.Empty;

    /// <summary>The ID, if the name is not known.</summary>
    public string Name { get; init => field = value ?? string.Empty; } = string.Empty;

    public string Address { get; init => field = value ?? string.Empty; } = string.Empty;

    /// <summary><c>leader</c>, <c>follower</c>, <c>candidate</c>, or <c>unknown</c> if it did not respond.</summary>
    public string Role { get; init => field = value ?? string.Empty; } = string.Empty;

    [JsonPropertyName("Voter")]
    public bool IsVoter { get; init; }

    /// <summary>By autopilot's thresholds. No server is healthy without a leader.</summary>
    [JsonPropertyName("Healthy")]
    public bool IsHealthy { get; init; }

    /// <summary>The API level; empty when gossip does not know the server.</summary>
    public string Version { get; init => field = value ?? string.Empty; } = string.Empty;

    public ulong Term { get; init; }

    public ulong LastIndex { get; init; }

    /// <summary>Entries that the most advanced log has and this one has not.</summary>
    public long Lag { get; init; }

    /// <summary>The age of its state, as a duration of Go; empty if that has not been current since the server started.</summary>
    public string LastContact { get; init => field = value ?? string.Empty; } = string.Empty;

    /// <summary>Empty when gossip does not know the server, or its release is older than 2.1.</summary>
    public string Release { get; init => field = value ?? string.Empty; } = string.Empty;

    /// <summary>Why a server that gossip takes for alive did not respond; otherwise empty.</summary>
    public string Error { get; init => field = value ?? string.Empty; } = string.Empty;

    public bool IsLeader => Role == "leader";

    public bool Responds => Role is not ("unknown" or "");

    public bool HasBlockedDisk => Disk is { IsFull: true } or { IsStalled: true };

    /// <summary><see cref="LastContact"/> as a duration; null if that is empty.</summary>
    public TimeSpan? Age => GoDuration.TryParse(LastContact, out TimeSpan age, out _) ? age : null;
}
