using System.Globalization;

namespace K8sConsul.Posix;

/// <summary>A live process, as <c>/proc/PID/stat</c> describes it.</summary>
/// <param name="TerminalGroup">The foreground process group of its controlling terminal; -1 without a terminal.</param>
/// <param name="StartTicks">Tells it from a later process with the same ID.</param>
internal sealed record ProcessEntry(long Id, long Parent, long Group, long TerminalGroup, long StartTicks)
{
    private const string Root = "/proc";

    /// <summary>Empty on a system without <c>/proc</c>.</summary>
    public static List<ProcessEntry> ReadAll() => HostSystem.UsesLinuxCalls && Directory.Exists(Root)
        ? [.. new DirectoryInfo(Root).EnumerateDirectories()
            .Select(static folder => int.TryParse(folder.Name, CultureInfo.InvariantCulture, out int id) ? Read(id) : null)
            .OfType<ProcessEntry>()]
        : [];

    /// <returns>Null if it has exited or is hidden from this user, and on other systems than Linux.</returns>
    public static ProcessEntry? Read(int id)
    {
        if (!HostSystem.UsesLinuxCalls)
        {
            return null;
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
        return rest is [] or ["Z" or "X", ..] ? null : new ProcessEntry(id, Field(4), Field(5), Field(8), Field(22));

        long Field(int number) => long.Parse(rest[number - 3], CultureInfo.InvariantCulture);
    }
}
