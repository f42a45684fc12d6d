using System.Runtime.InteropServices;

namespace K8sConsul.Logging;

/// <summary>Writes the last lines of a process that ends without disposing of its log.</summary>
public static partial class FatalExit
{
    /// <summary>The longest flush, and one second for the message on standard error.</summary>
    private const uint DeadlineSeconds = 3;

    private static LogHub? _log;

    /// <summary>Names the log of the process. From now on an unhandled exception flushes it.</summary>
    public static void Register(LogHub log)
    {
        if (Interlocked.Exchange(ref _log, log) is null)
        {
            AppDomain.CurrentDomain.UnhandledException += static (_, _) => Prepare();
        }
    }

    /// <summary>Flushes the log. The caller must end the process next; if its last message blocks, SIGALRM does so.</summary>
    public static void Prepare()
    {
        if (!OperatingSystem.IsWindows())
        {
            // It returns the time left of an earlier alarm, and cannot fail.
            _ = Alarm(DeadlineSeconds);
        }

        try
        {
            Volatile.Read(ref _log)?.Flush();
        }
        catch (OutOfMemoryException)
        {
            // The caller's message needs no memory, and must still come out.
        }
    }

    [LibraryImport("libc", EntryPoint = "alarm")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial uint Alarm(uint seconds);
}
