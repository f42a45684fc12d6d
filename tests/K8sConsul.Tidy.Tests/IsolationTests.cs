using System.Diagnostics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;

namespace K8sConsul.Tidy.Tests;

/// <summary>Tests do not see the settings of their user, and leave no files.</summary>
public sealed partial class IsolationTests
{
    private const string DeadProxy = "http://127.0.0.1:1";

    private static readonly string[] _hidden =
    [
        "http_proxy", "HTTPS_PROXY", "CONSUL_HTTP_ADDR", "Consul__Address", "OTEL_EXPORTER_OTLP_ENDPOINT", "KUBECONFIG", "VAULT_ADDR",
        "K8SCONSUL_SHUTDOWN_DELAY", "SSL_CERT_FILE",
    ];

    /// <summary>The next test runs this one again, with other settings.</summary>
    [Fact]
    public async Task A_test_and_its_child_processes_have_the_default_settings()
    {
        using var shell = new Shell(TestedProgram.Built);
        await using var child = new BackgroundProcess("/bin/sh", ["-c", "touch \"$HOME/a\" \"$TMPDIR/a\" && date +%z && env"]);

        Assert.Equal(0, await child.WaitForExitAsync());
        foreach (string output in new[] { child.Log, (await shell.RunAsync("date +%z && env")).Output })
        {
            Assert.StartsWith("+0000\n", output, StringComparison.Ordinal);
            Assert.Contains("\nLANG=C.UTF-8\n", output, StringComparison.Ordinal);
            Assert.All(_hidden, name => Assert.DoesNotContain($"\n{name}=", output, StringComparison.Ordinal));
        }

        Assert.All(_hidden, name => Assert.Null(Environment.GetEnvironmentVariable(name)));
        Assert.Equal(TimeSpan.Zero, TimeZoneInfo.Local.BaseUtcOffset);
        Assert.True(IsFreshCertificateValid(), "the C library has another time zone than .NET");
        Assert.True(HttpClient.DefaultProxy.IsBypassed(new Uri("http://consul.test/")));
    }

    [Fact]
    public async Task A_test_process_ignores_the_settings_of_its_user_and_leaves_no_files()
    {
        DirectoryInfo folder = Directory.CreateTempSubdirectory();
        string method = $"{typeof(IsolationTests).FullName}.{nameof(A_test_and_its_child_processes_have_the_default_settings)}";
        var start = new ProcessStartInfo(Path.ChangeExtension(typeof(IsolationTests).Assembly.Location, null), ["-method", method])
        {
            Environment = { ["TZ"] = "Asia/Kolkata", ["LANG"] = "de_DE.UTF-8", ["HOME"] = folder.FullName, ["TMPDIR"] = folder.FullName },
        };
        foreach (string name in _hidden)
        {
            start.Environment[name] = DeadProxy;
        }

        await using var tests = new BackgroundProcess(start);

        Assert.True(await tests.WaitForExitAsync() == 0, tests.Log);
        Assert.Contains("Total: 1,", tests.Log, StringComparison.Ordinal);
        Assert.Empty(folder.GetFileSystemInfos());
    }

    [Fact]
    public void The_variables_that_the_product_reads_are_hidden()
    {
        string[] names =
        [
            .. Repository.Files("*.cs", "agent", "operator", "registrator")
                .SelectMany(file => Variable().Matches(File.ReadAllText(file)))
                .Select(match => match.Groups["name"].Value)
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];

        // Tests are given these on purpose.
        Assert.Equal(["DOCKER_HOST", "K8SCONSUL_PORTABLE", "PATH"], names.Where(name => !Isolation.Hides(name)));
    }

    private static bool IsFreshCertificateValid()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        DateTimeOffset now = DateTimeOffset.UtcNow;
        using X509Certificate2 certificate =
            new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256).CreateSelfSigned(now.AddMinutes(-10), now.AddMinutes(10));
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.CustomTrustStore.Add(certificate);
        return chain.Build(certificate);
    }

    [GeneratedRegex("""GetEnvironmentVariable\("(?<name>\w+)"|"(?<name>K8SCONSUL_\w+)["=]""", RegexOptions.CultureInvariant)]
    private static partial Regex Variable();
}
