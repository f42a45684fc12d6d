using System.Runtime.InteropServices;
using K8sConsul.Posix;

namespace K8sConsul.Cli;

/// <summary>Signals that whoever started us had ignored.</summary>
/// <remarks>
/// A shell starts a program in the background with SIGINT ignored, and nohup does so with SIGHUP; .NET then leaves them ignored.
/// Consul takes those that a command waits for even so, and scripts count on <c>kill -INT</c>.
/// </remarks>
internal static partial class InheritedSignals
{
    /// <summary>A child has ended. Where it is ignored, the system throws the exit codes of script checks and commands away.</summary>
    public const PosixSignal ChildEnded = (PosixSignal)17;

    private const int LinuxHangup = 1;
    private const int LinuxInterrupt = 2;
    private const int LinuxQuit = 3;
    private const int LinuxTerminate = 15;
    private const nint DefaultHandler = 0;
    private const nint Ignored = 1;

    /// <summary>More than any Linux libc needs for a struct sigaction, which begins with the handler.</summary>
    private const int ActionSize = 512;

    /// <summary>Before the first registration, at which .NET looks which signals are ignored.</summary>
    public static void StopIgnoring(params ReadOnlySpan<PosixSignal> signals)
    {
        if (!HostSystem.UsesLinuxCalls)
        {
            return;
        }

        foreach (PosixSignal signal in signals)
        {
            // One that .NET handles already must stay as it is.
            if (IsIgnored(NumberOf(signal)))
            {
                _ = SetHandler(NumberOf(signal), DefaultHandler);
            }
        }
    }

    private static unsafe bool IsIgnored(int signal)
    {
        byte* action = stackalloc byte[ActionSize];
        return GetAction(signal, null, action) == 0 && *(nint*)action == Ignored;
    }

    private static int NumberOf(PosixSignal signal) => signal switch
    {
        PosixSignal.SIGHUP => LinuxHangup,
        PosixSignal.SIGINT => LinuxInterrupt,
        PosixSignal.SIGQUIT => LinuxQuit,
        PosixSignal.SIGTERM => LinuxTerminate,

        // .NET has negative names for a few; other numbers are the system's own.
        _ when (int)signal > 0 => (int)signal,
        _ => throw new ArgumentOutOfRangeException(nameof(signal), signal, "no command waits for this one"),
    };

    [LibraryImport("libc", EntryPoint = "sigaction")]
    private static unsafe partial int GetAction(int signal, byte* next, byte* current);

    [LibraryImport("libc", EntryPoint = "signal")]
    private static partial nint SetHandler(int signal, nint handler);
}
