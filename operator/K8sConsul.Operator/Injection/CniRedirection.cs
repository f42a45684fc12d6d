using k8s.Models;

namespace K8sConsul.Operator.Injection;

/// <summary>
/// The pod's part of a redirection by the CNI plugin. Its init container has no privileges, and waits until the rules of its flags are in
/// place. An annotation with the same flags lets the plugin apply them when it sets up the pod's network.
/// </summary>
internal static class CniRedirection
{
    public const string Annotation = "k8sconsul.io/redirect-traffic";

    /// <summary>The flags follow it.</summary>
    public static IReadOnlyList<string> Command { get; } = ["consul-cni", "wait"];

    /// <summary>
    /// Init containers before ours have no proxy, and would lose their network. So the annotation is only for a pod that begins with ours.
    /// Otherwise the node applies the rules when our container asks for them.
    /// </summary>
    /// <param name="first">The command of the first init container after the patch; null if that container is not ours.</param>
    public static void Annotate(PodPatch patch, V1Pod pod, IList<string>? first)
    {
        bool waits = first is not null && first.Take(Command.Count).SequenceEqual(Command, StringComparer.Ordinal);
        string wanted = waits ? string.Join(' ', first!.Skip(Command.Count)) : "";
        if (wanted != (pod.GetAnnotation(Annotation) ?? ""))
        {
            patch.SetEntry("/metadata/annotations", pod.Metadata.Annotations, Annotation, wanted);
        }
    }
}
