using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using K8sConsul.Benchmarks.Contestants;

namespace K8sConsul.Benchmarks.Scenarios;

/// <summary>The files and the application that several scenarios need.</summary>
internal static class Fixtures
{
    public const int ResponseBytes = 1024;

    /// <summary>nginx, which answers every request with <see cref="ResponseBytes"/> bytes.</summary>
    public static ChildProcess StartApplication(string directory, int port) => new("nginx", "-c", Write(directory, "nginx.conf", $$"""
        daemon off;
        master_process off;
        pid {{directory}}/nginx.pid;
        events {}
        http {
          access_log off;
          keepalive_requests 100000000;
          server { listen 127.0.0.1:{{port}}; return 200 {{new string('x', ResponseBytes)}}; }
        }
        """));

    public static (string Certificate, string Key) MakeCertificate(string directory)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        DateTimeOffset now = DateTimeOffset.UtcNow;
        using X509Certificate2 certificate = request.CreateSelfSigned(now.AddHours(-1), now.AddHours(12));
        string certificatePath = Path.Combine(directory, "server.pem");
        string keyPath = Path.Combine(directory, "server-key.pem");
        File.WriteAllText(certificatePath, certificate.ExportCertificatePem());
        File.WriteAllText(keyPath, key.ExportECPrivateKeyPem());
        return (certificatePath, keyPath);
    }

    /// <returns>The file's path.</returns>
    public static string Write(string directory, string name, string text)
    {
        string path = Path.Combine(directory, name);
        File.WriteAllText(path, text + "\n");
        return path;
    }
}
