using System.Security.Cryptography.X509Certificates;

namespace K8sConsul.Server.Certificates;

/// <summary>Signs with the CA's key, wherever that key is. Results are PEM, and each failure is a refusal with status 500.</summary>
internal interface ICaSigner
{
    ValueTask<string> SignLeafAsync(LeafProfile leaf, CancellationToken cancellationToken);

    /// <summary>Signs an intermediate for a secondary datacenter, which can then sign leaves but no further CA.</summary>
    /// <param name="signingRequest">A PKCS #10 request for <paramref name="key"/>.</param>
    ValueTask<string> SignIntermediateAsync(PublicKey key, byte[] signingRequest, CancellationToken cancellationToken);

    /// <summary>Signs a copy of the next root, through which the leaves of the next root chain to the active root.</summary>
    ValueTask<string> CrossSignAsync(X509Certificate2 next, CancellationToken cancellationToken);
}
