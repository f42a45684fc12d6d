using System.Text.Json;
using System.Text.Json.Nodes;
using k8s.Models;
using K8sConsul.Entities.Injection;
using K8sConsul.Operator.Objects;

namespace K8sConsul.Operator.Injection;

/// <summary>Makes a copy of an injected pod work, as <c>kubectl debug --copy-to</c> creates it. Pure.</summary>
/// <remarks>
/// Such a copy has the containers of its original, but neither its labels nor its annotations. So the proxy's container carries the
/// annotations that its registration needs. The copy gets them back, calls its upstreams as the original does, and takes no requests.
/// </remarks>
internal static class PodCopies
{
    private const string VariableName = "K8SCONSUL_POD_ANNOTATIONS";

    /// <summary>Far below the 128 KiB that Linux allows for one variable.</summary>
    private const int CharactersMax = 16 * 1024;

    /// <summary>The user's annotations that matter for outbound calls and for probes.</summary>
    private static readonly string[] _inputs = ["connect-service-upstreams", "proxy-config-map", SidecarOptions.OverwriteProbes];

    /// <summary>In the API server's CEL: the pod has the variable, and lacks the annotations.</summary>
    public static string MatchCondition { get; } =
        $"!(has(object.metadata.annotations) && '{MeshAnnotations.Status}' in object.metadata.annotations) "
        + $"&& ({HasVariable("containers")} || {HasVariable("initContainers")})";

    /// <param name="recorded">The annotations that the injection has written.</param>
    /// <returns>Null if they are too large. A copy then needs <c>--keep-annotations</c>.</returns>
    public static V1EnvVar? VariableFor(V1Pod pod, IReadOnlyDictionary<string, string> recorded)
    {
        var kept = new JsonObject();
        foreach (string name in _inputs.Select(input => MeshAnnotations.Prefix + input).Concat(recorded.Keys))
        {
            if (!name.StartsWith(ApplicationScrape.Prefix, StringComparison.Ordinal)
                && (recorded.GetValueOrDefault(name) ?? pod.GetAnnotation(name)) is { } value)
            {
                kept[name] = value;
            }
        }

        // Kubernetes would expand $(NAME). In JSON, a dollar sign can only be in a string.
        string json = kept.ToJsonString().Replace("$", "\\u0024", StringComparison.Ordinal);
        return json.Length <= CharactersMax ? PodParts.Variable(VariableName, json) : null;
    }

    /// <returns>Null if the pod is no such copy.</returns>
    /// <exception cref="InjectionException">The variable was changed.</exception>
    public static PodPatch? PatchOf(V1Pod pod)
    {
        V1EnvVar? variable = MeshPod.ContainersOf(pod).Where(container => container.Name == MeshPod.ProxyContainer)
            .SelectMany(proxy => proxy.Env ?? []).FirstOrDefault(it => it.Name == VariableName);
        if (variable is null || pod.GetAnnotation(MeshAnnotations.Status) is not null)
        {
            return null;
        }

        var patch = new PodPatch();
        patch.SetEntry("/metadata/labels", pod.Metadata.Labels, MeshAnnotations.Status, MeshAnnotations.Injected);
        foreach ((string name, string value) in Parse(variable.Value ?? "").Append(("k8sconsul.io/register", "false")))
        {
            patch.SetEntry("/metadata/annotations", pod.Metadata.Annotations, name, pod.GetAnnotation(name) ?? value);
        }

        return patch;
    }

    private static string HasVariable(string list) =>
        $"(has(object.spec.{list}) && object.spec.{list}.exists(c, c.name == '{MeshPod.ProxyContainer}' "
        + $"&& has(c.env) && c.env.exists(e, e.name == '{VariableName}')))";

    private static (string Name, string Value)[] Parse(string json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            return [.. document.RootElement.EnumerateObject().Select(it => (it.Name, it.Value.ToString()))];
        }
        catch (Exception invalid) when (invalid is JsonException or InvalidOperationException)
        {
            throw new InjectionException($"the variable {VariableName} of the container {MeshPod.ProxyContainer} is not a JSON object");
        }
    }
}
