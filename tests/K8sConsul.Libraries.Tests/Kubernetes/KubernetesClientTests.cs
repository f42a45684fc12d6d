using K8sConsul.Kubernetes.Access;
using K8sConsul.Kubernetes.Resources;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Kubernetes.Tests;

public sealed class KubernetesClientTests : IDisposable
{
    private const string EmptyList = """{"metadata": {"resourceVersion": "7"}, "items": []}""";

    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-kubernetes-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Pods_are_listed_page_by_page()
    {
        await using ScriptedKubeApi server = await ScriptedKubeApi.StartAsync(request => (200, request.Query.ContainsKey("continue")
            ? """{"metadata": {}, "items": [{"metadata": {"name": "b"}, "status": {"phase": "Pending"}}]}"""
            : """
              {"metadata": {"continue": "a/b=", "resourceVersion": "7"}, "items": [{
                "metadata": {"name": "a", "namespace": "n", "annotations": {"x": "y"}},
                "spec": {"containers": [{"name": "c", "ports": [{"name": "p", "containerPort": 8301, "hostPort": 9301, "protocol": "TCP"}]}, {"name": "d"}]},
                "status": {"phase": "Running", "podIP": "10.0.0.1", "hostIP": "10.1.0.1"}}]}
              """));
        using var client = new KubernetesClient(Access(server) with { Token = "secret" }, TimeProvider.System);
        IReadOnlyList<Pod> pods = await client.ListPodsAsync("n", "app in (a,b),c=d", "spec.nodeName=e", CancellationToken.None);
        Assert.Equal(["a", "b"], pods.Select(pod => pod.Metadata.Name));
        Assert.Equal(("Running", "10.0.0.1", "10.1.0.1"), (pods[0].Status.Phase, pods[0].Status.PodIP, pods[0].Status.HostIP));
        Assert.Equal("y", pods[0].Metadata.Annotations!["x"]);
        Assert.Equal(new ContainerPort { Name = "p", Port = 8301, HostPort = 9301 }, Assert.Single(pods[0].Spec.Containers[0].Ports!.Value));
        const string First = "Bearer secret /api/v1/namespaces/n/pods?limit=500&labelSelector=app in (a,b),c=d&fieldSelector=spec.nodeName=e";
        Assert.Equal([First, First + "&continue=a/b="], server.Requests);
    }

    [Fact]
    public async Task A_server_below_a_path_is_asked_there()
    {
        await using ScriptedKubeApi server = await ScriptedKubeApi.StartAsync(_ => (200, """{"items": []}"""));
        using var client = new KubernetesClient(Access(server) with { Server = new Uri(server.Address, "k8s/clusters/c-1") }, TimeProvider.System);
        Assert.Empty(await client.ListPodsAsync("n", "", "", CancellationToken.None));
        Assert.StartsWith("/k8s/clusters/c-1/api/v1/namespaces/n/pods?", Assert.Single(server.Requests));
    }

    /// <summary>The tokens of service accounts are replaced while the pod runs.</summary>
    [Fact]
    public async Task A_token_file_is_read_for_every_request()
    {
        string file = Path.Combine(_folder, "token");
        await using ScriptedKubeApi server = await ScriptedKubeApi.StartAsync(_ => (200, """{"items": []}"""));
        using var client = new KubernetesClient(Access(server) with { TokenFile = file }, TimeProvider.System);
        foreach (string token in (string[])["first", "second"])
        {
            await File.WriteAllTextAsync(file, token + "\n");
            await client.ListPodsAsync("n", "", "", CancellationToken.None);
        }

        Assert.Equal(["Bearer first", "Bearer second"], server.Requests.Select(request => request[..request.IndexOf(" /", StringComparison.Ordinal)]));
    }

    [Theory]
    [InlineData(403, """{"kind": "Status", "message": "pods is forbidden: User \"a\" cannot list", "code": 403}""", "403: pods is forbidden: User \"a\" cannot list")]
    [InlineData(502, "<html>", "502: Bad Gateway")]
    [InlineData(200, "<html>", "'<' is an invalid start of a value")]
    public async Task A_refusal_says_which_call_and_why(int status, string body, string expected)
    {
        await using ScriptedKubeApi server = await ScriptedKubeApi.StartAsync(_ => (status, body));
        using var client = new KubernetesClient(Access(server), TimeProvider.System);
        KubernetesException refusal = await Assert.ThrowsAsync<KubernetesException>(() => client.ListPodsAsync("n", "", "", CancellationToken.None));
        Assert.StartsWith($"GET {server.Address}api/v1/namespaces/n/pods: {expected}", refusal.Message);
    }

