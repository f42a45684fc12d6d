using K8sConsul.Go;

namespace K8sConsul.Agent.Configuration;

/// <summary>Finds the sources below the paths of the command line.</summary>
internal static class ConfigFiles
{
    public static bool TryFind(
        IReadOnlyList<string> paths, string format, ConfigWarnings warnings, out List<ConfigSource> sources, out string error)
    {
        sources = [];
        error = string.Empty;
        string path = string.Empty;
        try
        {
            foreach (string given in paths)
            {
                path = given;
                if (!Directory.Exists(given))
                {
                    AddFile(given, format, warnings, sources);
                    continue;
                }

                foreach (string file in FilesOf(given, format, warnings))
                {
                    path = file;
                    AddFile(file, format, warnings, sources);
                }
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            error = $"config: Open failed on {path}. open {path}: {OsError.TextOf(failure)}";
            return false;
        }

        return true;
    }

    /// <summary>What a directory gives, by name. Nothing below it counts.</summary>
    private static List<string> FilesOf(string directory, string format, ConfigWarnings warnings)
    {
        string[] names = [.. Directory.EnumerateFileSystemEntries(directory).Select(entry => Path.GetFileName(entry))];
        Array.Sort(names, StringComparer.Ordinal);
        var files = new List<string>();
        foreach (string name in names)
        {
            string path = Cleaned(Path.Combine(directory, name));
            if (EditorFiles.IsOne(name) && (format.Length > 0 || HasFormat(name)))
            {
                warnings.Add($"skipping file {path}, an editor or the operating system keeps it for itself");
                continue;
            }

            FileSystemInfo? target = new FileInfo(path).ResolveLinkTarget(returnFinalTarget: true);
            if (target is { Exists: false } && !Directory.Exists(path))
            {
                warnings.Add($"skipping file {path}, the link leads to {target.FullName}, which does not exist");
                continue;
            }

            path = target?.FullName ?? path;
            if (!Directory.Exists(path))
            {
                files.Add(path);
            }
        }

        return files;
    }

    private static void AddFile(string path, string format, ConfigWarnings warnings, List<ConfigSource> sources)
    {
        if (format.Length == 0 && !HasFormat(path))
        {
            // It is not read, but a name that is wrong is told.
            _ = File.GetAttributes(path);
            warnings.Add($"skipping file {path}, extension must be .hcl or .json, or config format must be set");
            return;
        }

        bool isJson = format.Length == 0 ? path.EndsWith(".json", StringComparison.OrdinalIgnoreCase) : format is "json";
        sources.Add(new ConfigSource(path, isJson, File.ReadAllBytes(path)));
    }

    public static bool HasFormat(string name)
    {
        return name.EndsWith(".json", StringComparison.OrdinalIgnoreCase) || name.EndsWith(".hcl", StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>Without the doubled and idle parts that the path of the directory brought along.</summary>
    private static string Cleaned(string path)
    {
        // On Windows the root may be a drive or a share.
        string root = Path.GetPathRoot(path) ?? string.Empty;
        var kept = new List<string>();
        foreach (string part in path[root.Length..].Split('/'))
        {
            if (part is "" or ".")
            {
                continue;
            }

            if (part is ".." && kept.Count > 0 && kept[^1] is not "..")
            {
                kept.RemoveAt(kept.Count - 1);
                continue;
            }

            kept.Add(part);
        }

        return Path.Join(root, string.Join('/', kept));
    }
}
