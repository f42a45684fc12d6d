using System.Text.Json;
using K8sConsul.Proxy.Redirection;

namespace K8sConsul.Cli.Commands.Cni;

/// <summary>Finds the rules of a Kubernetes pod in the annotations that the runtime passes, so that no API server is needed.</summary>
internal static class PodAnnotation
{
    /// <summary>The runtime passes the annotations to a plugin that declares this.</summary>
    public const string Capability = "io.kubernetes.cri.pod-annotations";

    /// <summary>The injector sets it to the text of a <see cref="RuleRequest"/>.</summary>
    public const string Name = "k8sconsul.io/redirect-traffic";

    /// <returns>Null if the pod is outside of the mesh, or gets its rules later.</returns>
    /// <exception cref="FormatException">The annotation is invalid.</exception>
    public static RedirectRules? RulesOf(JsonElement configuration)
    {
        JsonElement found = configuration;
        foreach (string key in (string[])["runtimeConfig", Capability, Name])
        {
            if (found.ValueKind != JsonValueKind.Object || !found.TryGetProperty(key, out found))
            {
                return null;
            }
        }

        return found.ToString() is { Length: > 0 } text ? RuleRequest.Parse(text) : null;
    }
}
