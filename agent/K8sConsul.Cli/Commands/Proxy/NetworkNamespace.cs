using System.Net;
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
    private const int ConnectionRefused = 111;

    /// <summary>SOCK_STREAM, SOCK_NONBLOCK and SOCK_CLOEXEC.</summary>
    private const int NonBlockingStream = 0x8_0801;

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

    /// <summary>Connects to an abstract Unix address of the namespace, without waiting.</summary>
    /// <returns>Null if nothing listens there.</returns>
    /// <exception cref="IOException">The namespace cannot be entered, or the listener's queue is full.</exception>
    public Socket? TryConnect(UnixDomainSocketEndPoint endPoint)
    {
        // The first use of Socket starts the runtime's socket threads, so the namespace's thread makes only system calls.
        SocketAddress address = endPoint.Serialize();
        int descriptor = Run(() => ConnectTo(address));
        return descriptor < 0 ? null : new Socket(new SafeSocketHandle(descriptor, ownsHandle: true)) { Blocking = true };
    }

    public void Dispose() => _file.Dispose();

    private static string NameOfCurrent() =>
        new FileInfo("/proc/thread-self/ns/net").LinkTarget ?? throw new IOException("/proc does not show the network namespace");

    /// <returns>Negative if the connection is refused. That is the usual case, and too frequent for an exception.</returns>
    private static int ConnectTo(SocketAddress address)
    {
        int descriptor = OpenSocket(UnixDomain, NonBlockingStream, protocol: 0);
        if (descriptor < 0)
        {
            throw new IOException($"socket: {Marshal.GetLastPInvokeErrorMessage()}");
        }

        if (Connect(descriptor, address.Buffer.Span, address.Size) == 0)
        {
            return descriptor;
        }

        int error = Marshal.GetLastPInvokeError();
        _ = Close(descriptor);
        return error == ConnectionRefused ? -1 : throw new IOException($"connect: {Marshal.GetPInvokeErrorMessage(error)}");
    }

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

    [LibraryImport("libc", EntryPoint = "connect", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Connect(int descriptor, ReadOnlySpan<byte> address, int length);

    [LibraryImport("libc", EntryPoint = "close")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Close(int descriptor);
}
