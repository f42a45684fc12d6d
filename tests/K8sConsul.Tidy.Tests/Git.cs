using System.Diagnostics;

namespace K8sConsul.Tidy.Tests;

internal static class Git
{
    /// <returns>The output, or null if git is absent or fails. For example, git refuses a repository of another user.</returns>
    public static async Task<string?> TryRunAsync(string folder, params string[] arguments)
    {
        if (Testbed.Find("git") is not { } git)
        {
            return null;
        }

        var start = new ProcessStartInfo(git, arguments)
        {
            WorkingDirectory = folder,
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };

        // A git hook that runs the tests sets these variables, which would select its repository instead of the folder's.
        start.Environment.Remove("GIT_DIR");
        start.Environment.Remove("GIT_INDEX_FILE");
        start.Environment.Remove("GIT_WORK_TREE");
        using Process process = Process.Start(start)!;
        string output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return process.ExitCode == 0 ? output : null;
    }
}
