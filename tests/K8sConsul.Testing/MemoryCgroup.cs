using System.Globalization;

namespace K8sConsul.Testing;

/// <summary>A cgroup with a memory limit, as a container has. It needs root, and its processes must end before it is disposed.</summary>
public sealed class MemoryCgroup : IDisposable
{
    private const string Root = "/sys/fs/cgroup";

    private readonly string _folder;
    private readonly string _usageFile;

    public MemoryCgroup(long limitBytes)
    {
        // In version 1 the group is made within our own. In version 2, a group with processes cannot have children with limits.
        string? own = File.ReadLines("/proc/self/cgroup")
            .Select(line => line.Split(':', 3))
            .FirstOrDefault(parts => parts[1] == "memory")?[2];
        string parent = own is null ? Root : Directory.Exists($"{Root}/memory{own}") ? $"{Root}/memory{own}" : $"{Root}/memory";
        _folder = Path.Combine(parent, $"k8sconsul-test-{Guid.NewGuid():N}");
        try
        {
            Directory.CreateDirectory(_folder);
        }
        catch (Exception failure) when (failure is UnauthorizedAccessException or IOException)
        {
            Testbed.Absent($"cannot create a cgroup: {failure.Message}");
        }

        _usageFile = Path.Combine(_folder, own is null ? "memory.current" : "memory.usage_in_bytes");
        string limit = own is null ? "memory.max" : "memory.limit_in_bytes";
        File.WriteAllText(Path.Combine(_folder, limit), limitBytes.ToString(CultureInfo.InvariantCulture));
    }

    /// <summary>A command that enters the cgroup and then becomes its arguments.</summary>
    public string[] Launcher => ["sh", "-c", """echo $$ > "$0/cgroup.procs" && exec "$@" """, _folder];

    /// <summary>What counts against the limit: anonymous memory, the kernel's, and the pages of files that it has used first.</summary>
    public long ChargedBytes => long.Parse(File.ReadAllText(_usageFile), CultureInfo.InvariantCulture);

    public void Dispose() => Directory.Delete(_folder);
}
