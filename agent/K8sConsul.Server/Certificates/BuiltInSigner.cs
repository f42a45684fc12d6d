using System.Security.Cryptography.X509Certificates;

namespace K8sConsul.Server.Certificates;

/// <summary>Signs with a key from the state.</summary>
internal sealed class BuiltInSigner(CaSigner signer, CaSettings settings, TimeProvider time) : ICaSigner
{
    public ValueTask<string> SignLeafAsync(LeafProfile leaf, CancellationToken cancellationToken) =>
        new(signer.SignLeaf(leaf, time.GetUtcNow()));

    public ValueTask<string> SignIntermediateAsync(PublicKey key, byte[] signingRequest, CancellationToken cancellationToken) =>
        new(signer.SignIntermediate(key, settings.IntermediateTtl, time.GetUtcNow()));

    public ValueTask<string> CrossSignAsync(X509Certificate2 next, CancellationToken cancellationToken) =>
        new(signer.CrossSign(next, time.GetUtcNow()));
}
