using System.Diagnostics;
using System.Globalization;

namespace K8sConsul.Posix;

/// <summary>A live process, as <c>/proc/PID/stat</c> describes it, or <c>ps</c> on a Unix system without that.</summary>
/// <param name="TerminalGroup">The foreground process group of its controlling terminal; not positive without a terminal.</param>
/// <param name="Start">Tells it from a later process with the same ID.</param>
internal sealed record ProcessEntry(long Id, long Parent, long Group, long TerminalGroup, string Start)
{
    private const string Root = "/proc";
    private const string Lister = "/bin/ps";

    /// <summary>Empty on a system that does not tell.</summary>
    public static List<ProcessEntry> ReadAll()
    {
        if (!HostSystem.UsesLinuxCalls)
        {
            return List();
        }

        return Directory.Exists(Root)
            ? [.. new DirectoryInfo(Root).EnumerateDirectories()
                .Select(static folder => int.TryParse(folder.Name, CultureInfo.InvariantCulture, out int id) ? Read(id) : null)
                .OfType<ProcessEntry>()]
            : [];
    }

    /// <returns>Null if it has exited or is hidden from this user, and on a system that does not tell.</returns>
    public static ProcessEntry? Read(int id)
    {
        if (!HostSystem.UsesLinuxCalls)
        {
            return List().Find(process => process.Id == id);
        }

        string stat;
        try
        {
            stat = File.ReadAllText(string.Create(CultureInfo.InvariantCulture, $"{Root}/{id}/stat"));
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return null;
        }

        // The second field is the program's name in parentheses, which may contain anything. Fields are numbered as in proc(5).
        string[] rest = stat[(stat.LastIndexOf(')') + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return rest is [] or ["Z" or "X", ..]
            ? null
            : new ProcessEntry(id, Number(Field(4)), Number(Field(5)), Number(Field(8)), Field(22));

        string Field(int number) => rest[number - 3];
    }

    private static List<ProcessEntry> List()
    {
        // Windows needs no list, because a job object has the members.
        if (OperatingSystem.IsWindows() || !File.Exists(Lister))
        {
            return [];
        }

        string[] arguments = ["-A", "-o", "pid=", "-o", "ppid=", "-o", "pgid=", "-o", "tpgid=", "-o", "stat=", "-o", "lstart="];
        var request = new ProcessStartInfo(Lister, arguments) { UseShellExecute = false, RedirectStandardOutput = true };
        using Process lister = Process.Start(request)!;
        List<ProcessEntry> processes = [];
        while (lister.StandardOutput.ReadLine() is { } line)
        {
            string[] columns = line.Split(' ', 6, StringSplitOptions.RemoveEmptyEntries);
            if (columns is [var id, var parent, var group, var terminal, [not 'Z', ..], var start])
            {
                processes.Add(new ProcessEntry(Number(id), Number(parent), Number(group), Number(terminal), start));
            }
        }

        return processes;
    }

    private static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
}
