using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Forwarding;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator;

/// <summary>Deletes what Kubernetes does not collect with a ConsulCluster, because it has no owner reference.</summary>
internal sealed class ClusterFinalizer(KubeApi api, DnsForwarder forwarder)
{
    public async Task FinalizeAsync(ClusterLayout layout, CancellationToken cancellation)
    {
        await forwarder.RemoveAsync(layout, cancellation);
        foreach (DesiredObject rbac in SharedObjects.RegistratorAccess(layout))
        {
            try
            {
                await rbac.DeleteAsync(api, cancellation);
            }
            catch (KubeApiException refused) when (refused.IsForbidden && layout.Platform.Namespaces is not null)
            {
                // A watched namespace was deleted, and with it both this object and the operator's permissions there.
            }
        }

        if (layout.Cluster.Spec.Servers.Storage.Retention == "Delete")
        {
            await DeleteDataAsync(layout, cancellation);
        }
    }

    private async Task DeleteDataAsync(ClusterLayout layout, CancellationToken cancellation)
    {
        // The claims of a foreign StatefulSet have the same names, and may have the same labels.
        V1StatefulSet? servers = await api.GetAsync(KubeResources.StatefulSets, layout.Namespace, layout.ServersName, cancellation);
        if (servers is not null && !Ownership.IsOwned(servers, layout.Name, "server"))
        {
            return;
        }

        ResourceList<V1PersistentVolumeClaim> claims =
            await api.ListAsync(KubeResources.PersistentVolumeClaims, layout.Namespace, Selection.All, cancellation);
        foreach (V1ObjectMeta claim in claims.Items.Where(claim => Ownership.IsOwnedClaim(claim, layout)).Select(claim => claim.Metadata))
        {
            await api.DeleteAsync(KubeResources.PersistentVolumeClaims, layout.Namespace, claim.Name, cancellation, claim.Uid);
        }

        foreach ((string name, string component) in new[] { (layout.GossipSecretName, "gossip"), (layout.AclSecretName, "acl") })
        {
            var secret = new V1Secret { Metadata = layout.Metadata(name, component) };
            await new DesiredObject<V1Secret>(KubeResources.Secrets, secret).DeleteAsync(api, cancellation);
        }
    }
}
