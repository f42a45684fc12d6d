using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Amazon.Runtime;
using Amazon.S3;

namespace K8sConsul.Operator.Tests.Snapshots;

/// <summary>The S3 gateway of SeaweedFS on loopback, with authentication, one bucket and a private CA.</summary>
internal sealed class SeaweedServer : IAsyncDisposable
{
    public const string Bucket = "backups";
    public const string AccessKey = "test-id";
    public const string SecretKey = "test-key";

    private readonly BackgroundProcess _process;
    private readonly Dictionary<string, int> _grpcPorts =
        new() { ["master"] = Ports.Take(), ["volume"] = Ports.Take(), ["filer"] = Ports.Take(), ["s3"] = Ports.Take() };

    public SeaweedServer(string folder)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=s3", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        Ca = certificate.ExportCertificatePem();
        File.WriteAllText(folder + "/tls.crt", Ca);
        File.WriteAllText(folder + "/tls.key", key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(folder + "/s3.json", $$"""
            {"identities": [{
              "name": "test", "actions": ["Admin"], "credentials": [{"accessKey": "{{AccessKey}}", "secretKey": "{{SecretKey}}"}]
            }]}
            """);

        (int http, int https) = (Ports.Take(), Ports.Take());
        Endpoint = $"https://127.0.0.1:{https}";
        string[] arguments =
        [
            "-logtostderr", "server", "-dir=" + folder, "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false",
            "-master.peers=none", "-master.volumeSizeLimitMB=8", "-volume.max=30", "-volume.minFreeSpace=10MiB",
            $"-master.port={Ports.Take()}", $"-volume.port={Ports.Take()}", $"-filer.port={Ports.Take()}",
            .. _grpcPorts.Select(part => $"-{part.Key}.port.grpc={part.Value}"),
            "-s3", $"-s3.port={http}", $"-s3.port.https={https}", "-s3.port.iceberg=0",
            "-s3.config=s3.json", "-s3.cert.file=tls.crt", "-s3.key.file=tls.key",
            "-s3.localSocket=s3.sock", "-filer.localSocket=filer.sock",
        ];
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        _process = new BackgroundProcess(new ProcessStartInfo(Testbed.Program("weed"), arguments) { WorkingDirectory = folder });
        Client = new AmazonS3Client(
            new BasicAWSCredentials(AccessKey, SecretKey),
            new AmazonS3Config { ServiceURL = $"http://127.0.0.1:{http}", AuthenticationRegion = "us-east-1", ForcePathStyle = true });
    }

    public string Endpoint { get; }

    public string Ca { get; }

    public AmazonS3Client Client { get; }

    public async Task CreateBucketAsync()
    {
        using var http = new HttpClient();
        await _process.WaitUntilAsync("S3 listens", async () =>
        {
            using HttpResponseMessage response = await http.GetAsync(new Uri(new Uri(Client.Config.ServiceURL), "status"));
            return response.IsSuccessStatusCode;
        });
        await Client.PutBucketAsync(Bucket);
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await _process.DisposeAsync();
        foreach ((string part, int port) in _grpcPorts)
        {
            File.Delete($"/tmp/seaweedfs-{part}-grpc-{port}.sock");
        }
    }
}
