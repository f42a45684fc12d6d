using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace K8sConsul.Testing;

/// <summary>A real etcd and kube-apiserver on loopback, with RBAC and the CRDs of the checkout.</summary>
/// <remarks>
/// There are no nodes and no controllers: nothing creates pods, writes a status or collects garbage unless the test does.
/// </remarks>
public sealed class KubeApiServer : IAsyncDisposable
{
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(3);

    private static readonly Lazy<Task<KubeApiServer>> Shared = new(async () =>
    {
        KubeApiServer server = await StartAsync();
        AppDomain.CurrentDomain.ProcessExit += (_, _) => server.DisposeAsync().AsTask().GetAwaiter().GetResult();
        return server;
    });

    private readonly string _kubectl = Testbed.Program("kubectl");
    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-apiserver-").FullName;
    private readonly int _port = Ports.Take();
    private readonly Stack<BackgroundProcess> _processes = new();
    private int _namespaceCount;

    private KubeApiServer()
    {
    }

    /// <summary>The path of an administrator's kubeconfig.</summary>
    public string Kubeconfig { get; private set; } = "";

    private string CertificateFile => Path.Combine(_folder, "tls.crt");

    private string KeyFile => Path.Combine(_folder, "tls.key");

    /// <summary>The server of this test assembly. The first call starts it, and it stops with the process: do not dispose it.</summary>
    public static Task<KubeApiServer> SharedAsync()
    {
        Testbed.Program("kube-apiserver"); // Checks the tier of every caller, not only that of the first.
        return Shared.Value;
    }

