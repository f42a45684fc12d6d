using System.Text.Json;
using System.Text.Json.Serialization;
using k8s.Models;
using K8sConsul.Controllers.Api;
using K8sConsul.Operator.Planning;

namespace K8sConsul.Operator.Objects;

/// <summary>A change of a pod template, in annotations of its workload, so that one write changes it with the template.</summary>
/// <param name="ProvenHash">The hash that the workload had with <paramref name="Proven"/>. It shows when a change is set back.</param>
public sealed partial record StoredRollout(Rollout Progress, string ProvenHash, V1PodTemplateSpec Proven, V1PodTemplateSpec Next)
{
    private const string ProgressAnnotation = "k8sconsul.io/rollout";
    private const string HashAnnotation = "k8sconsul.io/rollout-proven-hash";
    private const string ProvenAnnotation = "k8sconsul.io/rollout-proven-template";
    private const string NextAnnotation = "k8sconsul.io/rollout-next-template";

    /// <summary>The template that the workload has.</summary>
    public V1PodTemplateSpec Offered => Progress.Reach == Reach.None ? Proven : Next;

    public static bool IsOwnAnnotation(string name) => name.StartsWith(ProgressAnnotation, StringComparison.Ordinal);

    /// <returns>Null if there is none. One that someone has damaged counts as none, so the workload gets the wanted template.</returns>
    public static StoredRollout? Of(V1ObjectMeta? workload)
    {
        if (workload?.Annotation(ProgressAnnotation) is not { } progress)
        {
            return null;
        }

        try
        {
            var stored = new StoredRollout(
                JsonSerializer.Deserialize(progress, RolloutJson.Default.Rollout)!,
                workload.Annotation(HashAnnotation) ?? "",
                KubeJson.Deserialize<V1PodTemplateSpec>(workload.Annotation(ProvenAnnotation) ?? "null"),
                KubeJson.Deserialize<V1PodTemplateSpec>(workload.Annotation(NextAnnotation) ?? "null"));
            return stored.Progress is { EarlierPods: not null, Chosen: not null, FailedMembers: not null }
                && IsWhole(stored.Proven) && IsWhole(stored.Next)
                ? stored
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public static bool IsWhole(V1PodTemplateSpec? template) => template is { Metadata: not null, Spec.Containers: { } containers }
        && containers.Any(it => it?.Name == PodParts.AgentContainer);

    public static string TextOf(Rollout progress) => JsonSerializer.Serialize(progress, RolloutJson.Default.Rollout);

    public void AddTo(IDictionary<string, string> annotations)
    {
        annotations[ProgressAnnotation] = TextOf(Progress);
        annotations[HashAnnotation] = ProvenHash;
        annotations[ProvenAnnotation] = KubeJson.Serialize(Proven);
        annotations[NextAnnotation] = KubeJson.Serialize(Next);
    }

    [JsonSourceGenerationOptions(
        GenerationMode = JsonSourceGenerationMode.Metadata,
        PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
        UseStringEnumConverter = true)]
    [JsonSerializable(typeof(Rollout))]
    private sealed partial class RolloutJson : JsonSerializerContext;
}
