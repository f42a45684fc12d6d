using System.Net.Sockets;
using System.Runtime.ExceptionServices;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace K8sConsul.Cli.Commands.Proxy;

/// <summary>A network namespace of Linux, held open. Entering it needs the capability SYS_ADMIN.</summary>
internal sealed partial class NetworkNamespace : IDisposable
{
    private const int CloneNewNet = 0x4000_0000;
    private const int UnixDomain = 1;
    private const int StreamClosedOnExec = 0x8_0001;

    private readonly string _path;
    private readonly SafeFileHandle _file;

    /// <exception cref="IOException">The file cannot be opened.</exception>
    public NetworkNamespace(string path)
    {
        _path = path;
        try
        {
            _file = File.OpenHandle(path);
        }
        catch (UnauthorizedAccessException denied)
        {
            throw new IOException(denied.Message, denied);
        }
    }

    /// <summary>Whether this process runs in it.</summary>
    public bool IsOwn() => Run(NameOfCurrent) == NameOfCurrent();

    /// <summary>Runs a function on a new thread in the namespace. A program that it starts is in the namespace too.</summary>
    /// <param name="function">It must start no thread that lasts, because that would keep the namespace alive.</param>
    /// <exception cref="IOException">The namespace cannot be entered.</exception>
    public T Run<T>(Func<T> function)
    {
        T result = default!;
        ExceptionDispatchInfo? thrown = null;
        var thread = new Thread(() =>
        {
            try
            {
                Enter();
                result = function();
            }
            catch (Exception failure)
            {
                thrown = ExceptionDispatchInfo.Capture(failure);
            }
        });
        thread.Start();
        thread.Join();
        thrown?.Throw();
        return result;
    }

    /// <summary>A socket that reaches the abstract Unix addresses of the namespace.</summary>
    public Socket CreateUnixSocket()
    {
        // The first use of Socket starts the runtime's socket threads, so the namespace's thread only makes the system call.
        int descriptor = Run(static () => OpenSocket(UnixDomain, StreamClosedOnExec, protocol: 0) is >= 0 and int opened
            ? opened
            : throw new IOException($"socket: {Marshal.GetLastPInvokeErrorMessage()}"));
        return new Socket(new SafeSocketHandle(descriptor, ownsHandle: true));
    }

    public void Dispose() => _file.Dispose();

    private static string NameOfCurrent() =>
        new FileInfo("/proc/thread-self/ns/net").LinkTarget ?? throw new IOException("/proc does not show the network namespace");

    private void Enter()
    {
        if (SetNamespace(_file, CloneNewNet) != 0)
        {
            throw new IOException($"cannot enter the network namespace {_path}: {Marshal.GetLastPInvokeErrorMessage()}");
        }
    }

    [LibraryImport("libc", EntryPoint = "setns", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int SetNamespace(SafeFileHandle file, int kind);

    [LibraryImport("libc", EntryPoint = "socket", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int OpenSocket(int domain, int type, int protocol);
}
