namespace K8sConsul.EndToEnd.Tests;

/// <summary>Breaks the flushes of a server that the test has started. The fault lasts until the returned strace is disposed.</summary>
internal static class FlushFault
{
    /// <summary>The log of strace has this text for each flush that it has made fail.</summary>
    public const string FailureMark = "(INJECTED)";

    public static Task<BackgroundProcess> FailAsync(int processId) => InjectAsync(processId, "error=EIO");

    public static Task<BackgroundProcess> DelayAsync(int processId, TimeSpan delay) =>
        InjectAsync(processId, $"delay_enter={(long)delay.TotalMicroseconds}");

    private static async Task<BackgroundProcess> InjectAsync(int processId, string fault)
    {
        var strace = new BackgroundProcess(
            Testbed.Program("strace"),
            [
                "-f", "-qq", "-e", "trace=fsync,fdatasync", "-e", "signal=none", "-e", "inject=fsync,fdatasync:" + fault,
                "-p", $"{processId}",
            ]);
        try
        {
            // A server exits when a flush of its log fails, which can happen before the first poll.
            await Eventually.TrueAsync(
                "strace follows all threads",
                () => Task.FromResult(strace.Log.Contains(FailureMark, StringComparison.Ordinal) || IsTraced(processId, strace.Id)),
                () => strace.Log);
            return strace;
        }
        catch
        {
            await strace.DisposeAsync();
            throw;
        }
    }

    private static bool IsTraced(int processId, int tracerId) => Directory.EnumerateDirectories($"/proc/{processId}/task")
        .All(thread => File.ReadAllText(Path.Combine(thread, "status")).Contains($"TracerPid:\t{tracerId}\n", StringComparison.Ordinal));
}
