using System.Security.Cryptography.X509Certificates;

namespace K8sConsul.Server.Certificates;

/// <summary>The period in which a certificate is valid.</summary>
internal sealed record Lifetime(DateTimeOffset NotBefore, DateTimeOffset NotAfter)
{
    public DateTimeOffset Middle => NotBefore + ((NotAfter - NotBefore) / 2);

    public static Lifetime Of(X509Certificate2 certificate) =>
        new(new DateTimeOffset(certificate.NotBefore.ToUniversalTime()), new DateTimeOffset(certificate.NotAfter.ToUniversalTime()));
}
