using K8sConsul.SnapshotStores;

namespace K8sConsul.Server.Backups;

/// <summary>Which backups are deleted. Pure. It counts files and not their ages, so no outage or wrong clock expires them.</summary>
internal static class BackupRetention
{
    /// <summary>Keeps the newest <paramref name="keep"/>, and the last of each of <paramref name="keepDaily"/> days in UTC.</summary>
    /// <param name="saved">
    /// The time of the newest backup. Later files are kept and not counted, because either clock may be the wrong one.
    /// </param>
    public static IEnumerable<ListedSnapshot> Expired(IEnumerable<ListedSnapshot> files, DateTime saved, int keep, int keepDaily)
    {
        ListedSnapshot[] counted = [.. files.Where(file => file.Time <= saved).OrderByDescending(static file => file.Time)];
        IEnumerable<ListedSnapshot> daily = counted.Where((file, i) => i == 0 || counted[i - 1].Time.Date != file.Time.Date);
        return counted.Skip(keep).Except(daily.Take(keepDaily));
    }
}
