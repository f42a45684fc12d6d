using k8s;
using k8s.Models;

namespace K8sConsul.Controllers.Api;

/// <summary>How the API server names a kind: its place in the paths, and what its objects call themselves.</summary>
/// <param name="Group">"" for the core group.</param>
/// <param name="Plural">The path's word, such as "statefulsets".</param>
public sealed record KubeResource<T>(string Group, string Version, string Plural, string Kind, bool Namespaced = true)
    where T : IKubernetesObject<V1ObjectMeta>
{
    public string ApiVersion => Group.Length == 0 ? Version : $"{Group}/{Version}";

    /// <summary>The path at which the server lists the kinds of this API version.</summary>
    public string VersionPath => Group.Length == 0 ? $"api/{Version}" : $"apis/{Group}/{Version}";

    /// <summary>The path of one object, of one of its sub-resources, or of the list when there is no name.</summary>
    public string Path(string? inNamespace, string? name = null, string? subresource = null)
    {
        string path = VersionPath;
        if (Namespaced && !string.IsNullOrEmpty(inNamespace))
        {
            path += "/namespaces/" + Uri.EscapeDataString(inNamespace);
        }

        path += "/" + Plural;
        if (name is not null)
        {
            path += "/" + Uri.EscapeDataString(name);
        }

        return subresource is null ? path : $"{path}/{subresource}";
    }
}
