namespace K8sConsul.Chaos.Cluster;

/// <summary>
/// The wall clock of one agent. libfaketime shifts it by the offset in a file, which it reads every second. The monotonic clock is left
/// alone, as it is when NTP or an administrator sets the time.
/// </summary>
internal sealed class WallClock(string offsetPath)
{
    /// <summary>Null if libfaketime is not installed.</summary>
    public static string? Library { get; } = Directory.EnumerateDirectories("/usr/lib", "*-linux-gnu")
        .Select(folder => Path.Combine(folder, "faketime", "libfaketimeMT.so.1"))
        .FirstOrDefault(File.Exists);

    /// <summary>The words to put before a command, so that it runs on this clock.</summary>
    public IEnumerable<string> Prefix =>
    [
        "env", "LD_PRELOAD=" + Library, "FAKETIME_TIMESTAMP_FILE=" + offsetPath, "FAKETIME_CACHE_DURATION=1",
        "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0", "NO_FAKE_STAT=1",
    ];

    /// <summary>Deletes the shared memory that libfaketime leaves behind when its process is killed.</summary>
    public static void CleanUp(int process)
    {
        File.Delete(FormattableString.Invariant($"/dev/shm/faketime_shm_{process}"));
        File.Delete(FormattableString.Invariant($"/dev/shm/sem.faketime_sem_{process}"));
    }

    public void Set(TimeSpan offset)
    {
        // The agent must never read half a file.
        File.WriteAllText(offsetPath + ".new", FormattableString.Invariant($"{offset.TotalSeconds:+0;-0}\n"));
        File.Move(offsetPath + ".new", offsetPath, overwrite: true);
    }
}
