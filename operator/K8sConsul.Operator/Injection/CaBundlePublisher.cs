using System.Net;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Controllers.Caching;
using K8sConsul.Operator.Execution;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Injection;

/// <summary>Copies the CAs of the agents' certificates to each namespace of the mesh: a pod mounts only from its own.</summary>
internal sealed class CaBundlePublisher(KubeApi api, TimeProvider time)
{
    private readonly WrittenObjects _written = new(TimeSpan.FromSeconds(30), time);

    /// <param name="bundle">Null deletes all copies.</param>
    /// <returns>Why some namespaces refused, for example because of a quota. They block no others.</returns>
    public async Task<List<string>> PublishAsync(ClusterLayout layout, string? bundle, CancellationToken cancellation)
    {
        List<string> refusals = [];
        IEnumerable<V1ObjectMeta> namespaces = layout.Platform.Namespaces?.Select(name => new V1ObjectMeta { Name = name })
            ?? (await NamespacesAsync(cancellation)).Select(found => found.Metadata);
        foreach (V1ObjectMeta target in namespaces.Where(target => target.DeletionTimestamp is null))
        {
            string key = $"{layout.Cluster.Uid()}/{target.Name}/{target.Uid}";
            bool hasGateways = target.Name == layout.Namespace && layout.Cluster.Spec.Gateways is not null;
            string content = layout.Mesh is { } mesh && (mesh.Covers(target.Name) || hasGateways) ? bundle ?? "" : "";
            try
            {
                DesiredObject copy = MeshObjects.CaBundle(layout, target.Name, content);
                await _written.SetAsync(api, key, copy, isWanted: content.Length > 0, isUrgent: false, cancellation);
            }
            catch (Exception refused) when (refused is ReconcileException or KubeApiException { Code: < HttpStatusCode.TooManyRequests })
            {
                refusals.Add($"the CA bundle for the proxies in {target.Name} cannot be updated: {refused.Message}");
            }
        }

        return refusals;
    }

    /// <summary>The informer's copy is enough, because a namespace that it lacks causes another reconcile.</summary>
    private async Task<IEnumerable<V1Namespace>> NamespacesAsync(CancellationToken cancellationToken) =>
        api.Cache.InformerOf(KubeResources.Namespaces, inNamespace: null)?.Objects.Values
        ?? (await api.ListWithUnreadableAsync(KubeResources.Namespaces, null, Selection.All, cancellationToken, Projections.Trimmed)).Items;
}
