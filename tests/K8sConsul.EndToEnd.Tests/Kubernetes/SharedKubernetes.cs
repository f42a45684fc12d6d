using K8sConsul.EndToEnd.Tests.Image;

namespace K8sConsul.EndToEnd.Tests.Kubernetes;

/// <summary>One Kubernetes for all tests of a class, empty for each: making one takes as long as most tests.</summary>
public sealed class SharedKubernetes : IAsyncDisposable
{
    private KubernetesCluster? _cluster;

    /// <param name="family">Another one than that of the running cluster replaces it.</param>
    internal async Task<KubernetesCluster> EmptyAsync(string family = KubernetesCluster.DefaultFamily)
    {
        string image = Containers.ImageUnderTest();
        if (_cluster is not null && KubernetesCluster.RunningFamily != family)
        {
            await _cluster.DisposeAsync();
            _cluster = null;
        }

        if (_cluster is null)
        {
            _cluster = await KubernetesCluster.StartAsync(nodes: 3, family);
            await _cluster.ControlAsync($"load {image} busybox:1.36");
        }

        await _cluster.EmptyAsync();
        return _cluster;
    }

    public async ValueTask DisposeAsync()
    {
        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }
    }
}
