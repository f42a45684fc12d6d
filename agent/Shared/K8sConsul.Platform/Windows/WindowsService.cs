using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace K8sConsul.Windows;

/// <summary>Runs this process as a service if the service manager has started it, and turns the manager's controls into signals.</summary>
/// <remarks>Microsoft's package for this needs the generic host, which the commands do not use.</remarks>
[SupportedOSPlatform("windows")]
internal static unsafe partial class WindowsService
{
    private const string Library = "advapi32.dll";

    private const int OwnProcess = 0x10;
    private const int Stopped = 1;
    private const int StopPending = 3;
    private const int Running = 4;

    private const int ControlStop = 1;
    private const int ControlInterrogate = 4;
    private const int ControlShutdown = 5;
    private const int ControlParameterChange = 6;

    /// <summary>Stop, shutdown and paramchange.</summary>
    private const int AcceptedControls = 0x1 | 0x4 | 0x8;

    private const int ErrorNotImplemented = 120;
    private const int ErrorNotAService = 1063;
    private const int ErrorOfService = 1066;

    /// <summary>More than an agent takes to leave, and a proxy to drain by default.</summary>
    private const int StopMillisecondsMax = 60_000;

    private static readonly Lock _gate = new();
    private static readonly List<(PosixSignal Signal, Action Handler)> _handlers = [];

    private static Func<int>? _main;
    private static nint _service;
    private static int _exitCode;
    private static bool _isStopping;
    private static bool _hasStopped;

    /// <summary>Null unless this process runs as a service.</summary>
    public static ServiceErrors? Errors { get; private set; }

    /// <returns>The exit code of <paramref name="main"/>.</returns>
    public static int Run(Func<int> main)
    {
        if (!IsChildOfServiceManager())
        {
            return main();
        }

        _main = main;
        fixed (char* unnamed = " ")
        {
            // One entry of a name and a function, and an empty one. A process with one service may state any name.
            nint* table = stackalloc nint[] { (nint)unnamed, (nint)(delegate* unmanaged<int, char**, void>)&Serve, 0, 0 };
            if (StartDispatcher(table))
            {
                return _exitCode;
            }
        }

        // Any program may have the manager's name.
        return Marshal.GetLastPInvokeError() == ErrorNotAService ? main() : throw new Win32Exception();
    }

    /// <summary>A stop that came before its handler is not lost.</summary>
    public static void Subscribe(PosixSignal signal, Action handler)
    {
        lock (_gate)
        {
            _handlers.Add((signal, handler));
            if (!_isStopping || signal != PosixSignal.SIGTERM)
            {
                return;
            }
        }

        handler();
    }

    public static void Unsubscribe(PosixSignal signal, Action handler)
    {
        lock (_gate)
        {
            _handlers.Remove((signal, handler));
        }
    }

    [UnmanagedCallersOnly]
    private static void Serve(int count, char** arguments)
    {
        _service = RegisterHandler(arguments[0], &Control, 0);
        if (_service == 0)
        {
            Environment.FailFast($"cannot register with the service manager: {Marshal.GetLastPInvokeErrorMessage()}");
        }

        Report(Running, exitCode: 0);
        Errors = new ServiceErrors();
        _exitCode = _main!();

        // A server exits with 1 when it stops without leaving. After a stop that was asked for, that is no failure to recover from.
        int failure = Volatile.Read(ref _isStopping) ? 0 : _exitCode;
        if (failure != 0)
        {
            Errors.ReportFailure(failure);
        }

        Report(Stopped, failure);
    }

    [UnmanagedCallersOnly]
    private static int Control(int control, int kind, nint data, nint context)
    {
        switch (control)
        {
            case ControlStop or ControlShutdown:
                Report(StopPending, exitCode: 0);
                Raise(PosixSignal.SIGTERM);
                return 0;
            case ControlParameterChange:
                Raise(PosixSignal.SIGHUP);
                return 0;
            default:
                return control == ControlInterrogate ? 0 : ErrorNotImplemented;
        }
    }

    private static void Raise(PosixSignal signal)
    {
        Action[] handlers;
        lock (_gate)
        {
            _isStopping |= signal == PosixSignal.SIGTERM;
            handlers = [.. _handlers.Where(entry => entry.Signal == signal).Select(static entry => entry.Handler)];
        }

        // A handler may run the whole shutdown, and the manager waits for this thread.
        Array.ForEach(handlers, static handler => ThreadPool.QueueUserWorkItem(static run => run(), handler, preferLocal: false));
    }

    private static void Report(int state, int exitCode)
    {
        // SERVICE_STATUS: type, state, accepted controls, the system's exit code, our own, check point, time to wait.
        int accepted = state == Running ? AcceptedControls : 0;
        int wait = state == StopPending ? StopMillisecondsMax : 0;
        int* status = stackalloc int[] { OwnProcess, state, accepted, exitCode == 0 ? 0 : ErrorOfService, exitCode, 0, wait };
        lock (_gate)
        {
            // The manager closes the handle at the report of the end, and a stop can arrive just then.
            if (!_hasStopped && !SetServiceStatus(_service, status))
            {
                Environment.FailFast($"cannot report to the service manager: {Marshal.GetLastPInvokeErrorMessage()}");
            }

            _hasStopped |= state == Stopped;
        }
    }

    /// <summary>Go's test. Asking the dispatcher instead can block a program that a service has started.</summary>
    private static bool IsChildOfServiceManager()
    {
        // PROCESS_BASIC_INFORMATION has six words, and the last is the parent's ID.
        const int Words = 6;
        nint* information = stackalloc nint[Words];
        if (QueryProcess(Kernel32.CurrentProcess, 0, information, Words * sizeof(nint), out _) != 0)
        {
            return false;
        }

        try
        {
            using var parent = Process.GetProcessById((int)information[Words - 1]);
            return string.Equals(parent.ProcessName, "services", StringComparison.OrdinalIgnoreCase);
        }
        catch (Exception failure) when (failure is ArgumentException or InvalidOperationException)
        {
            // The parent has exited, which the manager never does.
            return false;
        }
    }

    [LibraryImport(Library, EntryPoint = "StartServiceCtrlDispatcherW", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool StartDispatcher(nint* table);

    [LibraryImport(Library, EntryPoint = "RegisterServiceCtrlHandlerExW", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial nint RegisterHandler(char* name, delegate* unmanaged<int, int, nint, nint, int> handler, nint context);

    [LibraryImport(Library, SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool SetServiceStatus(nint service, int* status);

    [LibraryImport("ntdll.dll", EntryPoint = "NtQueryInformationProcess")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial int QueryProcess(nint process, int kind, nint* information, int size, out int written);
}
