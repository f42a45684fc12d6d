using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace K8sConsul.Posix;

/// <summary>Passes an open socket to another process over a Unix socket, which .NET cannot do. See SCM_RIGHTS in unix(7).</summary>
/// <remarks>Each message is one byte with one descriptor. No call blocks.</remarks>
public static unsafe partial class DescriptorPassing
{
    private const int SocketLevel = 1;
    private const int Rights = 1;
    private const int DontWait = 0x40;
    private const int NoSignal = 0x4000;
    private const int CloseOnExec = 0x40000000;

    /// <summary>The structures and constants are those of Linux.</summary>
    public static bool IsSupported => HostSystem.UsesLinuxCalls;

    /// <exception cref="IOException">The receiver is gone, or does not read.</exception>
    public static void Send(Socket channel, Socket passed)
    {
        byte content = 0;
        var vector = new Vector { Start = &content, Length = 1 };
        var control = new Control { Length = Control.UsedBytes, Level = SocketLevel, Type = Rights, Descriptor = (int)passed.Handle };
        var message = new Message { Vectors = &vector, VectorCount = 1, Control = &control, ControlBytes = (nuint)sizeof(Control) };
        if (SendMessage((int)channel.Handle, &message, DontWait | NoSignal) < 0)
        {
            throw new IOException($"sendmsg: {Marshal.GetLastPInvokeErrorMessage()}");
        }
    }

    /// <summary>Call it when the channel is readable.</summary>
    /// <returns>Null if the sender has closed the channel without passing a socket.</returns>
    /// <exception cref="IOException">The channel has failed, or this process has no room for the descriptor.</exception>
    public static Socket? Receive(Socket channel)
    {
        byte content = 0;
        var vector = new Vector { Start = &content, Length = 1 };
        Control control = default;

        // Without the padding, the kernel has no room to deliver a second descriptor.
        var message = new Message { Vectors = &vector, VectorCount = 1, Control = &control, ControlBytes = Control.UsedBytes };
        nint received = ReceiveMessage((int)channel.Handle, &message, DontWait | CloseOnExec);
        if (received < 0)
        {
            throw new IOException($"recvmsg: {Marshal.GetLastPInvokeErrorMessage()}");
        }

        if (received == 0)
        {
            return null;
        }

        return control.Length == Control.UsedBytes && control is { Level: SocketLevel, Type: Rights }
            ? new Socket(new SafeSocketHandle(control.Descriptor, ownsHandle: true))
            : throw new IOException("recvmsg: no descriptor has arrived");
    }

    [LibraryImport("libc", EntryPoint = "sendmsg", SetLastError = true)]
    private static partial nint SendMessage(int socket, Message* message, int flags);

    [LibraryImport("libc", EntryPoint = "recvmsg", SetLastError = true)]
    private static partial nint ReceiveMessage(int socket, Message* message, int flags);

    /// <summary><c>struct iovec</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Vector
    {
        public byte* Start;
        public nuint Length;
    }

    /// <summary><c>struct cmsghdr</c> and its data.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Control
    {
        public nuint Length;
        public int Level;
        public int Type;
        public int Descriptor;

        /// <summary><c>CMSG_LEN(sizeof(int))</c>.</summary>
        public static nuint UsedBytes => (nuint)(sizeof(nuint) + (3 * sizeof(int)));
    }

    /// <summary><c>struct msghdr</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Message
    {
        public void* Name;
        public uint NameBytes;
        public Vector* Vectors;
        public nuint VectorCount;
        public Control* Control;
        public nuint ControlBytes;
        public int Flags;
    }
}
