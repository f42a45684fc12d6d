using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using K8sConsul.Kubernetes.Access;

namespace K8sConsul.Kubernetes.Tests;

public sealed class AccessTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-access-").FullName;
    private readonly string _certificate;
    private readonly string _key;

    public AccessTests()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=somebody", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        (_certificate, _key) = (certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("10.96.0.1", "443", "https://10.96.0.1/")]
    [InlineData("fd00::1", "6443", "https://[fd00::1]:6443/")]
    public void A_pod_knows_its_cluster_by_its_service_account(string host, string port, string server)
    {
        Write("token", "t");
        Write("ca.crt", _certificate);
        Write("namespace", "shop\n");
        ClusterAccess access = ServiceAccount.Find(Environment(("KUBERNETES_SERVICE_HOST", host), ("KUBERNETES_SERVICE_PORT", port)), _folder)!;
        Assert.Equal(new Uri(server), access.Server);
        Assert.Equal("CN=somebody", Assert.Single(access.Authorities!).Subject);
        Assert.Equal((Path.Combine(_folder, "token"), "shop"), (access.TokenFile, access.Namespace));
    }

    [Fact]
    public void Elsewhere_there_is_no_service_account()
    {
        Func<string, string?> pod = Environment(("KUBERNETES_SERVICE_HOST", "a"), ("KUBERNETES_SERVICE_PORT", "1"));
        Assert.Null(ServiceAccount.Find(pod, _folder));
        Write("token", "t");
        Assert.Null(ServiceAccount.Find(_ => null, _folder));
        Assert.Contains("ca.crt", Assert.Throws<KubernetesException>(() => ServiceAccount.Find(pod, _folder)).Message);
    }

    [Fact]
    public void A_kubeconfig_s_current_context_is_used()
    {
        Write("authority.pem", _certificate);
        string file = Write("config", $$$"""
            apiVersion: v1
            kind: Config
            current-context: b
            contexts:
              - {name: a, context: {cluster: other, user: u}}
              - {name: b, context: {cluster: c, user: u, namespace: shop}}
            clusters:
              - {name: c, cluster: {server: "https://k:6443", certificate-authority: authority.pem, tls-server-name: s}}
            users:
              - name: u
                user: {client-certificate-data: {{{Base64(_certificate)}}}, client-key-data: {{{Base64(_key)}}}, tokenFile: t}
            """);
        ClusterAccess access = KubeConfig.Read([file]).ToAccess();
        Assert.Equal((new Uri("https://k:6443"), "s", "shop", false), (access.Server, access.ServerName, access.Namespace, access.SkipVerify));
        Assert.Single(access.Authorities!);
        Assert.True(access.ClientCertificate!.TargetCertificate.HasPrivateKey);
        Assert.Equal(Path.Combine(_folder, "t"), access.TokenFile);
    }

    [Fact]
    public void Of_two_kubeconfigs_the_first_one_s_word_counts()
    {
        string first = Write("first", "current-context: x\nusers: [{name: u, user: {token: one}}]");
        string second = Write("second", """
            current-context: y
            contexts: [{name: x, context: {cluster: c, user: u}}]
            clusters: [{name: c, cluster: {server: "http://k", insecure-skip-tls-verify: true}}]
            users: [{name: u, user: {token: two}}]
            """);
        ClusterAccess access = KubeConfig.Read([first, Path.Combine(_folder, "missing"), second]).ToAccess();
        Assert.Equal(("one", "default", true), (access.Token, access.Namespace, access.SkipVerify));
    }

    [Theory]
    [InlineData("contexts: []", "current-context is not set")]
    [InlineData("current-context: a", "contexts has no 'a'")]
    [InlineData("current-context: a\ncontexts: [{name: a, context: {cluster: c}}]", "clusters has no 'c'")]
    [InlineData("current-context: a\ncontexts: [{name: a, context: {cluster: c, user: u}}]\nclusters: [{name: c, cluster: {server: k}}]\nusers: [{name: u, user: {}}]", "server is no address: k")]
    [InlineData("current-context: a\ncontexts: [{name: a, context: {cluster: c, user: u}}]\nclusters: [{name: c, cluster: {server: k}}]\nusers: [{name: u, user: {exec: {command: x}}}]", "users with 'exec' are not supported; use a token, tokenFile or client certificate")]
    [InlineData("a: [", "While parsing")]
    [InlineData("", "current-context is not set")]
    public void A_kubeconfig_that_cannot_be_used_says_why(string text, string expected)
    {
        string file = Write("config", text);
        KubernetesException refusal = Assert.Throws<KubernetesException>(() => KubeConfig.Read([file]).ToAccess());
        Assert.StartsWith(file + ": ", refusal.Message);
        Assert.Contains(expected, refusal.Message);
    }

    [Fact]
    public void The_usual_kubeconfig_is_kubectl_s()
    {
        Assert.Equal(["/home/a/.kube/config"], KubeConfig.UsualFiles(Environment(("HOME", "/home/a"))));
        Assert.Equal(["/x", "/y"], KubeConfig.UsualFiles(Environment(("HOME", "/home/a"), ("KUBECONFIG", "/x::/y"))));
        Assert.Contains("no /home/nobody/.kube/config", Assert.Throws<KubernetesException>(() => KubeConfig.Read(["/home/nobody/.kube/config"])).Message);
    }

    private static Func<string, string?> Environment(params (string Name, string Value)[] variables) =>
        name => Array.Find(variables, variable => variable.Name == name).Value;

    private static string Base64(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    private string Write(string name, string text)
    {
        string path = Path.Combine(_folder, name);
        File.WriteAllText(path, text);
        return path;
    }
}
