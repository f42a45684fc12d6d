using System.Globalization;
using k8s.Models;
using K8sConsul.Go;

namespace K8sConsul.Entities.Injection;

/// <summary>A pod cannot join the mesh as it is. The message names the cause and the remedy.</summary>
public sealed class InjectionException(string message) : UserErrorException(message);

/// <summary>Reads the annotations of consul-k8s by their names without the prefix, and tracks which ones were read.</summary>
/// <remarks>An invalid value throws <see cref="InjectionException"/>.</remarks>
public sealed class MeshAnnotations(V1Pod pod)
{
    public const string Prefix = "consul.hashicorp.com/";
    public const string Inject = Prefix + "connect-inject";

    /// <summary>A label and an annotation of every injected pod.</summary>
    public const string Status = Prefix + "connect-inject-status";
    public const string Injected = "injected";

    /// <summary>NAMESPACE/NAME of the pod's ConsulCluster.</summary>
    public const string Cluster = "k8sconsul.io/mesh-cluster";

    /// <summary>The annotations that had no effect on the injection.</summary>
    public const string Ignored = "k8sconsul.io/mesh-ignored";

    /// <summary>What worked without the sidecar and does not with it, in sentences.</summary>
    public const string SideEffects = "k8sconsul.io/mesh-side-effects";

    private const int ItemsMax = 256;

    private readonly HashSet<string> _read = new(StringComparer.Ordinal);

    /// <summary>As in Go's strconv.ParseBool.</summary>
    public static IReadOnlyList<string> FalseValues { get; } = ["false", "False", "FALSE", "f", "F", "0"];

    public IEnumerable<string> Unread => (pod.Annotations()?.Keys ?? [])
        .Where(key => key.StartsWith(Prefix, StringComparison.Ordinal))
        .Select(key => key[Prefix.Length..])
        .Where(name => !_read.Contains(name))
        .Order(StringComparer.Ordinal);

    public static InjectionException Invalid(string name, string cause) => new($"{Prefix}{name}: {cause}");

    public static bool? ParseBool(string name, string? text) => text switch
    {
        null => null,
        "true" or "True" or "TRUE" or "t" or "T" or "1" => true,
        _ => FalseValues.Contains(text, StringComparer.Ordinal) ? false : throw Invalid(name, $"\"{text}\" is neither true nor false"),
    };

    public static int ParseNumber(string name, string text, int min, int max) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number >= min && number <= max
            ? number
            : throw Invalid(name, $"\"{text}\" is not a number from {min} to {max}");

    /// <returns>Null if it is absent or blank.</returns>
    public string? Text(string name)
    {
        _read.Add(name);
        return pod.GetAnnotation(Prefix + name)?.Trim() is { Length: > 0 } text ? text : null;
    }

    public bool? Bool(string name) => ParseBool(name, Text(name));

    public int? Number(string name, int max) => Text(name) is { } text ? ParseNumber(name, text, 0, max) : null;

    public int? Port(string name) => Text(name) is { } text ? ParsePort(name, text) : null;

    public string[] List(string name)
    {
        string[] items = (Text(name) ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return items.Length <= ItemsMax ? items : throw Invalid(name, $"more than {ItemsMax} items");
    }

    public int[] Ports(string name) => [.. List(name).Select(text => ParsePort(name, text))];

    /// <param name="text">A number, or the name of a container port.</param>
    public int ParsePort(string name, string text) =>
        MeshPod.TcpPortsOf(pod).FirstOrDefault(port => port.Name == text)?.ContainerPort
        ?? (text.Any(char.IsAsciiLetter)
            ? throw Invalid(name, $"no container has a TCP port named \"{text}\"")
            : ParseNumber(name, text, 1, ushort.MaxValue));
}
