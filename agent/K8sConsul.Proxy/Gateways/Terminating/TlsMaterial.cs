using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace K8sConsul.Proxy.Gateways.Terminating;

/// <summary>The content of <see cref="TlsFiles"/>. Not disposed, because handshakes may still use a replaced one.</summary>
/// <param name="Certificate">Null unless TLS is mutual.</param>
/// <param name="Digest">Of the files, to notice a change.</param>
internal sealed record TlsMaterial(X509Certificate2Collection Roots, SslStreamCertificateContext? Certificate, string Digest);
