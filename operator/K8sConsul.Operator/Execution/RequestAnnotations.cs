using System.Text.Json.Nodes;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;

namespace K8sConsul.Operator.Execution;

/// <summary>Annotations on a ConsulCluster that request an action once.</summary>
internal static class RequestAnnotations
{
    public static Task RemoveAnnotationAsync(this KubeApi api, ConsulCluster cluster, string annotation, CancellationToken cancellation)
    {
        var patch = new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = new JsonObject { [annotation] = null } } };
        return api.MergeAsync(ConsulCluster.Resource, cluster.Metadata.NamespaceProperty, cluster.Metadata.Name, patch, cancellation);
    }
}
