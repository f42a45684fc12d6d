namespace K8sConsul.EndToEnd.Tests.Kubernetes;

public sealed partial class KubernetesTests
{
    [Fact]
    [FullTier(Part.Packages)]
    public async Task The_packed_chart_runs_the_image_of_its_release()
    {
        string folder = ReleaseTests.Folder;
        string image = ReleaseTests.Image;
        _cluster = await kubernetes.EmptyAsync();
        Assert.Contains(image, await _cluster.RunAsync($"docker load -i '{folder}'/k8s-consul-image_*.tar.gz"));
        await _cluster.ControlAsync("load " + image);

        await _cluster.RunAsync(
            $"helm install consul '{folder}/k8s-consul-{ReleaseTests.Version}.tgz' --set global.name=consul,server.replicas=1");

        await _cluster.PrintsAsync("kubectl exec consul-server-0 -- consul kv put greeting hello", "^Success!");
        Assert.Equal(image, await _cluster.RunAsync("kubectl get pod consul-server-0 -o jsonpath={.spec.containers[0].image}"));
    }
}
