using System.Text.Json.Serialization;

namespace K8sConsul.Api.Memory;

/// <summary>How much of its share an agent's data takes.</summary>
/// <param name="LimitBytes">The memory limit of the process, from which the share is derived.</param>
/// <param name="DataBytesMax">Writes that add data are refused beyond this size.</param>
/// <param name="RefusedWrites">The writes and restores that were refused for lack of memory since the agent started.</param>
public sealed record MemoryUsage(long LimitBytes, long DataBytes, long DataBytesMax, long RefusedWrites, DateTimeOffset? LastRefusal)
{
    /// <summary>
    /// The limit of the process if it has changed since the start, and otherwise zero. It exceeds <see cref="LimitBytes"/> if it was
    /// raised by more than the process can use without a restart.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long ChangedLimitBytes { get; init; }

    /// <summary>Whether the data takes nine tenths of its share. Large writes are refused a little above that.</summary>
    public bool IsNearLimit => DataBytes >= DataBytesMax / 10 * 9;
}
