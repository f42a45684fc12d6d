using System.Runtime.InteropServices;

namespace K8sConsul.Logging;

/// <summary>Writes the last lines of a process that ends without disposing of its log.</summary>
public static partial class FatalExit
{
    /// <summary>The longest flush, and one second for the message on standard error.</summary>
    private const uint DeadlineSeconds = 3;

    private const int AlarmSignal = 14;

    private static LogHub? _log;

    // The address of libc's _exit, or zero. It is looked up early, because there may be no memory left at the exit.
    private static nint _exitFunction;

    /// <summary>Names the log of the process. From now on an unhandled exception flushes it.</summary>
    public static void Register(LogHub log)
    {
        if (Interlocked.Exchange(ref _log, log) is null)
        {
            _exitFunction = NativeLibrary.TryGetExport(NativeLibrary.GetMainProgramHandle(), "_exit", out nint address) ? address : 0;
            AppDomain.CurrentDomain.UnhandledException += static (_, _) => Prepare();
        }
    }

    /// <summary>Flushes the log. The caller must end the process next; if its last message blocks, SIGALRM does so.</summary>
    public static void Prepare()
    {
        if (!OperatingSystem.IsWindows())
        {
            // The signal's default action is not enough: the first process of a container ignores it, and "consul template" takes it.
            // As a handler, _exit gets the signal's number for its status. Both calls return only what was set before.
            _ = Signal(AlarmSignal, _exitFunction);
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

    [LibraryImport("libc", EntryPoint = "signal")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint Signal(int number, nint handler);

    [LibraryImport("libc", EntryPoint = "alarm")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial uint Alarm(uint seconds);
}
