using K8sConsul.Entities;
using K8sConsul.Operator.Snapshots;
using K8sConsul.SnapshotStores;

namespace K8sConsul.Operator.Tests.Snapshots;

public sealed class SnapshotNameTests
{
    [Fact]
    public void A_file_belongs_to_exactly_its_backup_and_a_safety_snapshot_to_none()
    {
        var time = new DateTime(2026, 3, 1, 12, 0, 5, DateTimeKind.Utc);
        string[] backups = ["prod", "prod-hourly", "prod-2", "prod.a", "prod-20260301", "before", "before-prod", "*", ""];
        Assert.Equal("prod-20260301T120005Z.snap", SnapshotName.OfBackup("prod", time));
        foreach (string owner in backups)
        {
            Assert.Equal([owner], backups.Where(backup => SnapshotName.TimeOf(SnapshotName.OfBackup(owner, time), backup) is not null));
            Assert.All(backups, backup => Assert.Null(SnapshotName.TimeOf(SnapshotName.OfSafety(owner, time), backup)));
        }
    }

    [Fact]
    public void A_report_of_long_names_fits_a_termination_message()
    {
        var snapshot = new SnapshotStatus { File = new string('a', 255), Sha256 = new string('0', 64) };
        string report = SnapshotReport.Write([.. Enumerable.Repeat(snapshot, 1000)]);
        Assert.InRange(report.Length, 3700, 4096);
        Assert.Equal(snapshot.File, SnapshotReport.Read(report)[0].File);
    }
}