    [Fact]
    public async Task Only_the_cluster_s_own_authority_is_trusted()
    {
        await using ScriptedKubeApi server = await ScriptedKubeApi.StartAsync(_ => (200, """{"items": []}"""));
        await using ScriptedKubeApi other = await ScriptedKubeApi.StartAsync(_ => (200, """{"items": []}"""));
        await AssertRefusedAsync(Access(server) with { Authorities = [other.Certificate] });
        await AssertRefusedAsync(Access(server) with { Authorities = null });
        await AssertRefusedAsync(Access(server) with { ServerName = "elsewhere" });
        Assert.Empty(server.Requests);
        using var unsure = new KubernetesClient(Access(server) with { Authorities = null, SkipVerify = true }, TimeProvider.System);
        Assert.Empty(await unsure.ListPodsAsync("n", "", "", CancellationToken.None));
        using var named = new KubernetesClient(Access(server) with { ServerName = "kubernetes.default.svc" }, TimeProvider.System);
        Assert.Empty(await named.ListPodsAsync("n", "", "", CancellationToken.None));
    }

    [Fact]
    public async Task A_watch_reports_each_version_of_one_ConfigMap()
    {
        await using ScriptedKubeApi server = await ScriptedKubeApi.StartAsync(request => IsList(request) ? (200, EmptyList) : (200, """
            {"type": "ADDED", "object": {"metadata": {"name": "m"}, "binaryData": {"k": "AQ=="}}}
            {"type": "BOOKMARK", "object": {"metadata": {"resourceVersion": "8"}}}
            {"type": "MODIFIED", "object": {"metadata": {"name": "m"}, "binaryData": {"k": "Ag=="}}}
            {"type": "DELETED", "object": {"metadata": {"name": "m"}, "binaryData": {"k": "Ag=="}}}

            """));
        using var client = new KubernetesClient(Access(server), TimeProvider.System);
        List<int?> seen = [];
        await client.WatchConfigMapAsync("n", "m", map => seen.Add(map?.BinaryData!["k"][0]), () => seen.Add(0), CancellationToken.None);
        Assert.Equal([null, 0, 1, 2, null], seen);
        const string List = "/api/v1/namespaces/n/configmaps?fieldSelector=metadata.name=m";
        Assert.Equal([List, List + "&watch=true&timeoutSeconds=300&resourceVersion=7"], server.Requests);
    }

    [Theory]
    [InlineData(403, """{"message": "may not watch"}""", 0, "403: may not watch")]
    [InlineData(200, """{"type": "ERROR", "object": {"message": "too old"}}""", 0, "too old")]
    [InlineData(200, """{"type": "ADDED"}""", 0, "an event has no object")]
    [InlineData(200, "{", 9_000_000, "an event has more than")]
    public async Task A_watch_that_is_refused_or_malformed_fails(int status, string line, int padding, string expected)
    {
        await using ScriptedKubeApi server = await ScriptedKubeApi.StartAsync(
            request => IsList(request) ? (200, EmptyList) : (status, line + new string(' ', padding) + "\n"));
        using var client = new KubernetesClient(Access(server), TimeProvider.System);
        bool wasAccepted = false;
        KubernetesException failure = await Assert.ThrowsAsync<KubernetesException>(
            () => client.WatchConfigMapAsync("n", "m", Assert.Null, () => wasAccepted = true, CancellationToken.None));
        Assert.Equal(status == 200, wasAccepted);
        Assert.Contains(expected, failure.Message);
    }

    [Fact]
    public async Task A_Secret_is_decoded()
    {
        await using ScriptedKubeApi server = await ScriptedKubeApi.StartAsync(_ => (200, """{"data": {"a.key": "AQI="}, "type": "Opaque"}"""));
        using var client = new KubernetesClient(Access(server), TimeProvider.System);
        Assert.Equal([1, 2], (await client.GetSecretAsync("n", "s", CancellationToken.None)).Data!["a.key"]);
        Assert.Equal(["/api/v1/namespaces/n/secrets/s"], server.Requests);
    }

    private static async Task AssertRefusedAsync(ClusterAccess access)
    {
        using var client = new KubernetesClient(access, TimeProvider.System);
        KubernetesException refusal = await Assert.ThrowsAsync<KubernetesException>(() => client.ListPodsAsync("n", "", "", CancellationToken.None));
        Assert.Contains("TLS handshake failed: ", refusal.Message);
    }

    private static bool IsList(HttpRequest request) => !request.Query.ContainsKey("watch");

    private static ClusterAccess Access(ScriptedKubeApi server) => new() { Server = server.Address, Authorities = [server.Certificate] };
}
