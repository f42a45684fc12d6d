using System.Text.Json.Serialization;
using K8sConsul.Server.Rpc.Wire;

namespace K8sConsul.Server.Backups;

/// <summary>How a server does with saving its backups, or with copying them.</summary>
/// <param name="Newest">When the newest backup that has passed this step was taken; null if none has.</param>
/// <param name="IsOverdue">Two backups in a row are missing, or there is none and an attempt has failed.</param>
/// <param name="Error">Why the last attempt failed, or else why an overdue one has not ended; otherwise empty.</param>
public sealed record BackupReport(DateTimeOffset? Newest, [property: JsonPropertyName("Overdue")] bool IsOverdue, string Error)
{
    /// <summary>An error can quote the output of a program.</summary>
    private const int ErrorLengthMax = 400;

    public string Error { get; init; } = Error is null ? string.Empty : Error[..Math.Min(Error.Length, ErrorLengthMax)];

    internal static BackupReport? FromWire(ReportedBackup? wire) => wire is null
        ? null
        : new BackupReport(
            wire.HasNewestUnixMs ? DateTimeOffset.FromUnixTimeMilliseconds(wire.NewestUnixMs) : null, wire.Overdue, wire.Error);

    internal ReportedBackup ToWire()
    {
        var wire = new ReportedBackup { Overdue = IsOverdue, Error = Error };
        if (Newest is { } newest)
        {
            wire.NewestUnixMs = newest.ToUnixTimeMilliseconds();
        }

        return wire;
    }
}
