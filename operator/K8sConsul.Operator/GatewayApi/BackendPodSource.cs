using System.Runtime.CompilerServices;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Operator.GatewayApi.Core;

namespace K8sConsul.Operator.GatewayApi;

/// <summary>Turns each pod into a <see cref="BackendPod"/> as it arrives.</summary>
internal sealed class BackendPodSource(IResourceSource<V1Pod> pods) : IResourceSource<BackendPod>
{
    public async Task<ResourceList<BackendPod>> ListAsync(Func<BackendPod, BackendPod?> reduce, CancellationToken cancellation)
    {
        List<BackendPod> items = [];
        ResourceList<V1Pod> list = await pods.ListAsync(Add, cancellation);
        return new ResourceList<BackendPod>(items, list.ResourceVersion)
        {
            Unreadable = [.. list.Unreadable.Select(static pod => new UnreadableObject<BackendPod>(new BackendPod(pod.Stub), pod.Error))],
        };

        V1Pod? Add(V1Pod pod)
        {
            if (reduce(new BackendPod(pod)) is { } kept)
            {
                items.Add(kept);
            }

            return null;
        }
    }

    public async IAsyncEnumerable<WatchEvent<BackendPod>> WatchAsync(
        string resourceVersion, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (WatchEvent<V1Pod> change in pods.WatchAsync(resourceVersion, cancellation))
        {
            yield return new WatchEvent<BackendPod>(change.Type, new BackendPod(change.Object), change.Error);
        }
    }
}
