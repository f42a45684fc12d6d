using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using K8sConsul.Posix;
using Microsoft.Win32.SafeHandles;

namespace K8sConsul.Windows;

/// <summary>A program that <see cref="Programs"/> has started. Its job has all its descendants, and stands for a process group.</summary>
/// <remarks>The open handle keeps the ID from being reused. The owner must not signal the program while reaping it.</remarks>
[SupportedOSPlatform("windows")]
internal sealed class WindowsProgram(nint process, nint job)
{
    private const int KilledCode = 1;

    private static readonly ConcurrentDictionary<int, WindowsProgram> _unreaped = new();

    /// <summary>The signal for which it was terminated; 0 if it was not.</summary>
    private int _signal;

    private bool HasEnded => Kernel32.WaitForSingleObject(process, 0) == 0;

    /// <returns>Null unless it was started here and has not been reaped.</returns>
    public static WindowsProgram? Find(int pid) => _unreaped.GetValueOrDefault(pid);

    /// <summary>Call for one program at a time, because each inherits all handles that are inheritable at that moment.</summary>
    /// <returns>Its ID.</returns>
    /// <exception cref="SpawnException">There is no such program, or it may not be run.</exception>
    public static int Start(string path, SpawnRequest request)
    {
        Kernel32.ProcessInformation started = CreateSuspended(path, request);

        // It runs only once it is in the job, so that nothing that it starts escapes.
        nint job = Kernel32.CreateJobObject(0, 0);
        bool isRunning = job != 0
            && SetKillOnClose(job, request.EndsWithThisProcess)
            && Kernel32.AssignProcessToJobObject(job, started.Process)
            && Kernel32.ResumeThread(started.Thread) >= 0;
        SpawnException? failure = isRunning ? null : LastFailure(path);
        Kernel32.CloseHandle(started.Thread);
        if (failure is not null)
        {
            _ = Kernel32.TerminateProcess(started.Process, KilledCode);
            Kernel32.CloseHandle(started.Process);
            Kernel32.CloseHandle(job);
            throw failure;
        }

        _unreaped[started.ProcessId] = new WindowsProgram(started.Process, job);
        return started.ProcessId;
    }

    /// <summary>Windows cannot ask another program to stop, so each signal that would do that terminates it at once.</summary>
    /// <remarks>Its descendants end too, because it gets no chance to pass the signal on. It is often only <c>cmd.exe</c>.</remarks>
    public bool Terminate(int signal)
    {
        if (!HasEnded)
        {
            _signal = signal;
        }

        return Kernel32.TerminateJobObject(job, KilledCode);
    }

    public void AwaitEnd() => _ = Kernel32.WaitForSingleObject(process, Kernel32.Forever);

    /// <summary>What the program has left in the background keeps running.</summary>
    /// <param name="status">Null if it cannot be read.</param>
    /// <returns>False while it runs.</returns>
    public bool TryReap(int pid, out ExitStatus? status)
    {
        status = null;
        if (!HasEnded)
        {
            return false;
        }

        if (Kernel32.GetExitCodeProcess(process, out int code))
        {
            status = new ExitStatus(_signal == 0 ? code : 0, _signal);
        }

        _unreaped.TryRemove(pid, out _);
        _ = SetKillOnClose(job, isKilled: false);
        Kernel32.CloseHandle(job);
        Kernel32.CloseHandle(process);
        return true;
    }

    private static unsafe Kernel32.ProcessInformation CreateSuspended(string path, SpawnRequest request)
    {
        (string application, string command) = WindowsCommand.Compose(path, [.. request.Arguments.Skip(1)]);

        // Windows may write to the line.
        char[] line = [.. command, '\0'];
        string environment = WindowsCommand.Block(request.Environment, Environment.GetEnvironmentVariable);
        using SafeFileHandle input = Inheritable(request.EmptyInput ? 0 : request.Input ?? Kernel32.GetStdHandle(Kernel32.StandardInput));
        using SafeFileHandle output = Inheritable(request.Output ?? Kernel32.GetStdHandle(Kernel32.StandardOutput));
        using SafeFileHandle errors = Inheritable(request.Errors ?? request.Output ?? Kernel32.GetStdHandle(Kernel32.StandardError));
        var startup = new Kernel32.StartupInfo
        {
            Size = sizeof(Kernel32.StartupInfo),
            Flags = Kernel32.UseStandardHandles,
            Input = input.DangerousGetHandle(),
            Output = output.DangerousGetHandle(),
            Errors = errors.DangerousGetHandle(),
        };

        // As on Unix, the terminal's Ctrl-C does not reach another group.
        uint flags = Kernel32.CreateSuspended | Kernel32.CreateUnicodeEnvironment | (request.OwnGroup ? Kernel32.CreateNewProcessGroup : 0);
        Kernel32.ProcessInformation started = default;
        fixed (char* text = line)
        {
            bool isCreated = Kernel32.CreateProcess(
                application, text, 0, 0, inheritHandles: 1, flags, environment, folder: null, &startup, &started);
            return isCreated ? started : throw LastFailure(path);
        }
    }

    /// <param name="handle">0 gives the null device. A service has no standard handles, and gets it too.</param>
    private static SafeFileHandle Inheritable(nint handle)
    {
        const nint Self = Kernel32.CurrentProcess;
        if (handle > 0 && Kernel32.DuplicateHandle(Self, handle, Self, out SafeFileHandle copy, 0, 1, Kernel32.DuplicateSameAccess))
        {
            return copy;
        }

        return handle > 0
            ? throw LastFailure("a standard stream")
            : File.OpenHandle(@"\\.\NUL", FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Inheritable);
    }

    private static unsafe bool SetKillOnClose(nint job, bool isKilled)
    {
        var limits = new Kernel32.JobLimits { Flags = isKilled ? Kernel32.JobKillOnClose : 0 };
        return Kernel32.SetInformationJobObject(job, Kernel32.JobExtendedLimits, &limits, sizeof(Kernel32.JobLimits));
    }

    private static SpawnException LastFailure(string path) => new($"fork/exec {path}: {Marshal.GetLastPInvokeErrorMessage()}");
}
