using System.Net.Security;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace K8sConsul.Posix;

/// <summary>Sets the options of an OpenSSL connection that .NET does not offer.</summary>
/// <remarks>
/// If there is a validation callback, .NET notices a missing client certificate only after the handshake, and then sends no alert.
/// It has no option for this, so the flag is set on its private handle. Where that is not possible, only the alert is missing: the
/// validation callback still refuses the client.
/// </remarks>
public static partial class OpenSslHandshake
{
    private const string Library = "libssl.so.3";

    /// <summary>SSL_VERIFY_FAIL_IF_NO_PEER_CERT.</summary>
    private const int FailWithoutCertificate = 0x02;

    /// <summary>SSL_CTRL_MODE and SSL_MODE_RELEASE_BUFFERS.</summary>
    private const int AddMode = 33;
    private const int ReleaseBuffers = 0x10;

    /// <summary>ERR_LIB_SSL with SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE.</summary>
    private const int NoCertificateError = 0x0A0000C7;

    /// <summary>The runtime whose private handle is known to be OpenSSL's <c>SSL*</c>. Check that again before you raise this.</summary>
    private const int KnownRuntime = 11;

    private static readonly FieldInfo? _context = IsKnownPlatform()
        ? typeof(SslStream).GetField("_securityContext", BindingFlags.Instance | BindingFlags.NonPublic)
        : null;

    /// <summary>Call during a server's handshake, after the ClientHello was read and before the client's next message is.</summary>
    public static void RequireClientCertificate(SslStream server)
    {
        if (HandleOf(server) is { } ssl)
        {
            // Without a new callback, OpenSSL keeps that of the runtime.
            SetVerify(ssl, GetVerifyMode(ssl) | FailWithoutCertificate, callback: 0);
        }
    }

    /// <summary>Frees the two record buffers of 16 KiB whenever they are empty. Call it right after the handshake.</summary>
    /// <remarks>
    /// An idle connection of a gateway holds 27 KB of private memory instead of 37 KB. A request pays about 1,000 instructions for it, in
    /// <c>malloc</c> and <c>free</c>.
    /// </remarks>
    public static void ReleaseIdleBuffers(SslStream stream)
    {
        if (HandleOf(stream) is { } ssl)
        {
            _ = Control(ssl, AddMode, ReleaseBuffers, pointer: 0);
        }
    }

    /// <summary>Whether a handshake failed because of <see cref="RequireClientCertificate"/>.</summary>
    public static bool IsMissingCertificate(Exception failure) =>
        failure.GetBaseException() is CryptographicException { HResult: NoCertificateError };

    private static SafeHandle? HandleOf(SslStream stream) =>
        _context?.GetValue(stream) is SafeHandle { IsInvalid: false, IsClosed: false } ssl && ssl.GetType().Name is "SafeSslHandle"
            ? ssl
            : null;

    /// <summary>The handle must go to the library that created it. A library that is missing would fail every handshake.</summary>
    private static bool IsKnownPlatform() => HostSystem.UsesLinuxCalls
        && Environment.Version.Major == KnownRuntime
        && SafeEvpPKeyHandle.OpenSslVersion >> 28 == 3
        && NativeLibrary.TryLoad(Library, out _);

    // By default, another copy of the library beside the program would be preferred to the one that the runtime uses.
    [LibraryImport(Library, EntryPoint = "SSL_get_verify_mode")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int GetVerifyMode(SafeHandle ssl);

    [LibraryImport(Library, EntryPoint = "SSL_set_verify")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial void SetVerify(SafeHandle ssl, int mode, nint callback);

    [LibraryImport(Library, EntryPoint = "SSL_ctrl")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint Control(SafeHandle ssl, int command, nint number, nint pointer);
}
