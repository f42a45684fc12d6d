using System.Text.Json;
using K8sConsul.Entities;

namespace K8sConsul.Operator.Snapshots;

/// <summary>The snapshots that a Job reports to the operator in its termination message.</summary>
public static class SnapshotReport
{
    private const int SnapshotsMax = 12;

    /// <summary>Kubernetes truncates a longer termination message.</summary>
    private const int BytesMax = 4096;

    public static string Write(IReadOnlyList<SnapshotStatus> snapshots)
    {
        string json = JsonSerializer.Serialize([.. snapshots.Take(SnapshotsMax)], EntityJson.Plain.ListSnapshotStatus);
        return json.Length <= BytesMax ? json : Write([.. snapshots.Take(SnapshotsMax).SkipLast(1)]);
    }

    /// <returns>Empty if the message is lost or is no report.</returns>
    public static IReadOnlyList<SnapshotStatus> Read(string? message)
    {
        try
        {
            return [.. JsonSerializer.Deserialize(message ?? "[]", EntityJson.Plain.ListSnapshotStatus)?.OfType<SnapshotStatus>() ?? []];
        }
        catch (JsonException)
        {
            return [];
        }
    }
}
