using System.Net.Security;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace K8sConsul.Proxy.Transport;

/// <summary>Lets OpenSSL free a connection's two record buffers, of 16 KiB each, whenever they are empty.</summary>
/// <remarks>
/// <see cref="SslStream"/> has no option for <c>SSL_MODE_RELEASE_BUFFERS</c>, so the mode is set on its private handle. With another
/// runtime or TLS library the buffers stay. A test fails if that applies to the runtime that the programs are built with.
/// </remarks>
internal static class TlsBuffers
{
    /// <summary><c>SSL_CTRL_MODE</c> adds to the modes, and returns all of them.</summary>
    private const int AddModes = 33;
    private const int ReleaseBuffersMode = 0x10;

    /// <summary>Null unless the runtime has loaded the library that <see cref="Control"/> calls.</summary>
    private static readonly FieldInfo? _handle = OperatingSystem.IsLinux() && (SafeEvpPKeyHandle.OpenSslVersion >> 28) == 3
        ? typeof(SslStream).GetField("_securityContext", BindingFlags.Instance | BindingFlags.NonPublic)
        : null;

    /// <summary>Call it after the handshake, while nobody reads or writes.</summary>
    /// <returns>Whether the mode is set.</returns>
    public static bool TryReleaseWhenEmpty(SslStream tls)
    {
        // Only this type of handle points to OpenSSL's connection.
        if (_handle?.GetValue(tls) is not SafeHandle connection || connection.GetType().Name != "SafeSslHandle")
        {
            return false;
        }

        return (Control(connection, AddModes, ReleaseBuffersMode, pointer: 0) & ReleaseBuffersMode) != 0;
    }

    [DllImport("libssl.so.3", EntryPoint = "SSL_ctrl")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint Control(SafeHandle connection, int command, nint number, nint pointer);
}