    /// <summary>Starts a server that the caller disposes.</summary>
    public static async Task<KubeApiServer> StartAsync(bool installCrds = true)
    {
        var server = new KubeApiServer();
        try
        {
            await server.LaunchAsync();
            if (installCrds)
            {
                await server.KubectlAsync("apply", "--server-side", "--validate=false", "-f", Checkout.File("crds"));
                await server.WaitForAsync("get", "consulclusters,consulbackups,consulrestores");
            }

            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <returns>The name of a new namespace.</returns>
    public async Task<string> CreateNamespaceAsync()
    {
        string name = $"test-{Interlocked.Increment(ref _namespaceCount)}";
        await KubectlAsync("create", "namespace", name);
        return name;
    }

    /// <returns>The path of a kubeconfig with the permissions and the namespace of an existing ServiceAccount.</returns>
    public async Task<string> KubeconfigOfAsync(string inNamespace, string serviceAccount) =>
        await WriteKubeconfigAsync(await KubectlAsync("-n", inNamespace, "create", "token", serviceAccount), inNamespace);

    /// <summary>Applies YAML or JSON on the server side, and fails the test if it is refused.</summary>
    public async Task ApplyAsync(string inNamespace, string manifests) =>
        OutputOf(await TryKubectlAsync(["-n", inNamespace, "apply", "--server-side", "--force-conflicts", "-f", "-"], manifests));

    /// <summary>Runs kubectl as the administrator, and fails the test if it fails.</summary>
    /// <returns>The trimmed standard output.</returns>
    public async Task<string> KubectlAsync(params string[] arguments) => OutputOf(await TryKubectlAsync(arguments));

    public async Task<ShellResult> TryKubectlAsync(IEnumerable<string> arguments, string input = "")
    {
        string[] common = ["--kubeconfig", Kubeconfig, "--cache-dir", Path.Combine(_folder, "cache")];
        var start = new ProcessStartInfo(_kubectl, [.. common, .. arguments]) { UseShellExecute = false };
        start.RedirectStandardInput = start.RedirectStandardOutput = start.RedirectStandardError = true;
        using Process process = Process.Start(start) ?? throw new InvalidOperationException("cannot start kubectl");
        try
        {
            Task<string> output = process.StandardOutput.ReadToEndAsync();
            Task<string> error = process.StandardError.ReadToEndAsync();
            await process.StandardInput.WriteAsync(input);
            process.StandardInput.Close();
            await process.WaitForExitAsync().WaitAsync(Eventually.Timeout);
            return new ShellResult(process.ExitCode, await output, await error);
        }
        finally
        {
            process.Kill();
        }
    }

    public async ValueTask DisposeAsync()
    {
        while (_processes.TryPop(out BackgroundProcess? process))
        {
            await process.DisposeAsync();
        }

        // The shared server outlives the tests, and Isolation removes the temporary folder when they end.
        if (Directory.Exists(_folder))
        {
            Directory.Delete(_folder, recursive: true);
        }
    }

    private static string OutputOf(ShellResult result)
    {
        Assert.True(result.ExitCode == 0, "kubectl: " + result.Error);
        return result.Output.Trim();
    }

    private async Task LaunchAsync()
    {
        string token = Guid.NewGuid().ToString("N");
        string tokenFile = Path.Combine(_folder, "tokens.csv");
        await File.WriteAllTextAsync(tokenFile, $"{token},admin,admin,system:masters\n");
        await WriteCertificateAsync();
        Kubeconfig = await WriteKubeconfigAsync(token, "default");

        string etcd = $"http://127.0.0.1:{Ports.Take()}";
        string peer = $"http://127.0.0.1:{Ports.Take()}";
        _processes.Push(new BackgroundProcess(Testbed.Program("etcd"),
        [
            $"--data-dir={_folder}/etcd", "--unsafe-no-fsync", "--log-level=error",
            $"--listen-client-urls={etcd}", $"--advertise-client-urls={etcd}",
            $"--listen-peer-urls={peer}", $"--initial-advertise-peer-urls={peer}", $"--initial-cluster=default={peer}",
        ]));
        _processes.Push(new BackgroundProcess(Testbed.Program("kube-apiserver"),
        [
            $"--etcd-servers={etcd}", "--bind-address=127.0.0.1", $"--secure-port={_port}",
            "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/16",
            $"--tls-cert-file={CertificateFile}", $"--tls-private-key-file={KeyFile}",
            $"--token-auth-file={tokenFile}", "--authorization-mode=RBAC", "--allow-privileged",
            $"--service-account-key-file={KeyFile}", $"--service-account-signing-key-file={KeyFile}",
            "--service-account-issuer=https://kubernetes.default.svc",

            // These need controllers: one creates the default ServiceAccount, the other removes the finalizer of a claim.
            "--disable-admission-plugins=ServiceAccount,StorageObjectInUseProtection",
        ]));
        await WaitForAsync("get", "--raw", "/readyz");
    }

    private Task WaitForAsync(params string[] arguments)
    {
        string Logs() => string.Concat(_processes.Select(process => process.Log));
        return Eventually.TrueAsync(
            "kubectl " + string.Join(' ', arguments),
            async () =>
            {
                // Each kubectl takes CPU time from the starting server.
                await Task.Delay(TimeSpan.FromMilliseconds(500));
                Assert.False(_processes.Any(process => process.HasExited), Logs());
                return (await TryKubectlAsync(arguments)).ExitCode == 0;
            },
            Logs,
            StartTimeout);
    }

    private async Task WriteCertificateAsync()
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=kube-apiserver", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        await File.WriteAllTextAsync(CertificateFile, certificate.ExportCertificatePem(), Encoding.ASCII);
        await File.WriteAllTextAsync(KeyFile, key.ExportRSAPrivateKeyPem(), Encoding.ASCII);
    }

    private async Task<string> WriteKubeconfigAsync(string token, string inNamespace)
    {
        string path = Path.Combine(_folder, $"kubeconfig-{Guid.NewGuid():N}");
        await File.WriteAllTextAsync(path, $$"""
            apiVersion: v1
            kind: Config
            current-context: test
            clusters:
              - name: test
                cluster: {server: "https://127.0.0.1:{{_port}}", certificate-authority: "{{CertificateFile}}"}
            users:
              - name: test
                user: {token: "{{token}}"}
            contexts:
              - name: test
                context: {cluster: test, user: test, namespace: "{{inNamespace}}"}
            """);
        return path;
    }
}
