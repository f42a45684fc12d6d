using k8s.Models;

namespace K8sConsul.Operator.Objects;

/// <summary>The ConfigMaps with the configuration of one workload. Pure.</summary>
/// <remarks>
/// Each version has a name of its own, so a container that restarts reads the configuration with which its pod was made. The first version
/// has the plain name, which is the only one that release 2.3 knows. Neither an upgrade nor a rollback then changes its pods.
/// </remarks>
internal sealed class ConfigMaps
{
    /// <summary>On the workload: the ConfigMaps that exist for it, separated by spaces. The operator may not list them.</summary>
    public const string Annotation = "k8sconsul.io/config-maps";

    private readonly string _plainName;

    /// <summary>What the templates and the pods mount, in that order.</summary>
    private readonly (string Name, string? Fingerprint)[] _mounts;

    /// <param name="templates">Those that the workload can give to a pod, with the wanted one first.</param>
    public ConfigMaps(string workload, IEnumerable<V1PodTemplateSpec> templates, IEnumerable<V1Pod> pods)
    {
        _plainName = PlainName(workload);
        IEnumerable<(string, string?)> ofTemplate = templates.SelectMany(template => MountsOf(template.Metadata, template.Spec));
        _mounts = [.. ofTemplate.Union(pods.SelectMany(pod => MountsOf(pod.Metadata, pod.Spec)))];
    }

    public static string PlainName(string workload) => workload + "-config";

    /// <param name="fingerprint">See <see cref="AgentConfiguration.Fingerprint"/>.</param>
    public string NameFor(string fingerprint) => _mounts.Length == 0
        ? _plainName
        : Array.Find(_mounts, mount => mount.Fingerprint == fingerprint).Name ?? $"{_plainName}-{fingerprint}";

    /// <summary>The ConfigMaps that must exist once the template mounts this one.</summary>
    public IEnumerable<string> InUse(string? next) => _mounts.Select(static mount => mount.Name).Append(next).OfType<string>()
        .Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal);

    public IEnumerable<string> ListedIn(V1ObjectMeta? workload) => (workload?.Annotation(Annotation)?.Split(' ') ?? []).Where(IsOwn);

    /// <param name="next">The one that the template is about to mount, if it changes.</param>
    public IEnumerable<string> Unused(V1ObjectMeta? workload, string? next = null) =>
        ListedIn(workload).Except(InUse(next), StringComparer.Ordinal);

    private IEnumerable<(string, string?)> MountsOf(V1ObjectMeta metadata, V1PodSpec pod) => (pod.Volumes ?? [])
        .Select(static volume => volume.ConfigMap?.Name).OfType<string>().Where(IsOwn)
        .Select(name => (name, metadata.Annotation(PodParts.ConfigAnnotation)));

    private bool IsOwn(string name) => name == _plainName
        || (name.StartsWith(_plainName + "-", StringComparison.Ordinal) && name[(_plainName.Length + 1)..].All(char.IsAsciiHexDigitLower));
}
