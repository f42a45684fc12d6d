using System.Globalization;
using System.Text;

namespace K8sConsul.Cli.Memory;

/// <summary>Reads the memory limit of the process's cgroup, in version 1 or 2. The runtime reads it too, but does not report it.</summary>
/// <param name="files">The files with the limits of the process's own group and of the groups above it.</param>
internal sealed class CgroupLimit(IReadOnlyList<string> files)
{
    /// <summary>Version 1 has no word for "unlimited", and shows a number just below 2^63 instead.</summary>
    private const ulong UnlimitedBytesMin = 1UL << 62;

    /// <summary>The files that had a limit at the last read. If one of them disappears, that does not mean that it was lifted.</summary>
    private string[] _limiting = [];

    /// <summary>Finds the files of a process.</summary>
    /// <param name="groups">The lines of <c>/proc/self/cgroup</c>.</param>
    /// <param name="mounts">The lines of <c>/proc/self/mountinfo</c>.</param>
    /// <param name="isVersion2">Whether <c>/sys/fs/cgroup</c> is a hierarchy of version 2.</param>
    public static CgroupLimit Find(IEnumerable<string> groups, IEnumerable<string> mounts, bool isVersion2)
    {
        string? group = groups
            .Select(static line => line.Split(':', 3))
            .FirstOrDefault(fields => fields is [_, var controllers, _] && (isVersion2 ? controllers.Length == 0 : HasMemory(controllers)))
            ?[2];
        string name = isVersion2 ? "memory.max" : "memory.limit_in_bytes";
        List<string> files = [];
        foreach (string[] fields in mounts.Select(static line => line.Split(' ')))
        {
            if (group is null || fields is not [_, _, _, var root, var mountPoint, .., "-", var type, _, var options])
            {
                continue;
            }

            // A container sees only a part of the hierarchy, which begins at the root of the mount. A later mount hides an earlier one.
            string prefix = root.TrimEnd('/') + "/";
            bool hasLimits = isVersion2 ? type == "cgroup2" : type == "cgroup" && HasMemory(options);
            if (hasLimits && (group + "/").StartsWith(prefix, StringComparison.Ordinal))
            {
                string[] below = group[(prefix.Length - 1)..].Split('/', StringSplitOptions.RemoveEmptyEntries);
                files = [.. Enumerable.Range(0, below.Length + 1).Select(depth => Path.Join([mountPoint, .. below[..depth], name]))];
            }
        }

        return new CgroupLimit(files);
    }

    /// <returns>The lowest limit of the groups; null if none has a limit.</returns>
    /// <exception cref="IOException">A file cannot be read, contains other text, or had a limit and has disappeared.</exception>
    /// <exception cref="UnauthorizedAccessException">A file may not be read.</exception>
    public long? Read()
    {
        (string Path, long? Bytes)[] limits =
        [
            .. files
                .Where(path => File.Exists(path) || _limiting.Contains(path, StringComparer.Ordinal))
                .Select(static path => (path, ReadFile(path))),
        ];
        _limiting = [.. limits.Where(static limit => limit.Bytes is not null).Select(static limit => limit.Path)];
        return limits.Min(static limit => limit.Bytes);
    }

    private static bool HasMemory(string controllers) => controllers.Split(',').Contains("memory", StringComparer.Ordinal);

    private static long? ReadFile(string path)
    {
        string text = Encoding.ASCII.GetString(File.ReadAllBytes(path)).Trim();
        if (text == "max")
        {
            return null;
        }

        if (!ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ulong bytes))
        {
            throw new IOException($"{path} does not contain a memory limit");
        }

        return bytes < UnlimitedBytesMin ? (long)bytes : null;
    }
}
