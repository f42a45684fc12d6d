using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace K8sConsul.Contracts.Client;

/// <summary>Windows signs handshakes in another process, which cannot use a key that is only in our memory.</summary>
/// <remarks>
/// An import stores the key in the user's profile until the copy is disposed or finalized. No finalizer runs when a process exits, so
/// the copies that are left then are disposed here.
/// </remarks>
internal static class StoredKeys
{
    private static readonly ConditionalWeakTable<X509Certificate2, object?> _copies = DisposedAtExit();

    public static X509Certificate2 CopyOf(X509Certificate2 own)
    {
        byte[] archive = own.Export(X509ContentType.Pkcs12);
        try
        {
            X509Certificate2 copy = X509CertificateLoader.LoadPkcs12(archive, password: null, X509KeyStorageFlags.UserKeySet);
            _copies.Add(copy, value: null);
            return copy;
        }
        finally
        {
            CryptographicOperations.ZeroMemory(archive);
        }
    }

    private static ConditionalWeakTable<X509Certificate2, object?> DisposedAtExit()
    {
        ConditionalWeakTable<X509Certificate2, object?> copies = [];
        AppDomain.CurrentDomain.ProcessExit += (_, _) =>
        {
            foreach ((X509Certificate2 copy, _) in copies)
            {
                copy.Dispose();
            }
        };
        return copies;
    }
}
