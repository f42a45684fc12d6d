using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Operator.Execution;

internal static class WorkloadScaling
{
    /// <summary>Changes only the number of pods, so it works while the wanted template is invalid.</summary>
    public static Task ScaleAsync<T>(this KubeApi api, KubeResource<T> kind, T workload, int replicas, CancellationToken cancellationToken)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var patch = new JsonObject { ["spec"] = new JsonObject { ["replicas"] = replicas } };
        return api.MergeAsync(kind, workload.Namespace(), workload.Name(), patch, cancellationToken);
    }
}
