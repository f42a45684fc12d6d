using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using K8sConsul.TemplateRunner.Data;
using K8sConsul.Vault;

namespace K8sConsul.TemplateRunner.Secrets;

/// <summary>What <c>pkiCert</c> returns, and for how long it is valid.</summary>
internal sealed record PkiCertificate(VaultCertificateData Data, DateTimeOffset NotBefore, DateTimeOffset NotAfter)
{
    public static PkiCertificate Of(X509Certificate2 leaf, string key, IEnumerable<X509Certificate2> chain) =>
        new(
            new VaultCertificateData(PemBlock.Encode(leaf), key, [.. chain.Select(PemBlock.Encode)]),
            new DateTimeOffset(leaf.NotBefore),
            new DateTimeOffset(leaf.NotAfter));

    /// <param name="data">The member <c>data</c> of the response to an issue or a signature.</param>
    /// <returns>Null if it has no certificate in PEM.</returns>
    public static PkiCertificate? FromResponse(JsonElement data)
    {
        string text =
            string.Join('\n', [data.Text("certificate"), data.Text("private_key"), data.Text("issuing_ca"), .. data.Texts("ca_chain")]);
        List<X509Certificate2> certificates = PemBlock.CertificatesIn(text);
        try
        {
            return certificates is [var leaf, .. var chain] ? Of(leaf, PemBlock.KeysIn(text).FirstOrDefault(string.Empty), chain) : null;
        }
        finally
        {
            certificates.ForEach(static certificate => certificate.Dispose());
        }
    }
}
