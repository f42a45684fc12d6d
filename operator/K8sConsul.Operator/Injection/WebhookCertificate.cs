using System.Security.Cryptography;
using k8s.Models;
using K8sConsul.Contracts.Certificates;
using K8sConsul.Operator.Credentials;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Injection;

/// <summary>The webhook's serving certificate. Each one has a CA of its own, whose key is discarded.</summary>
/// <param name="PreviousCa">Stays trusted, because replicas load a new certificate at different times.</param>
internal sealed record WebhookCertificate(IssuedCertificate Pair, string Ca, string PreviousCa)
{
    public const string SecretName = "consul-operator-webhook";

    private const string PreviousCaEntry = "previous-ca.crt";
    private const int Days = 365;

    public string Bundle => CertificateCheck.Bundle(Ca, PreviousCa);

    public static WebhookCertificate Of(V1Secret? secret) => new(
        new IssuedCertificate(secret.Entry(ClusterCertificates.CertificateEntry) ?? "", secret.Entry(ClusterCertificates.KeyEntry) ?? ""),
        secret.Entry(ClusterCertificates.CaBundleEntry) ?? "",
        secret.Entry(PreviousCaEntry) ?? "");

    /// <returns>This one if it is valid for another third of its lifetime, otherwise its successor.</returns>
    public WebhookCertificate Renewed(WebhookEndpoint endpoint, string operatorNamespace, DateTime now)
    {
        string host = endpoint.Address?.Address.ToString() ?? $"{endpoint.Service}.{operatorNamespace}.svc";
        if (CertificateCheck.ErrorOf(Pair, Ca, now.AddDays(Days / 3.0)) is null && CertificateCheck.HasName(Pair, host))
        {
            return this;
        }

        var from = new DateTimeOffset(now - CertificateDelivery.ClockSkew);
        IssuedCertificate root = CertificateAuthority.Create(Days, [], from);
        CertificateWish wish = endpoint.Address is { } direct
            ? new(OperatorIdentity.Name, [], [direct.Address], [], Days)
            : new(OperatorIdentity.Name, [host], [], [], Days);
        using CertificateAuthority? ca = CertificateAuthority.TryOpen(root.Certificate, root.Key, out string error);
        return new WebhookCertificate(ca?.TryIssue(wish, from, out error) ?? throw new CryptographicException(error), root.Certificate, Ca);
    }

    public V1Secret ToSecret(string operatorNamespace) => new()
    {
        Metadata = new V1ObjectMeta { Name = SecretName, NamespaceProperty = operatorNamespace },
        Data = Secrets.Data(
            (ClusterCertificates.CertificateEntry, Pair.Certificate),
            (ClusterCertificates.KeyEntry, Pair.Key),
            (ClusterCertificates.CaBundleEntry, Ca),
            (PreviousCaEntry, PreviousCa)),
    };
}
