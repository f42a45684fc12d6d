using System.Net.Security;
using System.Runtime.CompilerServices;

namespace K8sConsul.Proxy.Transport;

/// <summary>Sends TLS's <c>close_notify</c> while another thread may be reading from the connection.</summary>
/// <remarks>
/// OpenSSL lets one thread at a time use a connection. <see cref="SslStream"/> holds a private lock while it encrypts or decrypts, but not
/// in <see cref="SslStream.ShutdownAsync"/>, which can therefore take a record away from a reader and break the connection. Our programs
/// carry their runtime with them, and a test fails if a later one has no such lock.
/// </remarks>
internal static class TlsShutdown
{
    public static Task SendAsync(SslStream tls)
    {
        // The alert is made before the call returns. Only its write may continue afterwards.
        lock (LockOf(tls))
        {
            return tls.ShutdownAsync();
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get__handshakeLock")]
    private static extern object LockOf(SslStream tls);
}
