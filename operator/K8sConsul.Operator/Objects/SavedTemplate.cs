using System.Text.Json;
using k8s.Models;
using K8sConsul.Controllers.Api;

namespace K8sConsul.Operator.Objects;

/// <summary>The servers' pod template, in a ConfigMap, for the moment in which their StatefulSet is deleted to be created again.</summary>
/// <remarks>If the new StatefulSet is to have another template, that is a change like any other, and this is the proven one.</remarks>
/// <param name="Hash">See <see cref="StoredRollout.ProvenHash"/>.</param>
/// <param name="Revision">That of the pods which have the template.</param>
public sealed record SavedTemplate(string Hash, string Revision, V1PodTemplateSpec Template)
{
    private const string HashKey = "hash";
    private const string RevisionKey = "revision";
    private const string TemplateKey = "template";

    public static string NameOf(ClusterLayout layout) => layout.ServersName + "-template";

    /// <returns>Null if there is none, if someone has damaged it, or if it is left from an earlier time and no pod has it.</returns>
    public static SavedTemplate? Of(V1ConfigMap? map, IEnumerable<V1Pod> servers)
    {
        if (map?.Data is not { } data
            || !data.TryGetValue(HashKey, out string? hash)
            || !data.TryGetValue(RevisionKey, out string? revision)
            || !data.TryGetValue(TemplateKey, out string? text)
            || !servers.Any(pod => pod.GetLabel("controller-revision-hash") == revision))
        {
            return null;
        }

        try
        {
            V1PodTemplateSpec template = KubeJson.Deserialize<V1PodTemplateSpec>(text);
            return StoredRollout.IsWhole(template) ? new SavedTemplate(hash, revision, template) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <param name="saved">Null: the object is only to be deleted.</param>
    public static DesiredObject ConfigMap(ClusterLayout layout, SavedTemplate? saved) => new DesiredObject<V1ConfigMap>(
        KubeResources.ConfigMaps, new V1ConfigMap { Metadata = layout.Metadata(NameOf(layout), "server"), Data = saved?.ToData() });

    private Dictionary<string, string> ToData() => new(StringComparer.Ordinal)
    {
        [HashKey] = Hash,
        [RevisionKey] = Revision,
        [TemplateKey] = KubeJson.Serialize(Template),
    };
}
