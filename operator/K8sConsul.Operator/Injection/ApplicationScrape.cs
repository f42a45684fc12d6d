using System.Globalization;
using k8s.Models;
using K8sConsul.Entities.Injection;

namespace K8sConsul.Operator.Injection;

/// <summary>The metrics that a pod announces by the annotations prometheus.io/*. Pure.</summary>
/// <param name="Port">Null if the pod does not name exactly one.</param>
internal sealed record ApplicationScrape(int? Port, string Path, bool UsesTls)
{
    public const string Prefix = "prometheus.io/";

    private const string ParameterPrefix = Prefix + "param_";

    /// <summary>Null if the proxy can read the metrics at <see cref="Url"/>.</summary>
    public string? WhyUnreadable => this switch
    {
        { Port: null } => $"{Prefix}port is not the number of a port",
        { UsesTls: true } => "the proxy cannot merge metrics that need HTTPS",
        _ => null,
    };

    public string Url => $"http://127.0.0.1:{Port}{Path}";

    /// <returns>Null if the pod does not ask to be scraped.</returns>
    public static ApplicationScrape? Of(V1Pod pod)
    {
        if (pod.GetAnnotation(Prefix + "scrape") != "true")
        {
            return null;
        }

        string path = pod.GetAnnotation(Prefix + "path") is { Length: > 0 } given ? "/" + given.TrimStart('/') : "/metrics";
        foreach ((string name, string value) in pod.Annotations().OrderBy(one => one.Key, StringComparer.Ordinal))
        {
            if (name.StartsWith(ParameterPrefix, StringComparison.Ordinal))
            {
                char separator = path.Contains('?', StringComparison.Ordinal) ? '&' : '?';
                path += $"{separator}{Uri.EscapeDataString(name[ParameterPrefix.Length..])}={Uri.EscapeDataString(value)}";
            }
        }

        return new ApplicationScrape(PortOf(pod), path, UsesTls: pod.GetAnnotation(Prefix + "scheme") == "https");
    }

    /// <summary>Without the annotation, Prometheus scrapes each port that the pod declares.</summary>
    private static int? PortOf(V1Pod pod)
    {
        if (pod.GetAnnotation(Prefix + "port") is not { } text)
        {
            return MeshPod.TcpPortsOf(pod).ToArray() is [var only] ? only.ContainerPort : null;
        }

        return ushort.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ushort port) && port > 0 ? port : null;
    }
}
