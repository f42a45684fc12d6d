using System.Globalization;
using System.Text.Json;

namespace K8sConsul.Registrator.Tests.EndToEnd;

/// <summary>
/// Goal: a pod with an annotation is in the catalog when it is ready, and out of it when it is deleted, even if nobody was there to see it. Method: a real
/// Kubernetes node, an agent, and this program as the user runs it.
/// </summary>
[FullTier(Part.Controllers)]
public sealed class PodTests : IDisposable
{
    private const string Deployment = """
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": {"replicas": 3, "selector": {"matchLabels": {"app": "web"}}, "template": {
          "metadata": {"labels": {"app": "web"}, "annotations": {"SERVICE_NAME": "registered-web", "SERVICE_TAGS": "a,b"}},
          "spec": {"nodeName": "node1", "terminationGracePeriodSeconds": 1, "containers": [{"name": "main", "image": "localhost/pause:1", "imagePullPolicy": "Never",
            "ports": [{"containerPort": 8080, "protocol": "TCP"}], "readinessProbe": {"exec": {"command": ["/busybox", "true"]}, "periodSeconds": 1}}]}}}}
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("k8sconsul-registrator-").FullName;
    private readonly string _namespace = string.Create(CultureInfo.InvariantCulture, $"registrator-{Environment.ProcessId}");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_catalog_has_the_pods_that_are_ready()
    {
        string? program = new[] { TestedProgram.Find(), TestedProgram.Published, RealConsulProgram.Find() }.FirstOrDefault(File.Exists);
        await using KubernetesCluster kubernetes = await KubernetesCluster.StartAsync(nodes: 1);
        await using var consul = new AgentProcess("registered", _folder, "-server", "-bootstrap-expect=1") { Executable = program ?? RealConsulProgram.Locate() };
        await consul.StartWithLeaderAsync();
        await kubernetes.RunAsync("kubectl create namespace " + _namespace);
        RegistratorProcess registrator = await StartAsync(kubernetes, consul);
        try
        {
            await File.WriteAllTextAsync(_folder + "/web.json", Deployment);
            await kubernetes.RunAsync($"kubectl -n {_namespace} apply -f '{_folder}/web.json'");
            await HasPassingAsync(consul, registrator, 3);
            await kubernetes.RunAsync($"kubectl -n {_namespace} scale deployment web --replicas=1");
            await HasPassingAsync(consul, registrator, 1);

            await registrator.KillAsync();
            await kubernetes.RunAsync($"kubectl -n {_namespace} delete deployment web --cascade=foreground");
            await HasPassingAsync(consul, registrator, 1);
            registrator = await StartAsync(kubernetes, consul);
            await HasPassingAsync(consul, registrator, 0);
        }
        finally
        {
            await registrator.DisposeAsync();
            await kubernetes.RunAsync($"kubectl delete namespace {_namespace} --wait=false");
        }
    }

    private static async Task<RegistratorProcess> StartAsync(KubernetesCluster kubernetes, AgentProcess consul) => new(
        new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["NODE_NAME"] = (await kubernetes.RunAsync("kubectl get nodes -o 'jsonpath={.items[0].metadata.name}'")).Trim(),
            ["CONSUL_HTTP_ADDR"] = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{consul.HttpPort}"),
        },
        "pods",
        "-kubeconfig=" + KubernetesCluster.Kubeconfig);

    private static Task HasPassingAsync(AgentProcess consul, RegistratorProcess registrator, int count) => Eventually.TrueAsync(
        string.Create(CultureInfo.InvariantCulture, $"{count} pods are passing"),
        async () =>
        {
            using JsonDocument found = JsonDocument.Parse(await consul.Http.GetStringAsync("/v1/health/service/registered-web?passing"));
            return found.RootElement.GetArrayLength() == count;
        },
        () => registrator.Log,
        TimeSpan.FromMinutes(3));
}
