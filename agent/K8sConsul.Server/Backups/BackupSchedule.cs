namespace K8sConsul.Server.Backups;

/// <summary>
/// When one server saves. Pure. The times are multiples of the interval since 1970, shifted by the server's rank, so the servers spread
/// evenly over the interval without talking to each other, and a restart does not move them.
/// </summary>
/// <param name="Interval">At least a second. Fractions of a second are ignored, because the names of the files have none.</param>
/// <param name="Rank">The place of this server among the <paramref name="Servers"/>, from 0.</param>
internal readonly record struct BackupSchedule(TimeSpan Interval, int Rank, int Servers)
{
    /// <summary>A server that is not a peer yet saves at the times of the first.</summary>
    public static BackupSchedule Of(TimeSpan interval, string self, IEnumerable<string> peers)
    {
        List<string> ordered = [.. peers.Order(StringComparer.Ordinal)];
        return new BackupSchedule(interval, Math.Max(ordered.IndexOf(self), 0), Math.Max(ordered.Count, 1));
    }

    /// <summary>
    /// Whether two backups in a row are missing. A server that was off gets that time anew, unless it has already tried and failed. So a
    /// restart raises no alarm and hides no failure.
    /// </summary>
    /// <param name="age">That of the newest backup; null if there is none.</param>
    public static bool IsOverdue(TimeSpan interval, TimeSpan? age, TimeSpan uptime, bool hasFailed)
    {
        bool isRecent = age?.Duration() <= 2 * interval;
        return !isRecent && (hasFailed || uptime > 2 * interval);
    }

    /// <param name="newest">The time of the newest backup; null if there is none.</param>
    /// <returns>Zero if a backup is due: there is none, a time was missed, or the clock has been set back.</returns>
    public TimeSpan TimeUntilDue(DateTimeOffset now, DateTimeOffset? newest)
    {
        if (newest is not { } last || last > now)
        {
            return TimeSpan.Zero;
        }

        long periodSeconds = (long)Interval.TotalSeconds;
        long offsetSeconds = periodSeconds * Rank / Servers;
        long lastSeconds = last.ToUnixTimeSeconds();
        long lateSeconds = (lastSeconds + periodSeconds - offsetSeconds) % periodSeconds;
        DateTimeOffset due = DateTimeOffset.FromUnixTimeSeconds(lastSeconds - lateSeconds + periodSeconds);
        return due > now ? due - now : TimeSpan.Zero;
    }
}
