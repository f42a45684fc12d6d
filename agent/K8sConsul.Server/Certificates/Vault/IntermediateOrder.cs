namespace K8sConsul.Server.Certificates.Vault;

/// <summary>What is needed to create an intermediate in Vault.</summary>
/// <param name="Root">The root that the intermediate must chain to, as PEM.</param>
/// <param name="SignAsync">Has that root sign a PKCS #10 request, and returns PEM.</param>
internal sealed record IntermediateOrder(
    CaSettings Settings, string ClusterId, string Root, Func<byte[], CancellationToken, Task<string>> SignAsync);
