using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Entities;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Injection;

/// <summary>Responds to an AdmissionReview of a pod. It changes nothing, and its response holds no secret.</summary>
/// <param name="clusters">Those of this installation.</param>
internal sealed class PodAdmission(KubeApi api, Func<IEnumerable<ConsulCluster>> clusters, Platform platform, string ownImage)
{
    /// <exception cref="JsonException">This is not an AdmissionReview of a pod.</exception>
    public async Task<JsonObject> ReviewAsync(JsonNode? review, CancellationToken cancellation)
    {
        if ((review as JsonObject)?["request"] is not JsonObject request || request["object"] is not JsonObject content
            || KubernetesJson.Deserialize<V1Pod>(content.ToJsonString()) is not { Metadata: not null, Spec.Containers.Count: > 0 } pod
            || request["namespace"]?.ToString() is not { } inNamespace || !MeshIdentities.IsDnsLabel(inNamespace))
        {
            throw new JsonException("expected an AdmissionReview of a pod with a container");
        }

        pod.Metadata.NamespaceProperty = inNamespace;
        var response = new JsonObject { ["uid"] = request["uid"]?.DeepClone(), ["allowed"] = true };
        try
        {
            if (PodInjector.IsWanted(pod))
            {
                InjectionResult result = PodInjector.Inject(pod, await ContextOfAsync(pod, cancellation));
                response["patchType"] = "JSONPatch";
                response["patch"] = Convert.ToBase64String(Encoding.UTF8.GetBytes(result.Patch));
                response["warnings"] = new JsonArray([.. result.Warnings.Select(warning => (JsonNode)warning)]);
            }
        }
        catch (InjectionException refusal)
        {
            response["allowed"] = false;
            response["status"] = new JsonObject { ["code"] = StatusCodes.Status400BadRequest, ["message"] = refusal.Message };
        }

        return new JsonObject { ["apiVersion"] = "admission.k8s.io/v1", ["kind"] = "AdmissionReview", ["response"] = response };
    }

    private async Task<InjectionContext> ContextOfAsync(V1Pod pod, CancellationToken cancellation)
    {
        ConsulCluster cluster = PodInjector.ClusterFor(pod, clusters());
        return new InjectionContext(
            new ClusterLayout(cluster, cluster.Name()) { Platform = platform },
            ClusterLayout.ImageOf(cluster, ownImage),
            (await KubernetesVersion.ReadAsync(api, cancellation)).HasNativeSidecars,
            await api.GetAsync(KubeResources.Namespaces, inNamespace: null, pod.Namespace(), cancellation));
    }
}
